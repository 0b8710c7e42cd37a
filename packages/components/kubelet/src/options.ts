// Flags of the kubelet: upstream's names, units and defaults.

import { attempt } from "@lenj/base";
import { boolFlag, durationFlag, type FlagValues, intFlag, listFlag, mapFlag, parseDuration, stringFlag } from "@lenj/component-base";
import { hostname } from "#host-identity";
import { milliUnits, parseAmount, wholeUnits } from "./cgroups/core/amount.js";
import { isThreshold, parseThresholds, splitThresholds } from "./eviction/core/thresholds.js";
import { parseReservedMemory, reservationProblems } from "./memory-manager/core/reserved-memory.js";
import { sysctlPatternProblem } from "./node/core/sysctls.js";

export const kubeletFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server; without it, only static pods run"),
  "bootstrap-kubeconfig": stringFlag(
    "Path to a kubeconfig, typically with a bootstrap token, used to request a client certificate and write --kubeconfig if that file does not exist",
  ),
  "rotate-certificates": boolFlag("Request a new client certificate before the one in --kubeconfig expires", false),
  "rotate-server-certificates": boolFlag(
    "Request the serving certificate from the cluster and renew it before it expires; each CSR must be approved",
    false,
  ),
  config: stringFlag("Path to a KubeletConfiguration file; flags override it"),
  "hostname-override": stringFlag("Name of the node; defaults to the hostname in lower case"),
  "node-ip": stringFlag("Address of the node, or two separated by a comma for dual stack"),
  "root-dir": stringFlag("Directory for volumes and other pod files", "/var/lib/kubelet"),
  "pod-log-dir": stringFlag("Directory for pod logs", "/var/log/pods"),
  "container-log-dir": stringFlag("Directory for symlinks to container logs", "/var/log/containers"),
  "cert-dir": stringFlag("Directory for the serving certificate if none is specified; defaults to <root-dir>/pki"),
  "container-runtime-endpoint": stringFlag("Socket of the container runtime", "unix:///run/containerd/containerd.sock"),
  address: stringFlag("Address to serve on", "0.0.0.0"),
  port: intFlag("Port to serve on", 10250),
  "healthz-bind-address": stringFlag("Address of the health endpoint", "127.0.0.1"),
  "healthz-port": intFlag("Port of the health endpoint; 0 disables it", 10248),
  "cluster-dns": listFlag("Addresses of the cluster's DNS servers"),
  "cluster-domain": stringFlag("Domain of the cluster"),
  "resolv-conf": stringFlag("Resolver configuration file for pods with dnsPolicy Default", "/etc/resolv.conf"),
  "client-ca-file": stringFlag("CA that signs client certificates accepted on --port"),
  "tls-cert-file": stringFlag("Serving certificate"),
  "tls-private-key-file": stringFlag("Key of the serving certificate"),
  "anonymous-auth": boolFlag("Accept requests without credentials as system:anonymous", false),
  "authentication-token-webhook": boolFlag("Authenticate bearer tokens with the TokenReview API", true),
  "authorization-mode": stringFlag(
    "Webhook authorizes each request with the SubjectAccessReview API; AlwaysAllow allows every authenticated client",
    "Webhook",
  ),
  "pod-manifest-path": stringFlag("Static pod manifest, or a directory of them"),
  "file-check-frequency": durationFlag("Interval between checks of the static pod manifests", 20_000),
  "max-pods": intFlag("Maximum number of pods on the node", 110),
  "pod-max-pids": intFlag("Maximum number of processes per pod; -1 for no limit", -1),
  "pod-infra-container-image": stringFlag("Accepted and ignored: the runtime chooses its sandbox image"),
  "node-labels": mapFlag("Labels of the Node when the kubelet registers it"),
  "register-with-taints": listFlag("Taints of the node when it registers: key=value:effect"),
  "register-node": boolFlag("Register with the api-server", true),
  "register-schedulable": boolFlag("Register as schedulable", true),
  "node-status-update-frequency": durationFlag("How often the node's status is computed", 10_000),
  "node-status-report-frequency": durationFlag("How often an unchanged node status is reported", 300_000),
  "node-lease-duration-seconds": intFlag("Duration of the node's lease", 40),
  "sync-frequency": durationFlag("Maximum interval between syncs of a pod", 60_000),
  "serialize-image-pulls": boolFlag("Pull one image at a time", true),
  "image-credential-provider-config": stringFlag("Path to a CredentialProviderConfig file, which lists the registry credential plugins"),
  "image-credential-provider-bin-dir": stringFlag("Directory of the credential plugin binaries"),
  "skip-folder-attach": boolFlag(
    "Mount volumes of lenj.dev/folder without waiting for their attachment, which upstream's controller manager never makes",
  ),
  "preloaded-images-url": stringFlag("HTTP endpoint of a lab's registry that says which images count as present on every node"),
  "image-gc-high-threshold": intFlag("Disk usage in percent at which image garbage collection starts", 85),
  "image-gc-low-threshold": intFlag("Disk usage in percent at which image garbage collection stops", 80),
  "container-log-max-size": stringFlag("Size at which a container's log file is rotated", "10Mi"),
  "container-log-max-files": intFlag("Maximum number of log files per container", 5),
  "cgroups-per-qos": boolFlag("Create a cgroup for each pod", true),
  "cgroup-driver": stringFlag("Cgroup driver, cgroupfs or systemd; used only if the container runtime does not report its own", "cgroupfs"),
  "cpu-manager-policy": stringFlag(
    "CPU manager policy: static gives exclusive CPUs to containers of Guaranteed pods that request whole CPUs; none shares all CPUs",
    "none",
  ),
  "cpu-manager-reconcile-period": durationFlag("Interval at which the CPU manager reconciles the cpusets of containers", 10_000),
  "reserved-cpus": stringFlag(
    "CPUs that are never assigned exclusively, such as 0,2-3; defaults to as many as --system-reserved and --kube-reserved reserve",
  ),
  "memory-manager-policy": stringFlag(
    "Memory manager policy: Static pins containers of Guaranteed pods to as few NUMA nodes as possible; None leaves it to the kernel",
    "None",
  ),
  "reserved-memory": {
    ...stringFlag(
      "Reserved memory per NUMA node, which must add up to the node's total reservation, for example 0:memory=1Gi;1:memory=500Mi",
    ),
    parse: (text: string, previous: string | undefined) => (previous === undefined ? text : `${previous};${text}`),
  },
  "kube-reserved": mapFlag("Resources reserved for Kubernetes components, for example cpu=100m,memory=100Mi"),
  "system-reserved": mapFlag("Resources reserved for system daemons, for example cpu=100m,memory=100Mi"),
  "eviction-hard": stringFlag("Thresholds that evict pods immediately", "memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%"),
  "eviction-soft": stringFlag("Thresholds that evict pods after a grace period, for example memory.available<300Mi"),
  "eviction-soft-grace-period": mapFlag("Grace period of each soft eviction threshold, for example memory.available=1m30s"),
  "eviction-max-pod-grace-period": intFlag("Maximum termination grace period, in seconds, of pods evicted by a soft threshold", 0),
  "eviction-pressure-transition-period": durationFlag("How long the node keeps a pressure condition after it has recovered", 300_000),
  "shutdown-grace-period": durationFlag(
    "Time allowed for pods to terminate at node shutdown (logind or SIGPWR); 0 disables graceful shutdown",
    0,
  ),
  "shutdown-grace-period-critical-pods": durationFlag(
    "Part of --shutdown-grace-period reserved for critical pods, which terminate last",
    0,
  ),
  "shutdown-grace-period-by-pod-priority": mapFlag(
    "Shutdown grace period in seconds by minimum pod priority, instead of --shutdown-grace-period, for example 0=20,100000=10",
  ),
  "allowed-unsafe-sysctls": listFlag("Unsafe sysctls, or patterns ending in *, that pods may set"),
  "seccomp-default": boolFlag("Use the RuntimeDefault seccomp profile for containers that specify none", false),
  "memory-swap-behavior": stringFlag(
    "LimitedSwap lets Burstable pods swap in proportion to their memory requests (cgroup v2 only); NoSwap or empty disables swap",
  ),
  "single-process-oom-kill": boolFlag("When a container runs out of memory, kill one process, as on cgroup v1, instead of all", false),
  "fail-swap-on": boolFlag("Accepted and ignored: the kubelet starts whether or not swap is enabled", true),
} as const;

