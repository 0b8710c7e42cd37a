// What was seen during an experiment. Times are milliseconds since the load began.
//
// R1. Texts are only for the report. A verdict depends on the codes, flags and numbers beside them.

import type { Model } from "@lenj/consistency";
import type { Fault, PowerCut } from "@lenj/faults";
import type { EventCode } from "@lenj/lab";
import type { Allowance } from "./experiment.js";
import type { FieldPath } from "./file/file-problems.js";
import type { Problem } from "./problems.js";

/** One request to a Service, result of a probe, or operation of a client. */
export interface RequestRecord {
  readonly atMs: number;
  readonly tookMs: number;
  /** Absent: it succeeded. */
  readonly error?: string;
  readonly isTimeout?: boolean;
  /** Of a client's operation that may have taken effect, as after a timeout or a reset. */
  readonly isUnknown?: boolean;
  /** It was not made, because too many were in flight. */
  readonly isUnsent?: boolean;
  /** Its command could not be run in a pod, or was held up on its way, so it says nothing about the service. */
  readonly isUnobserved?: boolean;
  /** Of a client that reads only after the run, and then all at once. Its duration is no latency of the load. */
  readonly isFinal?: boolean;
  /** The scheduled calls just before it that the host was too busy to make. */
  readonly skipped?: number;
}

export interface Series {
  readonly name: string;
  /** The interval of its schedule. Absent for a client, or if it is unknown. */
  readonly everyMs?: number;
  /** Its calls go through `kubectl exec`. */
  readonly isInPod?: boolean;
  /** In the order of their start. */
  readonly calls: readonly RequestRecord[];
}

export interface ClientRecord {
  readonly name: string;
  readonly model: Model;
  /** Its output goes through `kubectl exec`. */
  readonly isInPod?: boolean;
  /** Its standard output, and when each line arrived. */
  readonly lines: readonly string[];
  readonly timesMs: readonly number[];
}

/** The time in which a fault or step was in effect. */
export interface Span {
  readonly name: string;
  readonly fromMs: number;
  readonly untilMs: number;
  /** Of a fault: its effect, its hits, and why it ended early. */
  readonly detail?: string;
}

/** A time in which the run's own process did not run. */
export type Stall = Pick<Span, "fromMs" | "untilMs">;

/** What the lab reported about the faults of one type that an entry of the file injected together. */
export interface ObservedFault {
  /** The first of them. */
  readonly fault: Fault;
  /** Absent if the type has none, or the lab does not count them. */
  readonly hits?: number;
  /** How many of them were the kubelet's probes. */
  readonly probeHits?: number;
  /** Of power-offs: what each did to the volumes of its node. Absent if they kept their cache. */
  readonly cuts?: readonly PowerCut[];
}

export interface FaultRecord extends Span {
  /** As they are named in the timeline. */
  readonly targets?: readonly string[];
  /** Absent if it is unknown. */
  readonly observed?: readonly ObservedFault[];
  /** Why it did not last as planned. */
  readonly earlyEnd?: string;
  /** How much longer than its duration it lasted, if that is notable. */
  readonly overrunMs?: number;
  /** The pods that came to match `from` while it lasted, beside the peers that it had. */
  readonly latePeers?: string;
  /** Why the load cannot have passed through it. */
  readonly bypass?: string;
  /** Its targets that are pods, or the pods that a power-off is known to have hit. */
  readonly hitPods?: readonly string[];
  /** Of a fault that loses or damages data: the clients with no affected pod behind their addresses. */
  readonly sparedClients?: readonly string[];
  /** Of a power-off: the built-in clients whose stores kept their cache. */
  readonly cachedClients?: readonly string[];
  /** Those whose pods it hit, none of which has a volume for data. */
  readonly statelessClients?: readonly string[];
  /** Those with several pods behind their addresses, of which it hit some. */
  readonly replicatedClients?: readonly string[];
  /** Why a fault without a count of hits had no effect. */
  readonly miss?: string;
  /** Those of several targets on which it hit nothing, or whose container was down. */
  readonly missedTargets?: readonly string[];
  readonly allow?: readonly Allowance[];
  /** Its entry in the file, its planned time and its seed, with which it can be repeated. */
  readonly path: FieldPath;
  readonly key: string;
  readonly atMs: number;
  readonly seed: number;
  /** The target that chance chose, if it has the same name in another run. */
  readonly chosen?: string;
}

/** A counter at one moment. */
export interface CounterState {
  readonly value: number;
  readonly resourceVersion: number;
}

