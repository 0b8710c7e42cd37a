// An experiment: load on a lab, faults at given times, and what must hold. As a file has it, with durations in milliseconds.
import type { Chaos, Schedule } from "@lenj/chaos-mesh";
import type { Isolation, Model } from "@lenj/consistency";
import type { Fault, PodSelection } from "@lenj/faults";
import type { StoreAccess } from "./stores/store.js";

export interface Command {
  readonly argv: readonly string[];
  /** What `kubectl exec` accepts, or a selection of one pod. Absent: the host. */
  readonly in?: string | PodSelection;
  readonly container?: string;
}

interface Range {
  readonly min?: number;
  readonly max?: number;
}

interface ChecksByType {
  http: {
    url: string;
    statuses?: readonly number[];
    body?: string;
    method?: string;
    headers?: Readonly<Record<string, string>>;
    send?: string;
  };
  grpc: { address: string; service: string };
  tcp: { address: string };
  /** With `pick: all`, `passing` bounds the number of pods in which it succeeds. Default: all. */
  run: Command & { output?: string; passing?: Range };
  cel: { expression: string; resource: string; name?: string; selector?: string };
  metric: Range & ({ url: string } | { component: string }) & { series: string; absent?: number };
  promql: Range & { url: string; query: string };
}

export type CheckType = keyof ChecksByType;
/** Passes or fails at one moment. Probes and conditions repeat a check. `body` and `output` are regular expressions. */
export type Check<T extends CheckType = CheckType> = {
  [K in T]: Readonly<{ type: K; namespace: string; timeoutMs: number } & ChecksByType[K]>;
}[T];

export const phases = ["before", "during", "after"] as const;

export interface Probe {
  readonly name: string;
  readonly check: Check;
  readonly phases: readonly (typeof phases)[number][];
  readonly everyMs: number;
}

export interface Trigger {
  /** Since the load began. */
  readonly atMs: number;
  /** From `atMs` on, wait for this check to pass. */
  readonly when?: Check;
  /** How long to wait for `when`. Default: until the end of the run's duration. */
  readonly withinMs?: number;
}

/** Something that the user does to the cluster. */
export type Action = { readonly name: string; readonly namespace: string; readonly timeoutMs: number } & Readonly<
  | { type: "apply"; file: string }
  | { type: "rollout"; workload: string; image?: string }
  | { type: "scale"; workload: string; replicas: number }
  | { type: "drain"; node: string }
  | ({ type: "run" } & Command)
>;

export type Step = Trigger & Action;

/** A program that prints its operations on a data store. */
export interface ClientLoad extends Command {
  readonly name: string;
  readonly namespace: string;
  readonly model: Model;
  /** Only of the model list-append. */
  readonly isolation?: Isolation;
  /** HOST:PORT in the cluster, by the environment variable that receives its address on the host. */
  readonly forward: Readonly<Record<string, string>>;
  /** A command on the host that judges the history. */
  readonly checker?: readonly string[];
  /** In place of `argv`, the built-in client. */
  readonly store?: StoreLoad;
}

/** The fields that end in "From" are SECRET/KEY. */
export interface StoreLoad extends Omit<StoreAccess, "tls" | "hasMembers"> {
  readonly userFrom?: string;
  readonly passwordFrom?: string;
  readonly tls?: { readonly caFrom?: string; readonly certFrom?: string; readonly keyFrom?: string };
  /** A label selector. */
  readonly members?: string;
}

export interface TargetSelection extends PodSelection {
  /** By whether it acknowledges the writes of a store's client. */
  readonly role?: "primary" | "replica";
  /** Of a target: the fault is on the pods' nodes. */
  readonly isNode?: boolean;
  /** Of peers: the API server is one too. */
  readonly hasAPIServer?: boolean;
}

export const allowances = ["no-hits", "early-end"] as const;
export type Allowance = (typeof allowances)[number];

