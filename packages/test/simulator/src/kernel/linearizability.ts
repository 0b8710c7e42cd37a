// Checks the simulations' register histories with @lenj/consistency.
import { groupBy } from "@lenj/base";
import { type Operation as Checked, checkRegister } from "@lenj/consistency";

/** What a client did to one key. Values of writes are unique in a run. */
export interface Operation {
  readonly id: number;
  readonly client: number;
  readonly key: string;
  readonly kind: "get" | "put" | "cas";
  /** Written by put and cas. */
  readonly value?: number | undefined;
  /** Compared by cas. */
  readonly expected?: number | undefined;
  readonly calledAt: number;
  /** Undefined when the outcome is unknown. */
  returnedAt?: number;
  /** The value that it found. */
  seen?: number | undefined;
  /** Whether it changed the value: false for a get, true for a put. */
  tookEffect?: boolean;
}

export type Verdict = "linearizable" | "violation" | "undecided";

/** Checks each key by itself, which is sound since operations touch one key (locality). */
export function checkLinearizability(history: readonly Operation[], stepLimit = 2_000_000): { verdict: Verdict; key: string } {
  let undecided: string | undefined;
  for (const [key, operations] of groupBy(history, (operation) => operation.key)) {
    const { anomalies, inconclusive } = checkRegister(toChecked(operations), { statesMax: stepLimit, isTimeUp: () => false });
    if (anomalies.length > 0 || operations.some(contradictsItself)) return { verdict: "violation", key };
    if (inconclusive !== undefined) undecided = key;
  }
  return undecided === undefined ? { verdict: "linearizable", key: "" } : { verdict: "undecided", key: undecided };
}

const contradictsItself = ({ kind, expected, returnedAt, seen, tookEffect }: Operation): boolean =>
  returnedAt !== undefined && tookEffect !== (kind === "put" || (kind === "cas" && seen === expected));

/** Times become positions. A call at the time of a return comes first, which allows more. */
function toChecked(operations: readonly Operation[]): Checked[] {
  const calls = operations.map((operation) => ({ operation, at: operation.calledAt, isCall: true }));
  const returns = operations.map((operation) => ({ operation, at: operation.returnedAt ?? Number.MAX_VALUE, isCall: false }));
  const events = [...calls, ...returns].sort((a, b) => a.at - b.at || Number(b.isCall) - Number(a.isCall));
  const completed = new Map(events.map(({ operation }, position) => [operation, position + 1]));
  return events.flatMap(({ operation, isCall }, position): Checked[] => {
    const { client, key, returnedAt } = operation;
    const place = { process: String(client), key, invoked: position + 1, completed: completed.get(operation) ?? 0 };
    return isCall ? [{ ...place, ...effectOf(operation), outcome: returnedAt === undefined ? "unknown" : "ok" }] : [];
  });
}

/** Every response tells what the register held, so a completed write is a compare-and-swap. */
function effectOf({ kind, value, expected, returnedAt, seen, tookEffect }: Operation): Pick<Checked, "f" | "value"> {
  if (returnedAt !== undefined)
    return tookEffect === true ? { f: "cas", value: [seen ?? null, value] } : { f: "read", value: seen ?? null };
  if (kind === "cas") return { f: "cas", value: [expected ?? null, value] };
  return kind === "put" ? { f: "write", value } : { f: "read", value: null };
}