export type KubeletOptions = FlagValues<typeof kubeletFlags>;

export function validateOptions(options: KubeletOptions): string[] {
  const problems: string[] = [];
  if (options.kubeconfig === "" && options.podManifestPath === "") problems.push("--kubeconfig or --pod-manifest-path is required");
  if ((options.tlsCertFile === "") !== (options.tlsPrivateKeyFile === ""))
    problems.push("--tls-cert-file and --tls-private-key-file must be given together");
  if (options.cgroupDriver !== "cgroupfs" && options.cgroupDriver !== "systemd")
    problems.push(`--cgroup-driver: unsupported value ${JSON.stringify(options.cgroupDriver)}, must be cgroupfs or systemd`);
  if (options.authorizationMode !== "Webhook" && options.authorizationMode !== "AlwaysAllow")
    problems.push(`--authorization-mode: ${JSON.stringify(options.authorizationMode)} is not a valid authorization mode`);
  for (const [flag, port] of Object.entries({ port: options.port, "healthz-port": options.healthzPort })) {
    if (port < 0 || port > 65_535) problems.push(`--${flag} ${port} must be between 0 and 65535, inclusive`);
  }
  if (options.maxPods < 0) problems.push("--max-pods must not be negative");
  problems.push(...intervalProblems(options), ...amountProblems(options), ...evictionProblems(options), ...shutdownProblems(options));
  problems.push(...cpuProblems(options), ...memoryProblems(options));
  if ((options.imageCredentialProviderConfig === "") !== (options.imageCredentialProviderBinDir === ""))
    problems.push("--image-credential-provider-config and --image-credential-provider-bin-dir must both be set");
  if (options.preloadedImagesUrl !== "" && !(options.preloadedImagesUrl.startsWith("http://") && URL.canParse(options.preloadedImagesUrl)))
    problems.push(`--preloaded-images-url must be an http URL, got ${JSON.stringify(options.preloadedImagesUrl)}`);
  if (!["", "NoSwap", "LimitedSwap"].includes(options.memorySwapBehavior))
    problems.push(
      `--memory-swap-behavior: memorySwap.swapBehavior ${JSON.stringify(options.memorySwapBehavior)} must be one of: "", "LimitedSwap" or "NoSwap"`,
    );
  for (const taint of options.registerWithTaints) {
    if (parseTaint(taint) === undefined)
      problems.push(`invalid argument ${JSON.stringify(taint)} for "--register-with-taints" flag: invalid taint spec: ${taint}`);
  }
  for (const name of options.allowedUnsafeSysctls) {
    const problem = sysctlPatternProblem(name);
    if (problem !== undefined) problems.push(`--allowed-unsafe-sysctls: ${problem}`);
  }
  return problems;
}

