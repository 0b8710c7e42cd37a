// Applies the user's flags and replacement binaries to the processes of a lab. Pure.
import type { ComponentSettings, Components, LabConfig, LabPaths } from "./config.js";
import type { ProcessKind, ProcessSpec } from "./spec.js";

export const configurableKinds = ["store", "apiserver", "scheduler", "controller-manager", "dns", "kubelet", "runtime", "proxy"] as const;

/** The kind of a component's name: "kubelet", "node-1/kubelet" or "store-2". */
export const kindOfComponent = (name: string): ProcessKind | undefined =>
  configurableKinds.find((kind) => kind === name.replace(/^[\w.-]+\/|-\d+$/, ""));

export const flagOf = (arg: string): string => /^--?([^=]*)/.exec(arg)?.[1] ?? arg;

/** `added` replace the arguments of the same flags. */
export const overrideArgs = (args: readonly string[], added: readonly string[]): string[] => [
  ...withoutFlags(args, added.map(flagOf)),
  ...added,
];

const withoutFlags = (args: readonly string[], flags: readonly string[]): string[] => args.filter((arg) => !flags.includes(flagOf(arg)));

/** In a node's directory, for the settings of upstream's kubelet that have no flag. */
export const kubeletDropIns = "kubelet.conf.d";

interface UpstreamFlags {
  /** Flags that only Lenj's component has, or whose values only suit it. */
  readonly without: readonly string[];
  /** Where upstream's defaults differ, or would change the host. */
  readonly added: (spec: ProcessSpec, paths: LabPaths, config: LabConfig) => readonly string[];
}

/** As kubeadm does, so that clients can read /metrics. Looking the CA up instead would fail while the API server starts. */
const delegatedAccess = ({ kind }: ProcessSpec, { kubeconfigs, pki }: LabPaths): string[] => [
  `--authentication-kubeconfig=${kubeconfigs}/${kind}`,
  `--authorization-kubeconfig=${kubeconfigs}/${kind}`,
  `--client-ca-file=${pki}/ca.crt`,
  "--authentication-skip-lookup",
];

/** As kubeadm does, so that the watch cache of an idle resource keeps up. Source: cmd/kubeadm/app/phases/etcd/local.go. */
function progressNotifications({ upstream, components }: LabConfig): string[] {
  if (upstream === undefined || components?.["store"]?.binary !== undefined) return [];
  return [`--${/^3\.[45]\./.test(upstream.etcdVersion) ? "experimental-" : ""}watch-progress-notify-interval=5s`];
}

const upstreamFlags: Readonly<Partial<Record<ProcessKind, UpstreamFlags>>> = {
  store: {
    without: ["idle-heartbeat-interval", "backend-batch-interval"],
    added: (_spec, _paths, config) => progressNotifications(config),
  },
  apiserver: {
    without: ["component-health-urls", "grpc-port"],
    // Its host has no proxy, so it must call the endpoints of webhooks directly.
    added: () => ["--allow-privileged", "--enable-aggregator-routing"],
  },
  // Upstream's flag would override `leaderElect: false` in a configuration file.
  scheduler: { without: ["leader-elect"], added: delegatedAccess },
  "controller-manager": {
    without: ["load-balancer-range", "volume-folder", "local-path-node-root", "local-path-mount"],
    added: (spec, paths) => [
      ...delegatedAccess(spec, paths),
      "--controllers=*,bootstrapsigner,tokencleaner",
      `--flex-volume-plugin-dir=${paths.hosts}/${spec.host}/volume-plugins`,
    ],
  },
  kubelet: {
    without: ["shutdown-grace-period", "shutdown-grace-period-critical-pods", "preloaded-images-url", "node-lease-duration-seconds"],
    added: ({ host }, { hosts }) => [
      `--config-dir=${hosts}/${host}/${kubeletDropIns}`,
      "--anonymous-auth=false",
      "--authentication-token-webhook",
      "--authorization-mode=Webhook",
      "--read-only-port=0",
      "--fail-swap-on=false",
      "--fail-cgroupv1=false",
      "--volume-plugin-dir=/var/lib/kubelet/volume-plugins",
    ],
  },
  proxy: {
    without: ["dns-addresses", "ingress-addresses", "pod-network"],
    added: () => ["--proxy-mode=nftables", "--conntrack-max-per-core=0"],
  },
};

