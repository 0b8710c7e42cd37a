// The faults that Lenj can inject. To add one: extend `Fault`, describe it in descriptors.ts, add its message to
// proto/lenj/lab/v1/faults.proto, and implement it in the backends that can.
import type { ApiFaultParameters } from "./api.js";
import { scopeOf } from "./targets.js";
import type { DNSFaultParameters, HTTPFaultParameters } from "./traffic.js";

export const signals = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT", "SIGABRT", "SIGUSR1", "SIGUSR2"] as const;
/** "full" is ENOSPC, "broken" is EIO. */
export const diskErrors = ["full", "broken"] as const;

/** What a power-off loses of the unsynced writes: all, their data but not the names of their files, or a part with a torn last write. */
export const lossModes = ["all", "data", "torn"] as const;

/** What a client gets in place of a response. */
export const tcpModes = ["reset", "silence"] as const;

export const processMatches = ["oldest", "newest", "all"] as const;
/** As seen from the target. */
export const directions = ["both", "out", "in"] as const;

/** The packets that a network fault affects. On a pod, `from` is a comma-separated list of pod targets, IP addresses, CIDRs, `pods` and `apiserver`. */
type Traffic = { from?: string; direction?: (typeof directions)[number] };
/** A comma-separated list of container names. */
type Containers = { container?: string };
/** The name of a process in a container, or a wildcard pattern for its command line. Without `match`, only one may have it. */
type OneProcess = { process?: string; match?: (typeof processMatches)[number] };
/** `damage` is a glob pattern for the absolute path of a file. */
type Damage = { damage?: string; flipBits?: number; truncateBytes?: number; seed?: number };

/** The fields of each `Fault`. Experiment files and the SDK's `inject` spell some differently, such as `latency` for `delayMs`. */
interface ParametersByType extends ApiFaultParameters {
  kill: { signal?: (typeof signals)[number]; hold?: boolean; deletePod?: boolean } & Damage & Containers & OneProcess;
  pause: { hold?: boolean } & Containers & OneProcess;
  restart: Record<never, never>;
  "power-off": { graceful?: boolean; keepCache?: boolean; lose?: (typeof lossModes)[number]; seed?: number };
  partition: { oneWay?: boolean } & Traffic;
  delay: { delayMs: number; jitterMs?: number; reorderPercent?: number; correlationPercent?: number } & Traffic;
  loss: { lossPercent: number; duplicatePercent?: number; corruptPercent?: number; correlationPercent?: number } & Traffic;
  bandwidth: { rateBits: number; queueBytes?: number; burstBytes?: number } & Traffic;
  stress: {
    cpus?: number;
    loadPercent?: number;
    memoryBytes?: number;
    diskBytes?: number;
    diskWriters?: number;
    oomScoreAdj?: string;
  } & Containers;
  "io-fault": {
    delayMs?: number;
    error?: (typeof diskErrors)[number];
    errorNumber?: number;
    volume?: string;
    path?: string;
    methods?: string;
    percent?: number;
    dropDirty?: boolean;
  } & Containers;
  "dns-fault": DNSFaultParameters;
  "http-fault": HTTPFaultParameters;
  "tcp-fault": { port: number; after?: string; mode?: (typeof tcpModes)[number]; percent?: number };
  "clock-skew": { skewMs: number; clocks?: string } & Containers;
}

export type FaultType = keyof ParametersByType;
export type FaultParameters<T extends FaultType> = Readonly<ParametersByType[T]>;

/** A union that `type` discriminates; `Fault<"delay">` is one member. `target` is a name such as "store-1", "node-2/kubelet", "pod/shop/web-0". */
export type Fault<T extends FaultType = FaultType> = { [K in T]: { readonly type: K; readonly target: string } & FaultParameters<K> }[T];

/** The combined effect of the delay, loss and bandwidth faults on one host. */
export type LinkQuality = { readonly delayMs?: number; readonly lossPercent?: number; readonly rateBits?: number };

/** Whether a fault stays until it is cleared. A restart, and a kill without `hold`, end by themselves. */
export const isLasting = (fault: Fault): boolean => (fault.type === "kill" ? fault.hold === true : fault.type !== "restart");

/** What a fault means when it is given a duration: a killed process stays down for that time. */
export const withDuration = (fault: Fault): Fault =>
  fault.type === "kill" && !fault.deletePod && !fault.process ? { ...fault, hold: true } : fault;

/** Faults on a pod or service account that differ in one of these select different things. */
const selectionFields: readonly string[] = [
  ...["type", "target", "container", "from", "direction", "oneWay", "volume", "path", "methods", "clocks", "verbs", "resources"],
  ...["names", "port", "method", "requestHeaders", "response", "code", "responseHeaders", "dropDirty", "process", "match", "after"],
];

/** Equal for faults of one type that select the same thing. `combineFaults` gives their joint effect. */
export function settingOf(fault: Fault): string {
  if (scopeOf(fault.target) !== "lab") {
    const values: Readonly<Record<string, unknown>> = fault.type === "api-error" ? { ...fault, code: undefined } : fault;
    return JSON.stringify(selectionFields.map((field) => values[field]));
  }
  const targets = fault.type === "partition" && fault.from !== undefined ? [fault.target, fault.from].sort() : [fault.target];
  return [fault.type, ...targets].join(" ");
}
