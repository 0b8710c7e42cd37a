// Turns the results of probing a host into what it lacks, what follows from that, and the fix. Pure.
import { coded, formatIDs, type IDCounts } from "@lenj/base";
import { type Installer, installCommand, requiredCommands } from "./requirements.js";

export type KernelFeature = "namespaces" | "links" | "nftables" | "bridgeFamily" | "overlay";

export interface HostFacts extends Installer {
  readonly platform: string;
  readonly missingCommands: readonly string[];
  /** Required commands that exist but fail to run, each with its error. */
  readonly brokenCommands?: readonly (readonly [name: string, error: string])[];
  /** Why each probe failed. */
  readonly errors: Readonly<Partial<Record<KernelFeature | "subordinateIDs", string>>>;
  /** Kernel settings that forbid user namespaces, each with the value that allows them. */
  readonly neededSysctls: readonly string[];
  /** Set if the user has no subordinate IDs, or too few for common images. */
  readonly freeIDRange?: string;
  /** The IDs that a rootless lab has, and an unused range that is large enough for OpenShift's user IDs. */
  readonly ids?: IDCounts & { readonly largeRange: string };
  readonly controllers: readonly string[];
  readonly hasCgroup2: boolean;
  readonly hasSystemd: boolean;
  readonly isWSL: boolean;
  /** The state directory's file system, if it cannot hold writable layers. */
  readonly unfitFileSystem?: string | undefined;
}

export interface Check {
  readonly feature: string;
  readonly problem?: { readonly code: HostCode; readonly cause: string; readonly effect: string; readonly fix: string };
}

/** Images use IDs up to 65534, which is `nobody`. */
export const usualIDCount = 65_536;
/** OpenShift assigns IDs from 1,000,000,000, and charts copy them. */
export const largeIDCount = 1_100_000_000;

const useCompose = "install Docker and run `lenj up --backend compose`";

/** By the code of its absence: a feature, and what follows without it. The namespaces backend needs those that have no effect here. */
const features = {
  "host-not-linux": ["Linux namespaces"],
  "host-commands": ["system commands"],
  "host-namespaces": ["namespaces"],
  "host-user-namespaces": ["user namespaces"],
  "host-links": ["bridge and veth interfaces"],
  "host-nftables": ["nftables with NAT"],
  "host-overlay": ["overlay mounts"],
  "host-subordinate-ids": ["subordinate IDs", "runAsUser and images such as nginx fail"],
  "host-high-ids": ["high user IDs", "a pod with a higher runAsUser, runAsGroup or fsGroup, such as OpenShift's 1000650000, cannot start"],
  "host-low-ports": ["ports 80 and 443", "a lab cannot publish lower ports on the host, as with kind's extraPortMappings"],
  "host-cgroups": ["cgroup delegation", "no CPU limits or usage metrics, and memory limits only by sampling"],
  "host-cpu-cgroup": ["cgroup delegation", "no CPU limits"],
  "host-bridge-family": ["the nftables bridge family", "no traffic counters between hosts, and no partitions of remote hosts"],
  "host-writable-layers": ["disk storage for writable layers", "what containers write outside volumes is kept in memory"],
  "host-egress": ["slirp4netns with /dev/net/tun", "pods cannot reach anything outside the lab"],
  "host-docker": ["Docker with Compose", "the compose backend cannot run"],
  "host-docker-credentials": ["Docker's registry credentials", "pulls cannot use the logins of `docker login`"],
} as const;

type HostCode = keyof typeof features;

export const isBlocking = ({ problem }: Check): boolean => problem !== undefined && features[problem.code].length === 1;

function check(code: HostCode, cause: string | undefined | false, fix: string): Check {
  const [feature, effect = "the namespaces backend cannot run"] = features[code];
  return cause === undefined || cause === false ? { feature } : { feature, problem: { code, cause, effect, fix } };
}

const install = (host: Installer, commands: readonly string[]): string =>
  installCommand(host, commands) ?? `install ${commands.join(", ")}`;
