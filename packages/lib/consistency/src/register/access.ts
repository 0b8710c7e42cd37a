// A register's operations in one form, with small integers for values.
import { identityOf, type Operation } from "../history.js";

/** The value of a register that was never written: null. */
export const empty = 0;
export const none = -1;

export interface Access {
  readonly operation: Operation;
  /** The value that the register must hold. `none` for a write. */
  readonly needs: number;
  /** The value that it holds afterwards. `none` for a read, and for a compare-and-swap that changes nothing. */
  readonly writes: number;
  readonly start: number;
  /** Infinite if the outcome is unknown. */
  readonly end: number;
}

export const isAcknowledged = ({ end }: Access): boolean => Number.isFinite(end);

/** Leaves out what cannot matter: failed operations, and those with an unknown outcome whose value nothing depends on. */
export function toAccesses(operations: readonly Operation[]): Access[] {
  const ids = new Map([[identityOf(null), empty]]);
  const idOf = (value: unknown): number => {
    const identity = identityOf(value);
    if (!ids.has(identity)) ids.set(identity, ids.size);
    return ids.get(identity) ?? none;
  };
  const all = operations.flatMap((operation): Access[] => {
    const { f, value, outcome, invoked, completed } = operation;
    if (outcome === "fail" || (outcome === "unknown" && f === "read")) return [];
    const [needs = none, writes = none] = f === "cas" ? (value as unknown[]).map(idOf) : f === "read" ? [idOf(value)] : [none, idOf(value)];
    const end = outcome === "ok" ? completed : Number.POSITIVE_INFINITY;
    return [{ operation, needs, writes: writes === needs ? none : writes, start: invoked, end }];
  });
  const needed = new Set(all.map(({ needs }) => needs));
  return all.filter((access) => isAcknowledged(access) || (access.writes !== none && needed.has(access.writes)));
}