type Settings = Pick<LabConfig, "components" | "upstream">;

/** The user's settings, with the binaries of `--upstream` for the kinds that have none. */
export function effectiveComponents({ components = {}, upstream }: Settings): Components {
  const replaced = Object.entries(upstream?.binaries ?? {}).map(([kind, binary]) => [kind, { binary, ...components[kind] }] as const);
  return { ...components, ...Object.fromEntries(replaced) };
}

/** Whether a process of this kind is an upstream binary. */
export const runsUpstream = (config: Settings, kind: ProcessKind): boolean =>
  Object.entries(effectiveComponents(config)).some(([name, { binary }]) => kindOfComponent(name) === kind && binary !== undefined);

export const runsEtcd = (config: Settings): boolean => runsUpstream(config, "store");

export const isReplaceable = (kind: ProcessKind): boolean => kind in upstreamFlags;

/** Whether etcd cannot report a watch's progress on request. Source: k8s.io/apiserver pkg/storage/feature/feature_support_checker.go. */
export function hasOldEtcd({ upstream, components }: Settings): boolean {
  if (upstream === undefined || components?.["store"]?.binary !== undefined) return false;
  const [major = 0, minor = 0, patch = 0] = upstream.etcdVersion.split(".").map(Number);
  return major === 3 && minor <= 5 && patch < (minor === 5 ? 13 : 31);
}

/** With WatchList, even a plain watch waits for the cache to reach etcd's revision, and times out if etcd does not report that. */
function gatesOf(kind: ProcessKind, config: Settings): string[] {
  if (kind === "apiserver" && hasOldEtcd(config)) return ["--feature-gates=WatchList=false"];
  return kind === "kubelet" ? ["--feature-gates=KubeletInUserNamespace=true"] : [];
}

/** The settings of a process's name override those of its kind. */
export function withComponentSettings(processes: readonly ProcessSpec[], config: LabConfig, paths: LabPaths): ProcessSpec[] {
  const [components, hasUpstreamControllers] = [effectiveComponents(config), runsUpstream(config, "controller-manager")];
  return processes.flatMap((spec) => {
    // The settings are meant for the proxy of Services, which the lab does not have.
    if (spec.kind === "proxy" && config.lacksServiceProxy) return [spec];
    const { args = [], binary, omittedFlags = [] } = mergeSettings(components[spec.kind], components[spec.name]);
    // A kubelet that has a serving certificate requests none. In kind, the user then approves the request.
    const requestsCertificate = config.kind !== undefined && args.includes("--rotate-server-certificates=true");
    const own = withoutFlags(spec.args, [...omittedFlags, ...(requestsCertificate ? ["tls-cert-file", "tls-private-key-file"] : [])]);
    const upstream = upstreamFlags[spec.kind];
    const beside =
      ["kubelet", "fake-nodes", "node-autoscaler"].includes(spec.kind) && hasUpstreamControllers ? ["--skip-folder-attach"] : [];
    if (binary === undefined || upstream === undefined) return [{ ...spec, args: overrideArgs([...own, ...beside], args) }];
    const base = [...withoutFlags(own, upstream.without), ...upstream.added(spec, paths, config)];
    // Repeated gates add up, so the user's own do not remove these.
    const gates = gatesOf(spec.kind, config);
    return [
      { ...spec, program: binary, args: [...gates, ...overrideArgs(base, args)] },
      ...(spec.kind === "proxy" ? routesProcessesOf(spec, config) : []),
    ];
  });
}

export function mergeSettings(base: ComponentSettings = {}, added: ComponentSettings = {}): ComponentSettings {
  return { ...base, ...added, args: overrideArgs(base.args ?? [], added.args ?? []) };
}

/** Beside another proxy of Services, which creates no routes to the pods of other nodes and needs the usual ports. */
export function routesProcessesOf(proxy: ProcessSpec, config: LabConfig): ProcessSpec[] {
  if (config.lacksPodNetwork) return [];
  const health = "127.0.0.1:10356";
  const args = ["--proxy-mode=routes", "--healthz-bind-address=0.0.0.0:10356", "--metrics-bind-address=127.0.0.1:10349"];
  return [{ ...proxy, name: `${proxy.host}/routes`, health, args: overrideArgs(proxy.args, args) }];
}