const repair = (host: Installer, command: string): string => `remove the broken ${command} from the PATH, then ${install(host, [command])}`;
const sudo = (host: Installer, command: string): string => (host.isRoot ? command : `sudo ${command}`);

/** Features that cannot be tried because an earlier one is missing are left out. */
export function diagnose(host: HostFacts): Check[] {
  const { platform, errors, missingCommands, unfitFileSystem } = host;
  if (platform !== "linux") {
    const name = { darwin: "macOS", win32: "Windows" }[platform] ?? platform;
    return [check("host-not-linux", `it runs ${name}`, platform === "win32" ? `use WSL2, or ${useCompose}` : useCompose)];
  }
  const missing = missingCommands.filter((name) => requiredCommands.includes(name));
  const commands = check("host-commands", missing.length > 0 && `${missing.join(", ")} not found`, install(host, missingCommands));
  if (isBlocking(commands)) return [commands];
  const [broken, error] = host.brokenCommands?.[0] ?? [];
  if (broken !== undefined) return [check("host-commands", `${broken} does not run: ${error}`, repair(host, broken))];
  const namespaces = check(host.isRoot ? "host-namespaces" : "host-user-namespaces", errors.namespaces, namespacesFix(host));
  if (isBlocking(namespaces)) return [commands, namespaces];
  const unfit = unfitFileSystem !== undefined && `the state directory is on ${unfitFileSystem}`;
  const lacking = ["cpu", "memory"].filter((name) => !host.controllers.includes(name));
  return [
    commands,
    namespaces,
    check("host-links", errors.links, sudo(host, "modprobe -a bridge veth")),
    check("host-nftables", errors.nftables, sudo(host, "modprobe -a nf_tables nft_chain_nat nft_masq")),
    check("host-overlay", errors.overlay, `${sudo(host, "modprobe overlay")} (rootless labs need Linux 5.11)`),
    ...(host.isRoot ? [] : [diagnoseIDs(host)]),
    check(
      lacking.includes("memory") ? "host-cgroups" : "host-cpu-cgroup",
      lacking.length > 0 && `no writable cgroup has the ${lacking.join(" or ")} controller`,
      cgroupsFix(host),
    ),
    check("host-bridge-family", errors.bridgeFamily, "use a kernel with CONFIG_NF_TABLES_BRIDGE"),
    check("host-writable-layers", unfit, "choose a directory on ext4, XFS or Btrfs with --state"),
  ];
}

function namespacesFix(host: HostFacts): string {
  if (host.isRoot) return "grant CAP_SYS_ADMIN, for example by starting this container with --privileged";
  if (host.neededSysctls.length > 0) return `sudo sysctl -w ${host.neededSysctls.join(" ")}`;
  return `run as root (in a container: with --privileged), or ${useCompose}`;
}

const addIDs = (range: string): string => `sudo usermod --add-subuids ${range} --add-subgids ${range} "$(id -un)"`;

function diagnoseIDs(host: HostFacts): Check {
  const { ids, errors } = host;
  const tooFew = ids !== undefined && Math.min(ids.users, ids.groups) < usualIDCount && `only ${formatIDs(ids)} work`;
  return check("host-subordinate-ids", errors.subordinateIDs ?? tooFew, idsFix(host));
}

/** The usual limits of an ordinary user, which few labs meet. `firstPort` is net.ipv4.ip_unprivileged_port_start. */
export function diagnoseRootlessLimits({ ids, isRoot, platform }: HostFacts, firstPort: number): Check[] {
  if (isRoot || platform !== "linux") return [];
  const closed = firstPort > 80 && `only root can listen below port ${firstPort}`;
  const ports = check("host-low-ports", closed, "sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80");
  if (ids === undefined) return [ports];
  const cause = Math.min(ids.users, ids.groups) < largeIDCount && `only ${formatIDs(ids)} work`;
  return [check("host-high-ids", cause, `${addIDs(ids.largeRange)}, then restart the lab`), ports];
}

export type DockerConfigProblem =
  | { readonly code: "unreadable" | "invalid"; readonly file: string; readonly error: string }
  | { readonly code: "helper"; readonly file: string; readonly helper: string };

