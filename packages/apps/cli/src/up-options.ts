// Turns the options of `lenj up` and the configuration of the previous start into a lab's configuration. Pure.

import { coded, equalJSON, kubernetesRelease, labRanges, plural } from "@lenj/base";
import {
  type ClockOptions,
  type Components,
  type ContainerRuntime,
  describeClock,
  findRangeProblem,
  formatHostPort,
  formatPublishedPort,
  type HostCapacity,
  type HostPort,
  isOtherClock,
  type KindCluster,
  keptNodes,
  type LabConfig,
  type NodeMount,
  type PublishedPort,
  planClock,
  rangesOf,
  realGroupsOf,
  realGroupsProblem,
  runsEtcd,
  type Upstream,
} from "@lenj/lab";
import { groupLabel, parseNodeGroup } from "@lenj/node-autoscaler/groups";
import type { IPFamily } from "./arguments.js";
import { type EgressHost, planEgress } from "./egress-options.js";
import { mergeComponents } from "./lab-file/components.js";
import { checkUpstream, checkUpstreamHost, releaseOfUpstream, type UpstreamHost } from "./upstream-options.js";
import { checkVersionChange } from "./version-options.js";

export type Backend = "namespaces" | "process" | "compose";

export const backendOf = ({ containers, backend }: PlannedConfig): Backend => (containers === true ? "compose" : (backend ?? "namespaces"));

/** The parsed flags. An absent one keeps its value from the previous start. */
export interface UpFlags extends ClockOptions {
  readonly config?: string;
  readonly backend?: Backend;
  /** From `npm start`, for a new lab. */
  readonly runsOnlyExamples?: true;
  readonly kubernetesVersion?: string;
  /** An absolute path. */
  readonly upstream?: string;
  readonly systemPods?: boolean;
  /** From `lenj kind`, for a new lab. */
  readonly kind?: KindCluster;
  readonly nodes?: number;
  readonly fakeNodes?: number;
  readonly nodeGroup?: readonly string[];
  readonly storeReplicas?: number;
  readonly apiservers?: number;
  readonly dnsReplicas?: number;
  readonly chaosMesh?: boolean;
  readonly compact?: boolean;
  readonly containerRuntime?: ContainerRuntime;
  readonly nodeCpus?: number;
  /** In bytes. */
  readonly nodeMemory?: number;
  /** In bytes. */
  readonly nodeDisk?: number;
  /** In seconds. */
  readonly evictionAfter?: number;
  readonly pullThrough?: boolean;
  readonly registryLogin?: readonly string[];
  readonly isolateNodes?: boolean;
  readonly volatileVolumes?: boolean;
  readonly mount?: readonly NodeMount[];
  readonly port?: number;
  readonly registryPort?: number;
  readonly ingressPort?: number;
  readonly ingressTlsPort?: number;
  /** From the file. It replaces the remembered settings, and the next two are added. */
  readonly components?: Components;
  readonly componentArg?: Components;
  readonly componentBinary?: Components;
  readonly resetComponents?: boolean;
  readonly publish?: readonly PublishedPort[];
  readonly ipFamilies?: readonly IPFamily[];
  readonly podSubnet?: string;
  readonly serviceSubnet?: string;
  readonly podNetwork?: boolean;
  readonly serviceProxy?: boolean;
  readonly egress?: boolean;
  readonly allowHostPort?: readonly HostPort[];
}

export interface UpHost extends HostCapacity, EgressHost, UpstreamHost {
  readonly hasMkfs: boolean;
  readonly canOpenFuse: boolean;
  readonly nowMs: number;
  /** What the directory of `--upstream`, or the remembered one, has now. */
  readonly upstream?: Upstream | undefined;
}

export type PlannedConfig = Omit<LabConfig, "id" | "project" | "ports" | "member" | "isGuessed">;

const nodeDiskBytesMin = 16 * 2 ** 20;

const familiesOf = ({ hasIPv6 }: LabConfig): string => (hasIPv6 === true ? "ipv4,ipv6" : "ipv4");

function componentsOf(flags: UpFlags, last: LabConfig | undefined): Components | undefined {
  const base = flags.components ?? (flags.resetComponents === true ? {} : last?.components);
  const merged = mergeComponents(base, flags.componentArg, flags.componentBinary);
  return Object.keys(merged).length === 0 ? undefined : merged;
}

const formatComponents = (components: Components = {}): string =>
  Object.entries(components)
    .flatMap(([name, { args = [], binary = "" }]) => [...args, binary].map((setting) => `${name}:${setting}`))
    .sort()
    .join("\n");

