import { parseYAML } from "@lenj/apimachinery/yaml";
import { requestRateOf } from "@lenj/client";
import { boolFlag, durationFlag, type FlagValues, floatFlag, intFlag, parseDuration, stringFlag } from "@lenj/component-base";
import type { ExtenderSettings } from "@lenj/scheduler-framework/config";
import { fieldsOf, parseConfiguration } from "@lenj/scheduler-framework/config";
import { configurablePlugins, defaultPlugins } from "@lenj/scheduler-framework/plugins";
import type { SchedulerSettings } from "./assembly.js";

/** Flags of the scheduler; names and defaults are kube-scheduler's. */
export const schedulerFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server"),
  "kube-api-qps": floatFlag("Requests per second; 0 is no limit, or 50 if --kube-api-burst is set. Ignored with --config", 0),
  "kube-api-burst": intFlag("Requests that may be sent at once under --kube-api-qps; 0 is 100. Ignored with --config", 0),
  "bind-address": stringFlag("Address of the health and metrics server", "0.0.0.0"),
  "secure-port": intFlag("Port of the health and metrics server (HTTPS); 0 for none", 10259),
  "tls-cert-file": stringFlag("Serving certificate; without it a self-signed certificate is generated"),
  "tls-private-key-file": stringFlag("Private key of --tls-cert-file"),
  "leader-elect": boolFlag("Schedule only while holding the lease, so that several schedulers can run", true),
  "leader-elect-lease-duration": durationFlag("How long candidates wait after the last renewal before they take over the lease", 15_000),
  "leader-elect-renew-deadline": durationFlag("How long the leader tries to renew before it gives up", 10_000),
  "leader-elect-retry-period": durationFlag("Interval between attempts to acquire or renew the lease", 2_000),
  "leader-elect-resource-name": stringFlag("Name of the lease", "kube-scheduler"),
  "leader-elect-resource-namespace": stringFlag("Namespace of the lease", "kube-system"),
  config: stringFlag("File with a KubeSchedulerConfiguration: profiles, plugins, weights and backoff"),
  "scheduler-name": stringFlag("Pods with this spec.schedulerName are scheduled", "default-scheduler"),
  "pod-initial-backoff": durationFlag("Initial backoff of an unschedulable pod", 1_000),
  "pod-max-backoff": durationFlag("Maximum backoff of an unschedulable pod", 10_000),
} as const;

export type SchedulerOptions = FlagValues<typeof schedulerFlags>;

export function validateSchedulerOptions(options: SchedulerOptions): string[] {
  const problems: string[] = [];
  if (options.kubeconfig === "" && options.config === "") problems.push("--kubeconfig is required");
  if (options.kubeApiBurst < 0) problems.push("--kube-api-burst must not be negative");
  if (options.securePort < 0 || options.securePort > 65_535)
    problems.push(`--secure-port must be between 0 and 65535, inclusive, got ${options.securePort}`);
  if ((options.tlsCertFile === "") !== (options.tlsPrivateKeyFile === ""))
    problems.push("--tls-cert-file and --tls-private-key-file must be given together");
  if (options.leaderElectRenewDeadline >= options.leaderElectLeaseDuration)
    problems.push("--leader-elect-lease-duration must be greater than --leader-elect-renew-deadline");
  if (options.leaderElectRetryPeriod * 1.2 >= options.leaderElectRenewDeadline)
    problems.push("--leader-elect-renew-deadline must be greater than 1.2 times --leader-elect-retry-period");
  if (options.leaderElectRetryPeriod <= 0) problems.push("--leader-elect-retry-period must be greater than 0");
  if (options.podInitialBackoff <= 0) problems.push("--pod-initial-backoff must be greater than 0");
  if (options.podMaxBackoff < options.podInitialBackoff) problems.push("--pod-max-backoff must not be less than --pod-initial-backoff");
  return problems;
}

/** Files for kubeadm's clusters repeat here what `--kubeconfig` says there. */
const kubeadmKubeconfig = "/etc/kubernetes/scheduler.conf";

export interface Configuration {
  /** With what the file says in their place. */
  readonly options: SchedulerOptions;
  readonly settings: SchedulerSettings;
  readonly extenders: readonly ExtenderSettings[];
}

/** Flags, and over them what the configuration file says. Throws an Error that names the file. */
export function configure(options: SchedulerOptions, readFile: (path: string) => string): Configuration {
  const flags: SchedulerSettings = {
    profiles: [{ schedulerName: options.schedulerName, plugins: defaultPlugins, isPreempting: true }],
    initialBackoffMs: options.podInitialBackoff,
    maxBackoffMs: options.podMaxBackoff,
  };
  if (options.config === "") return { options, settings: { ...flags, requestRate: rateOf(options) }, extenders: [] };
  try {
    const document = parseYAML(readFile(options.config)).value;
    const parts = { available: defaultPlugins, configurable: configurablePlugins, parseDuration };
    const { extenders, ...settings } = parseConfiguration(document, parts);
    const merged = { ...options, ...flagsOf(document as Record<string, unknown>) };
    const kubeconfig = (merged.kubeconfig === kubeadmKubeconfig && options.kubeconfig) || merged.kubeconfig;
    return { options: { ...merged, kubeconfig }, settings: { ...flags, ...settings, requestRate: rateOf(merged) }, extenders };
  } catch (error) {
    throw new Error(`Cannot use --config ${options.config}: ${(error as Error).message}`, { cause: error });
  }
}

const rateOf = ({ kubeApiQps, kubeApiBurst }: SchedulerOptions): SchedulerSettings["requestRate"] =>
  requestRateOf(kubeApiQps, kubeApiBurst, { qps: 50, burst: 100 });

/** The parts of the file that have flags of their own. */
function flagsOf(document: Record<string, unknown>): Partial<SchedulerOptions> {
  // The client chooses its encoding itself.
  const connection = ["kubeconfig", "qps", "burst", "contentType", "acceptContentTypes"];
  const { kubeconfig, qps = 0, burst = 0 } = fieldsOf(document["clientConnection"] ?? {}, "clientConnection", connection);
  if (typeof qps !== "number") throw new Error("clientConnection.qps: must be a number");
  if (typeof burst !== "number" || burst < 0) throw new Error("clientConnection.burst: must be non-negative");
  const lease = ["leaseDuration", "renewDeadline", "retryPeriod"] as const;
  const names = ["resourceName", "resourceNamespace"] as const;
  const election = fieldsOf(document["leaderElection"] ?? {}, "leaderElection", ["leaderElect", "resourceLock", ...lease, ...names]);
  const { leaderElect } = election;
  if (leaderElect !== undefined && typeof leaderElect !== "boolean")
    throw new Error(`leaderElection.leaderElect must be true or false, got ${JSON.stringify(leaderElect)}`);
  if (leaderElect !== false && (election["resourceLock"] || "leases") !== "leases")
    throw new Error('leaderElection.resourceLock: must be "leases"');
  const flagName = (field: string): string => `leaderElect${field[0]?.toUpperCase()}${field.slice(1)}`;
  return Object.fromEntries([
    ["kubeApiQps", qps],
    ["kubeApiBurst", burst],
    ...(kubeconfig ? [["kubeconfig", String(kubeconfig)]] : []),
    ...(leaderElect === undefined ? [] : [["leaderElect", leaderElect]]),
    ...lease.flatMap((field) => (election[field] === undefined ? [] : [[flagName(field), parseDuration(String(election[field]))]])),
    ...names.flatMap((field) => (election[field] === undefined ? [] : [[flagName(field), String(election[field])]])),
  ]) as Partial<SchedulerOptions>;
}