export function diagnoseDockerConfig(problem: DockerConfigProblem | undefined): Check {
  const code = "host-docker-credentials";
  if (problem === undefined) return check(code, undefined, "");
  const { file } = problem;
  if (problem.code === "helper")
    return check(code, `${file} names ${problem.helper}, which does not run`, `install it, or remove it from ${file}`);
  const fix =
    problem.code === "unreadable" ? `sudo chown -R "$(id -un)" "$(dirname ${file})"` : "delete the file, and run `docker login` again";
  return check(code, `cannot read ${file}: ${problem.error}`, fix);
}

function idsFix(host: HostFacts): string {
  const range = host.freeIDRange;
  const steps = [
    ...(host.missingCommands.includes("newuidmap") ? [install(host, ["newuidmap"])] : []),
    ...(range === undefined ? [] : [addIDs(range)]),
  ];
  return steps.join(" && ") || "log in with your primary group, and check that newuidmap and newgidmap are setuid root";
}

function cgroupsFix({ isRoot, hasCgroup2, hasSystemd, isWSL, controllers }: HostFacts): string {
  if (isRoot) return "mount /sys/fs/cgroup writable; start a container with --privileged --cgroupns=host";
  if (!hasSystemd) return isWSL ? "set systemd=true under [boot] in /etc/wsl.conf" : "run `lenj up` as root";
  if (!hasCgroup2)
    return isWSL ? "set kernelCommandLine=cgroup_no_v1=all in .wslconfig" : "boot with systemd.unified_cgroup_hierarchy=1 for cgroup v2";
  if (!controllers.includes("memory")) return 'sudo loginctl enable-linger "$(id -un)" && export XDG_RUNTIME_DIR="/run/user/$(id -u)"';
  const file = "/etc/systemd/system/user@.service.d/delegate.conf";
  return `printf '[Service]\\nDelegate=cpu cpuset io memory pids\\n' | sudo install -Dm644 /dev/stdin ${file} && sudo systemctl daemon-reload`;
}

/** `tunError`: why /dev/net/tun cannot be opened. `runError`: why slirp4netns failed. */
export function diagnoseEgress(host: Installer & Pick<HostFacts, "missingCommands">, tunError?: string, runError?: string): Check {
  const code = "host-egress";
  if (host.missingCommands.includes("slirp4netns")) return check(code, "slirp4netns not found", install(host, ["slirp4netns"]));
  if (runError !== undefined) return check(code, `slirp4netns does not run: ${runError}`, repair(host, "slirp4netns"));
  const fix =
    tunError === "EACCES" ? sudo(host, "chmod 666 /dev/net/tun") : `${sudo(host, "modprobe tun")} (in a container: --device /dev/net/tun)`;
  return check(code, tunError !== undefined && `cannot open /dev/net/tun (${tunError})`, fix);
}

export function diagnoseDocker({ platform }: HostFacts, error: string | undefined): Check {
  const onLinux = /permission denied/i.test(error ?? "")
    ? 'sudo usermod -aG docker "$(id -un)", then log in again'
    : /daemon/i.test(error ?? "")
      ? "sudo systemctl start docker"
      : "install Docker Engine and its Compose plugin";
  return check("host-docker", error, platform === "linux" ? onLinux : "install and start Docker Desktop");
}

/** Two lines, or none if nothing is missing: what the host lacks, and the fix for the most important part. */
export function summarize(checks: readonly Check[]): string[] {
  const blocking = checks.find(isBlocking);
  const missing = (blocking ? [blocking] : checks).flatMap(({ feature, problem }) => (problem ? { feature, ...problem } : []));
  const [first] = missing;
  if (first === undefined) return [];
  return [
    `This host lacks ${missing.map(({ code, feature, cause, effect }) => coded(code, `${feature} (${blocking ? cause : effect})`)).join(" and ")}`,
    `${missing.length === 1 ? "Fix" : "`lenj doctor` shows every fix. The first"}: ${first.fix}`,
  ];
}