/** One entry of `faults` or `random.choose`. */
export interface FaultEntry {
  /** The key that names the fault in the file. */
  readonly key: string;
  /** "store-1", "node-2/kubelet", or by role: "store/leader", "store/follower", "node/random". */
  readonly target: string;
  /** One, with this `target`, unless the entry has `chaos`. */
  readonly faults: readonly Fault[];
  /** Cleared after this long. Absent: at the end of the run, unless the fault ends by itself. */
  readonly forMs?: number;
  /** Cleared as soon as this check passes, which must happen within `forMs`. */
  readonly until?: Check;
  /** What is expected of it, and so does not make the run inconclusive. */
  readonly allow?: readonly Allowance[];
  /** Selected at injection. They replace `target` and `from`. */
  readonly pods?: TargetSelection;
  readonly peers?: TargetSelection;
  /** A Chaos Mesh resource, which selects its own targets. `faults` are then only samples for a dry run. */
  readonly chaos?: Chaos;
  /** Repeats `chaos`. */
  readonly schedule?: Schedule;
}

export interface ScheduledFault extends FaultEntry, Trigger {
  /** For its random targets. Default: drawn from the run's seed. */
  readonly seed?: number;
}

/** Faults chosen by the seed, one after the other. */
export interface RandomFaults {
  readonly everyMs: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly choices: readonly FaultEntry[];
}

export interface RequestLoad {
  readonly namespace: string;
  readonly service: string;
  readonly port: number;
  readonly path: string;
  /** The status codes that count as success. Absent: 200 to 399, as for a kubelet's HTTP probe. */
  readonly statuses?: readonly number[];
  readonly perSecond: number;
  readonly timeoutMs: number;
}

export interface WriteLoad {
  /** Concurrent writers. Each alternates between a counter of its own and one that all share. */
  readonly clients: number;
  /** Of all writers together, where answers come in time. */
  readonly perSecond: number;
  readonly timeoutMs: number;
}

export const percentiles = ["p50", "p90", "p95", "p99", "p99.9"] as const;
export type Percentile = (typeof percentiles)[number];

/** On a series of requests, probe results or operations. */
export interface Bounds {
  readonly availabilityPercentMin?: number;
  readonly latencyMsMax?: Readonly<Partial<Record<Percentile, number>>>;
  /** The longest outage. */
  readonly recoveryMsMax?: number;
  /** For a client of a set or counter. */
  readonly allowsStaleReads?: boolean;
  readonly allowsRedelivery?: boolean;
}

/** Bounds; what is absent is reported and not judged. */
export interface Expectations extends Bounds {
  /** By "probe NAME" or "client NAME". The bounds of this object itself apply to each request load. */
  readonly named?: Readonly<Record<string, Bounds>>;
  /** End the run as soon as a bound can no longer be met. */
  readonly abortsEarly?: boolean;
  readonly failedRequestsMax?: number;
  readonly failedRequestsPercentMax?: number;
  readonly writeGapMsMax?: number;
  /** From the end of the run until the lab is healthy again. */
  readonly healedWithinMs: number;
}

export interface Experiment {
  readonly name: string;
  readonly description: string;
  readonly seed?: number;
  readonly durationMs: number;
  /** How long each workload, load, probe and client may take to become ready before the run. */
  readonly readyWithinMs: number;
  /** The default for everything in the file. It is created for the run if it does not exist. */
  readonly namespace?: string;
  /** Files for `kubectl apply -f` before the load, deleted after the verdict; relative to the experiment's file. */
  readonly manifests: readonly string[];
  /** In order, after the manifests and before the load. */
  readonly setup: readonly Action[];
  readonly steps: readonly Step[];
  readonly probes: readonly Probe[];
  readonly clients: readonly ClientLoad[];
  readonly requests: readonly RequestLoad[];
  readonly writes?: WriteLoad;
  readonly faults: readonly ScheduledFault[];
  readonly random?: RandomFaults;
  readonly expect: Expectations;
}

/** Those of the probes and of the conditions. */
export const checksOf = ({ probes, faults, steps, random }: Experiment): Check[] =>
  [
    ...probes.map(({ check }) => check),
    ...[...faults, ...steps].map(({ when }) => when),
    ...[...faults, ...(random?.choices ?? [])].map(({ until }) => until),
  ].filter((check) => check !== undefined);