/** An update to `value`, whose precondition is the resourceVersion at which the counter was read as `value - 1`. */
export interface CounterWrite {
  readonly type: "write";
  readonly atMs: number;
  readonly endMs: number;
  readonly value: number;
  readonly outcome: WriteOutcome;
  /** Of an acknowledged write. */
  readonly resourceVersion?: number;
}

/** A GET or LIST that was answered. */
export interface CounterRead {
  readonly type: "read";
  readonly atMs: number;
  readonly endMs: number;
  /** Absent: the response said that the object does not exist. */
  readonly state?: CounterState;
}

export type CounterCall = CounterWrite | CounterRead;

/** `conflict`: 409. `refused`: another 4xx. `unknown`: a timeout or a 5xx; the write may have been applied, or may be applied later. */
export type WriteOutcome = "acknowledged" | "conflict" | "refused" | "unknown";

export interface WatchedChange extends CounterState {
  readonly atMs: number;
  readonly key: string;
}

/** What a watch delivered between one LIST and the next, across reconnections. */
export interface WatchRecord {
  /** The resourceVersion of the LIST. */
  readonly fromVersion: number;
  /** The watch must have delivered every change up to this resourceVersion. */
  readonly untilVersion: number;
  readonly changes: readonly WatchedChange[];
}

/** What the writers and the watcher saw of the API. */
export interface History {
  /** By object name. */
  readonly calls: ReadonlyMap<string, readonly CounterCall[]>;
  readonly watches: readonly WatchRecord[];
  /** The counters in a LIST that began at `atMs`, after the writers had stopped. Absent: they could not be read. */
  readonly final?: { readonly atMs: number; readonly values: ReadonlyMap<string, number> };
  /** When the writers were told to stop. */
  readonly stoppedMs: number;
}

export interface TimelineEntry {
  readonly atMs: number;
  /** The process or host that it is about. */
  readonly subject: string;
  readonly text: string;
  readonly code?: EventCode | "container-crashed";
  readonly isFault: boolean;
  /** The start of one of the user's steps. */
  readonly isStep?: boolean;
}

export interface ExperimentRecord {
  readonly seed: number;
  readonly startedAt: string;
  readonly requests: readonly Series[];
  /** The probes that ran during the run. */
  readonly probes?: readonly Series[];
  /** The names of the probes that had to pass before and after it. */
  readonly probesBefore?: readonly string[];
  readonly probesAfter?: readonly string[];
  readonly clients?: readonly ClientRecord[];
  readonly faults?: readonly FaultRecord[];
  readonly steps?: readonly Span[];
  /** One sentence for each step or client that failed, and for an early abort. */
  readonly deviations?: readonly string[];
  /** The last log lines of pods and clients. */
  readonly logs?: readonly { readonly name: string; readonly text: string }[];
  /** Absent: the experiment has no writes. */
  readonly history?: History;
  readonly faultsInjected: number;
  /** One sentence for each planned fault that could not be injected. */
  readonly faultsMissed: readonly string[];
  /** Workloads that were healthy before the run, and so had to recover. */
  readonly workloadsChecked: number;
  /** Workloads that were unhealthy before the run. */
  readonly workloadsSkipped: readonly string[];
  /** Those of them that belong to the experiment. */
  readonly workloadsNeverReady?: readonly string[];
  /** The run was cut short, so its figures prove nothing. */
  readonly isInterrupted?: boolean;
  /** The interruption came after `endedMs`. */
  readonly wasRecovering?: true;
  /** How busy the host's CPUs were until `endedMs`, or during the recovery if they were busier then. */
  readonly hostBusyPercent?: number;
  /** Only under a heavy load: round trips to the lab's relay, which all requests pass before they enter its network. */
  readonly controls?: readonly RequestRecord[];
  /** Those of any other load, of which only the failures count. */
  readonly lightControls?: readonly RequestRecord[];
  /** In order. Absent if they were not measured, as in a simulation. */
  readonly stalls?: readonly Stall[];
  /** What the backend cannot check. */
  readonly limits?: readonly string[];
  readonly timeline: readonly TimelineEntry[];
  readonly endedMs: number;
  /** When the lab was healthy again, and stayed so; undefined: not within the time it was given. */
  readonly healedMs: number | undefined;
  readonly recoveryWaitMs?: number;
  /** What was unhealthy at the end. */
  readonly problems: readonly Problem[];
}

/** What a run has seen until `endedMs`. An ExperimentRecord is one, too. */
export interface Progress extends Pick<ExperimentRecord, "requests" | "probes" | "clients" | "steps" | "endedMs"> {
  readonly history?: Pick<History, "calls">;
  readonly faults?: readonly Span[];
}