/** An interval of nothing would keep the node busy with looking. */
function intervalProblems(options: KubeletOptions): string[] {
  const intervals = {
    "file-check-frequency": options.fileCheckFrequency,
    "sync-frequency": options.syncFrequency,
    "node-status-update-frequency": options.nodeStatusUpdateFrequency,
    "node-status-report-frequency": options.nodeStatusReportFrequency,
    "node-lease-duration-seconds": options.nodeLeaseDurationSeconds,
  };
  return Object.entries(intervals).flatMap(([flag, value]) => (value > 0 ? [] : [`--${flag} must be greater than 0`]));
}

function cpuProblems(options: KubeletOptions): string[] {
  const { cpuManagerPolicy: policy, reservedCpus, kubeReserved, systemReserved } = options;
  if (policy !== "none" && policy !== "static") return [`--cpu-manager-policy: unknown policy: ${JSON.stringify(policy)}`];
  if (reservedCpus !== "" && !/^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(reservedCpus))
    return [`--reserved-cpus: ${JSON.stringify(reservedCpus)} is not a CPU set such as 0,2-3`];
  const isReserved = reservedCpus !== "" || [kubeReserved, systemReserved].some((reserved) => milliUnits(reserved["cpu"]) > 0);
  return policy === "none" || isReserved
    ? []
    : ["the static policy requires --system-reserved cpu + --kube-reserved cpu to be greater than zero, or --reserved-cpus"];
}

function memoryProblems({
  memoryManagerPolicy: policy,
  reservedMemory,
  kubeReserved,
  systemReserved,
  evictionHard,
}: KubeletOptions): string[] {
  if (policy !== "None" && policy !== "Static") return [`--memory-manager-policy: unknown policy: ${JSON.stringify(policy)}`];
  if (policy === "None" && reservedMemory === "") return [];
  const eviction = parseThresholds(evictionHard).memory;
  const reservedBytes = [kubeReserved["memory"], systemReserved["memory"], eviction].reduce((sum, amount) => sum + wholeUnits(amount), 0);
  try {
    const problems = reservationProblems(parseReservedMemory(reservedMemory), policy === "Static" ? reservedBytes : undefined);
    return problems.map((problem) => `--reserved-memory: ${problem}`);
  } catch (error) {
    return [`--reserved-memory: ${(error as Error).message}`];
  }
}

