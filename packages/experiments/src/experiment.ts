// An experiment: load on a lab, faults at given times, and what must hold. As a file has it, with durations in milliseconds.
import type { Fault } from "@lenj/faults";

/** One entry of `faults` or `random.choose`. */
export interface FaultEntry {
  /** The key that names the fault in the file. */
  readonly key: string;
  /** "store-1", "node-2/kubelet", or by role: "store/leader", "store/follower", "node/random". */
  readonly target: string;
  /** Each has this `target`. Only the deprecated key `slow` means more than one. */
  readonly faults: readonly Fault[];
  /** Cleared after this long. Absent: at the end of the run, unless the fault ends by itself. */
  readonly forMs?: number;
}

export interface ScheduledFault extends FaultEntry {
  /** Since the load began. */
  readonly atMs: number;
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

/** Bounds; what is absent is reported and not judged. */
export interface Expectations {
  readonly failedRequestsMax?: number;
  readonly failedRequestsPercentMax?: number;
  readonly writeGapMsMax?: number;
  /** From the end of the run until the lab is well again. */
  readonly healedWithinMs: number;
}

export interface Experiment {
  readonly name: string;
  readonly description: string;
  readonly seed?: number;
  readonly durationMs: number;
  /** Files for `kubectl apply -f` before the load, deleted after the verdict; relative to the experiment's file. */
  readonly manifests: readonly string[];
  readonly requests: readonly RequestLoad[];
  readonly writes?: WriteLoad;
  readonly faults: readonly ScheduledFault[];
  readonly random?: RandomFaults;
  readonly expect: Expectations;
}
