// What was seen during an experiment. Times are milliseconds since the load began.
//
// R1. Texts are only for the report. A verdict depends on the codes, flags and numbers beside them.

import type { Isolation, Model } from "@lenj/consistency";
import type { Fault, PowerCut } from "@lenj/faults";
import type { EventCode } from "@lenj/lab";
import type { Allowance } from "./experiment.js";
import type { FieldPath } from "./file/file-problems.js";
import type { Problem } from "./problems.js";
import type { Reason } from "./reasons.js";

/** One request to a Service, result of a probe, or operation of a client. */
export interface RequestRecord {
  readonly atMs: number;
  readonly tookMs: number;
  /** Absent: it succeeded. */
  readonly error?: string;
  readonly isTimeout?: boolean;
  /** Lenj could not make it or see its result, so its outcome is unknown. */
  readonly isUnobserved?: boolean;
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
  /** Only of the model list-append. */
  readonly isolation?: Isolation;
  /** Its output goes through `kubectl exec`. */
  readonly isInPod?: boolean;
  /** Where its store may be. Absent: anywhere. */
  readonly namespaces?: readonly string[];
  /** What the user's own checker said. Without `isValid`, it could not decide. */
  readonly checked?: { readonly isValid?: boolean; readonly text: string };
  /** Of a store whose members pass writes on to a leader: each time that another one has said that it leads. */
  readonly leaders?: readonly { readonly member: string; readonly atMs: number }[];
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

/** A time in which the host or Lenj itself may have delayed a call, or made it fail. */
export interface BlindSpan extends Pick<Span, "fromMs" | "untilMs"> {
  readonly cause: "stall" | "relay" | "saturation" | "overrun" | "exec";
}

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
  /** Absent if it is unknown. */
  readonly observed?: readonly ObservedFault[];
  /** Why it did not last as planned. */
  readonly earlyEnd?: string;
  /** How long after its request it was in effect, if that is notable. It may have begun at any time between. */
  readonly onsetMs?: number;
  /** How much longer than its duration it lasted, if that is notable. */
  readonly overrunMs?: number;
  /** The pods that came to match `from` while it lasted, beside the peers that it had. */
  readonly latePeers?: string;
  /** Why the load cannot have passed through it. */
  readonly bypass?: string;
  /** Why a fault without a count of hits had no effect. */
  readonly miss?: string;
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
  /** A change of an object or a Kubernetes Event, as a watch delivered it. Absent: the lab or the run itself reported it. */
  readonly source?: "change" | "event";
}

/** The output of a container, across its restarts. */
export interface ContainerLog {
  /** "pod/db-0/postgres" */
  readonly name: string;
  readonly timesMs: readonly number[];
  readonly lines: readonly string[];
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
  /** What the run could not do as the file says. */
  readonly doubts?: readonly Reason[];
  readonly containerLogs?: readonly ContainerLog[];
  /** The end of each client's standard error. */
  readonly logs?: readonly { readonly name: string; readonly text: string }[];
  /** What `timeline` and `containerLogs` have left out to stay within their size. */
  readonly omissions?: readonly string[];
  /** Absent: the experiment has no writes. */
  readonly history?: History;
  readonly faultsInjected: number;
  /** Workloads that were healthy before the run, and so had to recover. */
  readonly workloadsChecked: number;
  /** Workloads that were unhealthy before the run. */
  readonly workloadsSkipped: readonly string[];
  /** The run was cut short, so its figures prove nothing. */
  readonly isInterrupted?: boolean;
  /** The interruption came after `endedMs`. */
  readonly wasRecovering?: true;
  /** Absent if it was not measured, as in a simulation. */
  readonly blind?: readonly BlindSpan[];
  /** Entries of "not checked". */
  readonly limits?: readonly string[];
  readonly timeline: readonly TimelineEntry[];
  /** When the duration, the faults and the steps were over. */
  readonly endedMs: number;
  /** When the load was told to stop. */
  readonly stoppedMs?: number;
  /** When the lab was healthy again, and stayed so; undefined: not within the time it was given. */
  readonly healedMs: number | undefined;
  /** When it was seen to be unhealthy for certain, after the end. Absent: until `healedMs`, or the end of the wait. */
  readonly unhealthyMs?: readonly number[];
  /** How long the run has waited for recovery. */
  readonly recoveryWaitMs?: number;
  /** What was unhealthy at the end. */
  readonly problems: readonly Problem[];
}

/** What a run has seen until `endedMs`. An ExperimentRecord is one, too. */
export interface Progress extends Pick<ExperimentRecord, "requests" | "probes" | "clients" | "steps" | "endedMs" | "stoppedMs"> {
  readonly history?: Pick<History, "calls">;
  readonly faults?: readonly Span[];
}