/** The flags whose values differ from the configuration, each with the lab's value where that is short. */
function differencesOf(flags: UpFlags, config: LabConfig): Record<string, string> {
  const { apiservers = 1, dnsReplicas = 1, fakeNodes = 0, nodeGroups = [], published = [] } = config;
  const { podSubnet = rangesOf(config).pods[0], serviceSubnet = rangesOf(config).services[0] } = config;
  const version = config.kubernetesVersion ?? kubernetesRelease;
  const compared: [flag: string, requested: unknown, actual: unknown, description?: string][] = [
    ["backend", flags.backend, backendOf(config), `the ${backendOf(config)} backend`],
    ["fake-pods", flags.backend && true, !config.runsOnlyExamples, "fake nodes that run only the examples"],
    ["nodes", flags.nodes, config.nodes, plural(config.nodes, "node")],
    ["kubernetes-version", flags.kubernetesVersion, version, `Kubernetes ${version}`],
    [
      "upstream",
      flags.upstream,
      config.upstream?.directory,
      config.upstream ? `--upstream ${config.upstream.directory}` : "Lenj's components",
    ],
    ["system-pods", flags.systemPods, config.hasSystemPods ?? false],
    ["store-replicas", flags.storeReplicas, config.storeReplicas, plural(config.storeReplicas, "store replica")],
    ["apiservers", flags.apiservers, apiservers, plural(apiservers, "api-server")],
    ["dns-replicas", flags.dnsReplicas, dnsReplicas, plural(dnsReplicas, "DNS replica")],
    ["port", flags.port, config.ports.apiserver, `port ${config.ports.apiserver}`],
    ["registry-port", flags.registryPort, config.ports.registry],
    ["ingress-port", flags.ingressPort, config.ports.ingress?.[0]],
    ["ingress-tls-port", flags.ingressTlsPort, config.ports.ingress?.[1]],
    ["components", formatComponents(componentsOf(flags, config)), formatComponents(config.components), "different component settings"],
    ["isolate-nodes", flags.isolateNodes, config.isolateNodes ?? false],
    ["volatile-volumes", flags.volatileVolumes, config.hasVolatileVolumes ?? false],
    ["mount", JSON.stringify(flags.mount), JSON.stringify(config.mounts ?? [])],
    ["container-runtime", flags.containerRuntime, config.containerRuntime, `the ${config.containerRuntime} runtime`],
    ["node-memory", flags.nodeMemory, config.nodeMemoryBytes],
    ["node-cpus", flags.nodeCpus, config.nodeCPUs],
    ["node-disk", flags.nodeDisk, config.nodeDiskBytes],
    ["fake-nodes", flags.fakeNodes, fakeNodes, plural(fakeNodes, "fake node")],
    ["node-group", flags.nodeGroup?.join(" "), nodeGroups.join(" ")],
    ["ip-families", flags.ipFamilies?.join(), familiesOf(config), `--ip-families ${familiesOf(config)}`],
    ["pod-subnet", flags.podSubnet, podSubnet, `--pod-subnet ${podSubnet}`],
    ["service-subnet", flags.serviceSubnet, serviceSubnet, `--service-subnet ${serviceSubnet}`],
    ["pod-network", flags.podNetwork, !config.lacksPodNetwork, config.lacksPodNetwork ? "--no-pod-network" : "a pod network"],
    ["service-proxy", flags.serviceProxy, !config.lacksServiceProxy, config.lacksServiceProxy ? "--no-service-proxy" : "a Service proxy"],
    ["clock", isOtherClock(flags, config.clock), false, describeClock(config.clock)],
    ["compact", flags.compact, config.isCompact ?? false],
    ["chaos-mesh", flags.chaosMesh, config.hasChaosMesh ?? false, config.hasChaosMesh ? "--chaos-mesh" : "no --chaos-mesh"],
    ["egress", flags.egress, config.hasEgress === true, `egress ${config.hasEgress ? "on" : "off"}`],
    ["allow-host-port", flags.allowHostPort?.map(formatHostPort).join(), (config.allowedHostPorts ?? []).map(formatHostPort).join()],
    ["pull-through", flags.pullThrough, config.pullThrough ?? true],
    ["registry-login", flags.registryLogin?.join(), (config.registryLogins ?? []).join()],
    ["eviction-after", flags.evictionAfter, config.evictionAfterSeconds],
    ["publish", flags.publish?.map(formatPublishedPort).join(), published.map(formatPublishedPort).join()],
  ];
  const different = compared.filter(([, requested, actual]) => requested !== undefined && requested !== actual);
  return Object.fromEntries(different.map(([flag, , , description]) => [flag, description ?? `a different --${flag}`]));
}