/** Source: pkg/kubelet/apis/config/validation. */
function shutdownProblems(options: KubeletOptions): string[] {
  const { shutdownGracePeriod: total, shutdownGracePeriodCriticalPods: critical, shutdownGracePeriodByPodPriority: periods } = options;
  const isWhole = (text: string): boolean => /^-?\d+$/.test(text);
  const wrong = Object.entries(periods).find(([priority, seconds]) => !isWhole(priority) || !isWhole(seconds) || Number(seconds) < 0);
  return [
    ...(critical > total ? ["--shutdown-grace-period-critical-pods must be <= --shutdown-grace-period"] : []),
    ...(total !== 0 && total < 1_000 ? ["--shutdown-grace-period must be either zero or otherwise >= 1 sec"] : []),
    ...(critical !== 0 && critical < 1_000 ? ["--shutdown-grace-period-critical-pods must be either zero or otherwise >= 1 sec"] : []),
    ...(total !== 0 && Object.keys(periods).length > 0
      ? ["Cannot specify both --shutdown-grace-period-by-pod-priority and --shutdown-grace-period at the same time"]
      : []),
    ...(wrong === undefined ? [] : [`--shutdown-grace-period-by-pod-priority ${wrong.join("=")}: must be a priority and seconds`]),
  ];
}

function evictionProblems({ evictionHard, evictionSoft, evictionSoftGracePeriod }: KubeletOptions): string[] {
  const unread = splitThresholds(`${evictionHard},${evictionSoft}`).filter(([, amount]) => !isThreshold(amount));
  const signals = splitThresholds(evictionSoft).map(([signal]) => signal);
  const lacking = signals.filter((signal) => evictionSoftGracePeriod[signal] === undefined);
  const wrong = Object.entries(evictionSoftGracePeriod).filter(([, period]) => {
    return attempt(() => parseDuration(period) < 0) ?? true;
  });
  return [
    ...unread.map(([signal, amount]) => `eviction threshold ${signal}: ${JSON.stringify(amount)} is neither a quantity nor a percentage`),
    ...lacking.map((signal) => `grace period must be specified for the soft eviction threshold ${signal}`),
    ...wrong.map(([signal, period]) => `invalid eviction grace period specified for ${signal}: ${period}, must be a positive value`),
  ];
}

/** As upstream. A reservation of PIDs has no effect here. */
const reservable = ["cpu", "memory", "ephemeral-storage", "pid"];

function amountProblems(options: KubeletOptions): string[] {
  const { imageGcHighThreshold: high, imageGcLowThreshold: low } = options;
  const amounts: (readonly [flag: string, amount: string])[] = [["container-log-max-size", options.containerLogMaxSize]];
  const unknown: string[] = [];
  for (const flag of ["kube-reserved", "system-reserved"] as const) {
    const reserved = flag === "kube-reserved" ? options.kubeReserved : options.systemReserved;
    for (const [resource, amount] of Object.entries(reserved)) {
      amounts.push([`${flag} ${resource}`, amount]);
      if (!reservable.includes(resource))
        unknown.push(`--${flag}: cannot reserve ${JSON.stringify(resource)} resource, only ${reservable.join(", ")}`);
    }
  }
  return [
    ...unknown,
    ...(high >= 0 && high <= 100 ? [] : [`--image-gc-high-threshold ${high} must be between 0 and 100, inclusive`]),
    ...(low >= 0 && low < high ? [] : [`--image-gc-low-threshold ${low} must be less than --image-gc-high-threshold ${high}`]),
    ...(options.containerLogMaxFiles > 1 ? [] : ["--container-log-max-files must be greater than 1"]),
    ...amounts.flatMap(([flag, amount]) =>
      parseAmount(amount) === undefined ? [`--${flag}: ${JSON.stringify(amount)} is not a quantity`] : [],
    ),
  ];
}

/** "key=value:Effect", "key:Effect". */
export function parseTaint(
  text: string,
): { key: string; value?: string; effect: "NoSchedule" | "PreferNoSchedule" | "NoExecute" } | undefined {
  const match = /^([^=:]+)(?:=([^:]*))?:(NoSchedule|PreferNoSchedule|NoExecute)$/.exec(text);
  if (match === null) return undefined;
  const effect = match[3] as "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  return match[2] === undefined || match[2] === ""
    ? { key: match[1] as string, effect }
    : { key: match[1] as string, value: match[2], effect };
}

export function nodeName(options: KubeletOptions): string {
  return (options.hostnameOverride === "" ? hostname() : options.hostnameOverride).trim().toLowerCase();
}
