// What runs a lab: namespaces, Compose or one process. A backend only injects and clears. LabService (api/lab-service.ts) adds
// validation, IDs, durations, sessions and events, and refuses whatever the backend does not declare. testing/contract.ts tests every backend.
import { type Clock, messageOf } from "@lenj/base";
import type { Fault, FaultCaveats, FaultType, PowerCut } from "@lenj/faults";
import type { BackendName, LabStatus } from "../api/control.js";
import type { LabOperations, ObjectReference } from "../api/lab-client.js";

export interface LabBackend {
  readonly name: BackendName;
  /** A backend supports exactly the faults that have a handler here. */
  readonly faults: FaultHandlers;
  /** The same for targets of the form "pod/NAMESPACE/NAME" and "serviceaccount/NAMESPACE/NAME". */
  readonly podFaults?: ObjectFaultHandlers | undefined;
  readonly serviceAccountFaults?: ObjectFaultHandlers | undefined;
  /** A backend supports exactly the operations that are present here. */
  readonly operations: Partial<LabOperations>;
  status(): Promise<BackendStatus>;
  /** Deletes or patches an API object if it still has that UID. Succeeds if the object is gone. */
  deleteObject(object: ObjectReference): Promise<void>;
  /** Gives volatile volumes to the pods that start in a namespace, or in all for "", until the result is called. */
  requestVolatileVolumes?: ((namespace: string) => (() => void) | Promise<() => void>) | undefined;
  /** Runs before these objects are deleted. Returns a sentence for each finalizer that had to be removed. */
  finalizeObjects?(objects: readonly ObjectReference[], clock: Clock): Promise<string[]>;
}

/** The rest of the status is derived from the active faults. */
export type BackendStatus = Omit<
  LabStatus,
  "backend" | "faults" | "endedFaults" | "hardships" | "failedUndos" | "isReady" | "problems" | "problemDetails"
>;

export type FaultHandlers = { readonly [T in FaultType]?: FaultHandler<T> };

export interface FaultHandler<T extends FaultType> {
  /** The names that the fault accepts now, as its target and for its parameters that name a host. */
  targets(): readonly string[] | Promise<readonly string[]>;
  /** Throws if this lab cannot inject this particular fault. Called first, so it may explain a target that is not among `targets`. */
  check?(fault: Fault<T>): void | Promise<void>;
  /**
   * Resolves when the fault is in effect. Faults on pods are independent, and identified by their object. Any other fault is the sum of
   * the active ones with its setting (see `combineFaults`), and replaces their former sum. Throws PartialChangeError if it fails and
   * leaves something behind.
   */
  inject(fault: Fault<T>): Promise<void>;
  /** Ends a lasting fault. It is retried until it succeeds, so it must be idempotent and accept a target that has been removed. */
  clear(fault: Fault<T>): Promise<void>;
  /** False once something else has ended the fault, such as `resume` or a restart of its target. Default: true until it is cleared. */
  isActive?(fault: Fault<T>): boolean | Promise<boolean>;
  /** What has ended it, once `isActive` is false: "its pod is gone". */
  explainEnd?(fault: Fault<T>): string | undefined;
  /** As of the last `countHits`, or later. Also read after `clear`. */
  caveatsOf?(fault: Fault<T>): FaultCaveats | undefined;
  /** After `inject`: how long ago the signal of a kill was sent. Default: at the start of `inject`. */
  signalledAgoMs?(fault: Fault<T>): number | undefined;
  /** Whether a fault on one of these targets also affects the other. */
  isSameProcess?(one: string, other: string): boolean;
  /** What a power-off did to the node's volumes. Called once, after the fault has taken effect. */
  takeCut?(fault: Fault<T>): PowerCut | undefined;
  /** Counters of what the fault has affected. Also read before `inject` and after `clear`. Absent if the backend cannot count. */
  countHits?: ((fault: Fault<T>) => HitCounters | Promise<HitCounters>) | undefined;
}

/** By any name. A counter may be absent for a while, and may start again at 0. */
export type HitCounters = Readonly<Record<string, number>>;

/** A dry run calls only `check`, which must accept an object that does not exist yet. `inject` then rejects with NOT_FOUND. */
export type ObjectFaultHandler<T extends FaultType> = Omit<FaultHandler<T>, "targets">;
export type ObjectFaultHandlers = { readonly [T in FaultType]?: ObjectFaultHandler<T> };

/** An injection failed halfway. The lab clears the fault to remove what it left behind. */
export class PartialChangeError extends Error {
  override readonly name = "PartialChangeError";

  constructor(cause: unknown) {
    super(messageOf(cause), { cause });
  }
}
