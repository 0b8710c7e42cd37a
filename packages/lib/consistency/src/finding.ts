// What the check of one key finds.
import { isRead, type Operation } from "./history.js";

export type CycleKind = "G0" | "G1c" | "G-single" | "G-nonadjacent" | "G2-item" | "real-time cycle";
type TransactionKind = CycleKind | "G1a" | "G1b" | "internal" | "incompatible order" | "lost update";
export type AnomalyKind =
  "lost write" | "stale read" | "unexpected value" | "not linearizable" | "members diverged" | "repeated dequeue" | TransactionKind;

export interface Anomaly {
  readonly kind: AnomalyKind;
  readonly text: string;
  /** The write that was lost, or the operation that returned an impossible result. */
  readonly operation: Operation;
  /** The operations that contradict it. */
  readonly witnesses: readonly Operation[];
  /** Each transaction must precede the next, and the last the first. `text` says why. */
  readonly cycle?: readonly { readonly operation: Operation; readonly type: string; readonly text: string }[];
}

export interface Findings {
  readonly anomalies: readonly Anomaly[];
  /** Why the absence of anomalies proves nothing. */
  readonly inconclusive?: string;
}

export const isCompletedRead = (operation: Operation): boolean => isRead(operation) && operation.outcome === "ok";

/** Only a read that begins after a write was acknowledged can show that the write is lost. */
export function checkFinalRead(operations: readonly Operation[]): Pick<Findings, "inconclusive"> {
  const readAt = operations.findLast(isCompletedRead)?.invoked ?? 0;
  const unread = operations.filter(({ f, outcome, completed }) => f === "add" && outcome === "ok" && completed > readAt).length;
  if (unread === 0) return {};
  const tried = operations.findLast(({ f, invoked }) => f === "read" && invoked > readAt);
  const result = tried?.error === undefined ? "has no result" : `failed with ${JSON.stringify(tried.error)}`;
  const reason = tried ? `the last read ${result}` : "end the history with a read";
  return { inconclusive: `no read follows ${unread} of the acknowledged writes; ${reason}` };
}