function checkFixed(different: Record<string, string>, { isGuessed, upstream }: LabConfig): void {
  const network = ["ip-families", "pod-subnet", "service-subnet", "pod-network", "service-proxy"];
  const unlessGuessed = [...network, "clock", "node-disk", ...(upstream === undefined ? ["upstream"] : [])];
  for (const flag of ["backend", "store-replicas", ...(isGuessed ? [] : unlessGuessed)])
    if (flag in different)
      throw new Error(
        `Cannot change --${flag}: this lab was created with ${different[flag]}. To start over, delete it with \`lenj down --purge\`.`,
      );
}

/** Throws Error if the flags would change a lab that is running. */
export function checkUnchanged(flags: UpFlags, running: LabConfig): void {
  const different = differencesOf(flags, running);
  const names = Object.keys(different).join();
  if (names === "") return;
  checkFixed(different, running);
  const scale = names === "nodes" ? `\`lenj scale nodes ${flags.nodes}\`, or ` : "";
  throw new Error(
    coded(
      "option-needs-restart",
      `The lab is up with ${Object.values(different).join(" and ")}, which \`lenj up\` cannot change while it runs. ` +
        `Run ${scale}\`lenj down\` and then this command again. The cluster's data is kept.`,
    ),
  );
}

const portFlags = { port: "--port", registryPort: "--registry-port", ingressPort: "--ingress-port", ingressTlsPort: "--ingress-tls-port" };

/** Flags that match what a running lab does can still change what it remembers. Call it after {@link checkUnchanged}. */
export function rememberFlags(flags: UpFlags, running: LabConfig): LabConfig {
  const given = Object.entries(portFlags).flatMap(([key, flag]) => (flags[key as keyof typeof portFlags] === undefined ? [] : flag));
  const chosen = [...new Set([...(running.ports.chosen ?? []), ...given])];
  const egress = flags.egress !== undefined && ({ egress: flags.egress ? "on" : "off" } as const);
  return { ...running, ...egress, ports: { ...running.ports, ...(chosen.length > 0 && { chosen }) } };
}

