// What `lenj up --upstream` decides, and what it cannot be combined with. Pure.
import { hasOldEtcd, type LabConfig, type Upstream } from "@lenj/lab";
import { releaseOf, versionRange } from "./version-options.js";

export interface UpstreamHost {
  readonly isRoot: boolean;
  readonly hasContainerd: boolean;
  readonly hasCNIPlugins?: boolean;
  readonly hasCgroupV1?: boolean;
  /** The cgroup controllers that nodes would get. */
  readonly controllers: readonly string[];
}

/** Throws Error for a release that Lenj's own clients do not know, or that is not the `requested` one. */
export function releaseOfUpstream({ directory, version }: Upstream, requested?: string): string {
  const release = releaseOf(version);
  if (release === undefined) throw new Error(`Cannot use --upstream ${directory}: it has Kubernetes ${version}, must be ${versionRange}.`);
  if (requested !== undefined && requested !== release)
    throw new Error(`Cannot run Kubernetes ${requested}: --upstream ${directory} has ${version}. Leave out the version or node image.`);
  return release;
}

/** Throws Error that names each option that would have no effect, or another one than with Lenj's components. */
export function checkUpstream(config: Partial<LabConfig>): void {
  const capacity = "upstream's kubelet reports the host's capacity";
  const options: [isSet: unknown, option: string, reason: string][] = [
    [config.backend ?? config.containers, `--backend ${config.backend ?? "compose"}`, "only the namespaces backend runs other binaries"],
    [config.containerRuntime !== "containerd", "--container-runtime embedded", "the nodes run containerd"],
    [config.hasSystemPods, "--system-pods", "only Lenj's kubelet shows processes as pods"],
    [config.hasVolatileVolumes, "--volatile-volumes", "only Lenj's kubelet mounts them"],
    [config.clock, "--clock", "upstream's binaries use the host's time"],
    [config.hasIPv6, "--ip-families ipv4,ipv6", "the lab gives containerd's pods only IPv4 addresses"],
    [config.nodeCPUs, "--node-cpus", capacity],
    [config.nodeMemoryBytes, "--node-memory", capacity],
    [config.fakeNodes, "--fake-nodes", "they need Lenj's api-server"],
    [config.nodeGroups, "--node-group", "the node autoscaler needs Lenj's api-server"],
  ];
  const refused = options.flatMap(([isSet, option, reason]) => (isSet ? `${option} (${reason})` : []));
  if (refused.length > 0) throw new Error(`A lab with --upstream does not support ${refused.join(", ")}.`);
}

/** Throws Error if the nodes could not start. Unlike Lenj's kubelet, upstream's does not run without cgroups. */
export function checkUpstreamHost({ isRoot, hasContainerd, hasCNIPlugins, hasCgroupV1, controllers }: UpstreamHost): void {
  if (!hasContainerd || !hasCNIPlugins)
    throw new Error("--upstream needs containerd, and CNI plugins in /usr/lib/cni. Install containerd and containernetworking-plugins.");
  // runc needs the devices hierarchy, which only root can write.
  if (hasCgroupV1 && !isRoot) throw new Error("--upstream needs root on a host with cgroup v1. Run `lenj up` as root.");
  const missing = ["cpu", "memory", "pids", ...(hasCgroupV1 ? ["cpuacct", "cpuset", "devices"] : [])].filter(
    (name) => !controllers.includes(name),
  );
  if (missing.length > 0)
    throw new Error(`--upstream needs writable cgroups for ${missing.join(", ")}. Run \`lenj up\` as root, or see \`lenj doctor\`.`);
}

/** The lines that `lenj up` prints. */
export function describeUpstream(config: Partial<LabConfig>): string[] {
  const { upstream, kind } = config;
  if (upstream === undefined) return [];
  const { directory, version, etcdVersion, binaries } = upstream;
  return [
    `upstream: Kubernetes ${version} from ${directory}, etcd ${etcdVersion} from ${binaries["store"]}`,
    ...(hasOldEtcd(config)
      ? ["with this etcd, kube-apiserver refuses streaming lists (sendInitialEvents): they need 3.4.31, 3.5.13 or later"]
      : []),
    ...(kind === undefined ? [] : ["kube-system has no pods, because the components run as processes"]),
  ];
}
