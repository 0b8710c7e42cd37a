// An experiment: load on a lab, faults at given times, and what must hold. As a file has it, with durations in milliseconds.
import type { DiskQuality, LinkQuality, Pressure } from "@lenj/faults";

export const faultVerbs = ["kill", "pause", "restart", "powerOff", "cut", "slow", "disk", "press", "skew", "refuse"] as const;
export type FaultVerb = (typeof faultVerbs)[number];

export interface Fault {
  readonly verb: FaultVerb;
  /** "store-1", "node-2/kubelet", or by role: "store/leader", "store/follower", "node/random". */
  readonly target: string;
  /** Undone after this long; absent: at the end of the run, where the fault does not end by itself. */
  readonly forMs?: number;
  /** `cut`: the other side; absent: all other hosts. */
  readonly from?: string;
  /** `cut`: what `target` sends is lost, what it is sent arrives. */
  readonly oneWay?: boolean;
  /** `slow` only. */
  readonly link?: LinkQuality;
  /** `disk` only. */
  readonly disk?: DiskQuality;
  /** `press` only. */
  readonly pressure?: Pressure;
  /** `skew` only: how far the process's clock is ahead; less than 0: behind. */
  readonly skewMs?: number;
}

export interface ScheduledFault extends Fault {
  /** Since the load began. */
  readonly atMs: number;
}

/** Faults chosen by the seed, one after the other. */
export interface RandomFaults {
  readonly everyMs: number;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly choices: readonly Fault[];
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