/** Throws Error if the flags change something that is fixed at creation, or ask for what this host cannot provide. */
export function planConfig(flags: UpFlags, last: LabConfig | undefined, host: UpHost): PlannedConfig {
  if (flags.nodeDisk !== undefined && flags.nodeDisk < nodeDiskBytesMin)
    throw new Error(`--node-disk is ${flags.nodeDisk} bytes, must be at least ${nodeDiskBytesMin / 2 ** 20}Mi`);
  if (last !== undefined) checkFixed(differencesOf(flags, last), last);
  const isCompact = flags.compact ?? last?.isCompact;
  const nodeGroups = flags.nodeGroup ?? last?.nodeGroups ?? [];
  const realGroups = realGroupsOf(nodeGroups);
  if (nodeGroups.some((group) => `${group.split(",")[0]}-` === last?.fakeNodePrefix))
    throw new Error(`--node-group: this lab's fake nodes are named ${last?.fakeNodePrefix}N. Choose another name for the group.`);
  const backend = last === undefined ? flags.backend : backendOf(last);
  const hostPorts = flags.allowHostPort ?? last?.allowedHostPorts ?? [];
  const logins = flags.registryLogin ?? last?.registryLogins ?? [];
  const egress = planEgress(flags.egress, last, backend ?? "namespaces", host);
  const release = host.upstream && releaseOfUpstream(host.upstream, flags.kubernetesVersion);
  // A CNI plugin's NetworkPolicies can select cluster DNS only through its pods.
  const needsDNSPods = flags.podNetwork === false && host.upstream === undefined && (backend ?? "namespaces") === "namespaces";
  const config = withoutUndefined<PlannedConfig>({
    backend: backend === "process" ? backend : undefined,
    runsOnlyExamples: flags.runsOnlyExamples ?? (flags.backend === undefined ? last?.runsOnlyExamples : undefined),
    containers: backend === "compose" || undefined,
    kubernetesVersion: unless(kubernetesRelease, release ?? flags.kubernetesVersion ?? last?.kubernetesVersion),
    upstream: host.upstream,
    hasSystemPods: (flags.systemPods ?? (last === undefined ? needsDNSPods : last.hasSystemPods)) || undefined,
    kind: last?.kind ?? flags.kind,
    isolateNodes:
      (flags.isolateNodes ?? (last === undefined ? (backend ?? "namespaces") === "namespaces" : last.isolateNodes)) || undefined,
    hasVolatileVolumes: (flags.volatileVolumes ?? last?.hasVolatileVolumes) || undefined,
    components: componentsOf(flags, last),
    mounts: flags.mount ?? last?.mounts,
    nodes: flags.nodes ?? last?.nodes ?? (backend === "compose" ? 2 : 3),
    storeReplicas: last?.storeReplicas ?? flags.storeReplicas ?? (isCompact ? 1 : 3),
    containerRuntime: flags.containerRuntime ?? (host.upstream ? "containerd" : (last?.containerRuntime ?? "embedded")),
    nodeMemoryBytes: flags.nodeMemory ?? last?.nodeMemoryBytes,
    nodeCPUs: flags.nodeCpus ?? last?.nodeCPUs,
    nodeDiskBytes: flags.nodeDisk ?? last?.nodeDiskBytes,
    evictionAfterSeconds: flags.evictionAfter ?? last?.evictionAfterSeconds,
    published: flags.publish ?? last?.published,
    apiservers: unless(1, flags.apiservers ?? last?.apiservers),
    dnsReplicas: unless(1, flags.dnsReplicas ?? last?.dnsReplicas),
    clock: last?.clock ?? planClock(flags, host.nowMs),
    fakeNodes: unless(0, flags.fakeNodes ?? last?.fakeNodes),
    fakeNodePrefix: last?.fakeNodePrefix,
    pullThrough: unless(true, flags.pullThrough ?? last?.pullThrough),
    registryLogins: logins.length === 0 ? undefined : logins,
    egress: egress.egress,
    hasEgress: egress.hasEgress,
    usesSlirp: egress.usesSlirp,
    allowedHostPorts: hostPorts.length === 0 ? undefined : hostPorts,
    nodeGroups: nodeGroups.length === 0 ? undefined : nodeGroups,
    groupNodes: realGroups.length === 0 ? undefined : keptNodes(last?.groupNodes ?? [], realGroups),
    isCompact: isCompact || undefined,
    hasChaosMesh: (flags.chaosMesh ?? last?.hasChaosMesh) || undefined,
    hasIPv6: (flags.ipFamilies?.includes("ipv6") ?? last?.hasIPv6) || undefined,
    podSubnet: unless(labRanges.pods, flags.podSubnet ?? last?.podSubnet),
    serviceSubnet: unless(labRanges.services, flags.serviceSubnet ?? last?.serviceSubnet),
    lacksPodNetwork: !(flags.podNetwork ?? !last?.lacksPodNetwork) || undefined,
    lacksServiceProxy: !(flags.serviceProxy ?? !last?.lacksServiceProxy) || undefined,
    joinAddress: last?.joinAddress,
  });
  const rangeProblem = findRangeProblem(config);
  if (rangeProblem !== undefined) throw new Error(rangeProblem);
  if (config.upstream !== undefined) checkUpstream(config);
  if (last !== undefined && !last.isGuessed) checkVersionChange(last.kubernetesVersion, config.kubernetesVersion);
  if (config.hasSystemPods && (backend ?? "namespaces") !== "namespaces")
    throw new Error(`--system-pods needs the namespaces backend, and this lab has the ${backend} backend.`);
  if (config.kind !== undefined && !((config.hasSystemPods || config.upstream) && config.nodes >= config.kind.controlPlanes))
    throw new Error(`A kind cluster keeps its system pods and its ${plural(config.kind.controlPlanes, "control plane node")}.`);
  if (last?.hasChaosMesh && !config.hasChaosMesh)
    throw new Error("Cannot turn --chaos-mesh off: its resources need their controller. To start over, run `lenj down --purge`.");
  if (last !== undefined && !last.isGuessed && runsEtcd(config) !== runsEtcd(last))
    throw new Error("Cannot switch between Lenj's store and etcd: their data formats differ. To start over, run `lenj down --purge`.");
  if (config.clock !== undefined && Object.values(config.components ?? {}).some(({ binary }) => binary !== undefined))
    throw new Error("--clock needs Lenj's own components: upstream binaries always use the host's time.");
  if (config.clock !== undefined && flags.containerRuntime === "containerd")
    throw new Error("--clock needs the embedded runtime: containerd always uses the host's time.");
  if (flags.nodeDisk !== undefined && !host.isRoot) throw new Error("--node-disk needs root to mount disks. Run `lenj up` as root.");
  if (flags.nodeDisk !== undefined && !host.hasMkfs)
    throw new Error("--node-disk needs the command mkfs.ext4, which is missing. Install the Debian package e2fsprogs.");
  if (config.hasVolatileVolumes && (backend ?? "namespaces") === "namespaces" && !host.canOpenFuse)
    throw new Error("--volatile-volumes needs read and write access to /dev/fuse. Grant it, or add --no-volatile-volumes.");
  if (backend === undefined || backend === "namespaces") checkNodes(config, last, host);
  const problem = realGroupsProblem(realGroups, host);
  if (problem !== undefined) throw new Error(problem);
  return config;
}

const nodeLimits = [
  { flag: "--node-memory", key: "nodeMemoryBytes", controller: "memory" },
  { flag: "--node-cpus", key: "nodeCPUs", controller: "cpu" },
] as const;

/** Why this host cannot enforce the limit, and what to do. */
function limitProblem({ key, controller }: (typeof nodeLimits)[number], config: PlannedConfig, host: UpHost): string | undefined {
  const limit = config[key];
  if (limit === undefined) return undefined;
  if (!host.controllers.includes(controller))
    return `no writable cgroup has the ${controller} controller (\`lenj doctor\` shows how to get one)`;
  if (controller === "cpu") return limit > host.cpus ? `the host has only ${plural(host.cpus, "CPU")}` : undefined;
  return limit > host.memoryBytes ? `the host has only ${Math.floor(host.memoryBytes / 2 ** 20)}Mi of memory` : undefined;
}

/** A limit that the lab already has is no error, so that the lab still opens. */
function checkNodes(config: PlannedConfig, last: LabConfig | undefined, host: UpHost): void {
  for (const limit of nodeLimits) {
    const problem = config[limit.key] === last?.[limit.key] ? undefined : limitProblem(limit, config, host);
    if (problem !== undefined) throw new Error(`Cannot enforce ${limit.flag}: ${problem}. Remove it from the command or the file.`);
  }
  if (config.upstream !== undefined) checkUpstreamHost(host);
  if (config.containerRuntime === "containerd" && !host.hasContainerd)
    throw new Error("--container-runtime containerd needs the command containerd. Install it, or use --container-runtime embedded.");
}

/** One line for each remembered limit that has no effect on this host. */
export function describeUnenforcedLimits(config: PlannedConfig, host: UpHost): string[] {
  return (backendOf(config) === "namespaces" ? nodeLimits : []).flatMap((limit) => {
    const problem = limitProblem(limit, config, host);
    return problem === undefined ? [] : `the lab's ${limit.flag} is not enforced: ${problem}`;
  });
}

/** One line for each change of a node group that costs nodes, or does not reach those that exist. */
export function describeGroupChanges(config: Pick<LabConfig, "nodeGroups">, last: Pick<LabConfig, "nodeGroups"> | undefined): string[] {
  const earlier = (last?.nodeGroups ?? []).map(parseNodeGroup);
  return (config.nodeGroups ?? []).map(parseNodeGroup).flatMap(({ name, max, labels, taints }) => {
    const before = earlier.find((group) => group.name === name) ?? { max, labels, taints };
    const isKept = !equalJSON([before.labels, before.taints], [labels, taints]);
    const remedy = `\`kubectl delete node -l ${groupLabel}=${name} --wait=false\` makes them register again`;
    return [
      ...(isKept ? [`existing nodes of the group ${name} keep their old labels and taints: ${remedy}`] : []),
      ...(max < before.max ? [`nodes of the group ${name} above its max of ${max} are deleted without being drained`] : []),
    ];
  });
}

/** As in Docker, "8080:80" may be meant as a container's port. */
export function describeUnusableNodePorts({ published = [], components }: PlannedConfig): string[] {
  if (formatComponents(components).includes("--service-node-port-range")) return [];
  return published.flatMap(({ port, target }) =>
    "nodePort" in target && (target.nodePort < 30_000 || target.nodePort > 32_767)
      ? `no Service can have the NodePort ${target.nodePort}, so port ${port} leads nowhere: use --publish ${port}:SERVICE:${target.nodePort}`
      : [],
  );
}

/** Admission writes the time into each pod. */
export function describeEvictionChange(config: PlannedConfig, last: PlannedConfig | undefined): string[] {
  if (last === undefined || config.evictionAfterSeconds === last.evictionAfterSeconds) return [];
  return ["--eviction-after applies only to new pods: `kubectl rollout restart` replaces those of a workload"];
}

/** lab.json leaves out default values. */
const unless = <T>(defaultValue: T, value: T | undefined): T | undefined => (value === defaultValue ? undefined : value);

const withoutUndefined = <T>(values: { [Key in keyof Required<T>]: T[Key] | undefined }): T =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as T;
