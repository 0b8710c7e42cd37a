// Linearizability at the Kubernetes API, judged only by what clients sent and received.
//
// The model is one object with a counter. Every write raises the counter by one, so a state stands for exactly one resource version.
import type { Verdict } from "../../kernel/linearizability.js";

export interface ObjectState {
  /** The ID of the create that this object came from. */
  readonly creator: number;
  readonly count: number;
}

export interface APIOperation {
  readonly id: number;
  readonly client: string;
  readonly verb: "get" | "create" | "update" | "patch" | "delete";
  /** Of an update: the state whose resource version it carries. */
  readonly basedOn?: ObjectState | undefined;
  readonly calledAt: number;
  /** Undefined when the outcome is unknown. */
  returnedAt?: number;
  outcome?: "OK" | "NotFound" | "AlreadyExists" | "Conflict";
  /** The object in the response. */
  returned?: ObjectState | undefined;
}

const statesMax = 500_000;

/** States are compared as text. */
const textOf = (state: ObjectState | undefined): string => (state === undefined ? "" : `${state.creator}/${state.count}`);

/** `history`: all operations on one object, which did not exist before them. */
export function checkAPIHistory(history: readonly APIOperation[]): Verdict {
  const seen = new Set<string>();
  /** Whether the operations that are `left` can follow `state`. One with an unknown outcome may never take effect. */
  const canFollow = (state: ObjectState | undefined, left: readonly APIOperation[], done: bigint): boolean => {
    const deadline = Math.min(...left.map(({ returnedAt = Number.POSITIVE_INFINITY }) => returnedAt));
    if (deadline === Number.POSITIVE_INFINITY) return true;
    const visit = `${done.toString(32)} ${textOf(state)}`;
    if (seen.has(visit) || seen.add(visit).size > statesMax) return false;
    return left.some((operation, index) => {
      if (operation.calledAt > deadline) return false;
      const next = apply(state, operation);
      return (
        explains(next, operation) && canFollow(next.state, left.toSpliced(index, 1), done | (1n << BigInt(history.indexOf(operation))))
      );
    });
  };
  const byCall = history.toSorted((a, b) => a.calledAt - b.calledAt);
  return canFollow(undefined, byCall, 0n) ? "linearizable" : seen.size > statesMax ? "undecided" : "violation";
}

function explains({ outcome, state }: ReturnType<typeof apply>, operation: APIOperation): boolean {
  const hasRightObject = outcome !== "OK" || textOf(operation.returned) === textOf(state);
  // An update of a deleted object is a conflict too, if the server checks its UID first.
  const hasRightOutcome =
    operation.outcome === outcome || (operation.verb === "update" && outcome === "NotFound" && operation.outcome === "Conflict");
  return operation.returnedAt === undefined || (hasRightOutcome && hasRightObject);
}

function apply(
  state: ObjectState | undefined,
  { id, verb, basedOn }: APIOperation,
): { outcome: APIOperation["outcome"]; state: ObjectState | undefined } {
  if (verb === "create")
    return state === undefined ? { outcome: "OK", state: { creator: id, count: 1 } } : { outcome: "AlreadyExists", state };
  if (state === undefined) return { outcome: "NotFound", state };
  if (verb === "get") return { outcome: "OK", state };
  if (verb === "delete") return { outcome: "OK", state: undefined };
  if (verb === "update" && textOf(basedOn) !== textOf(state)) return { outcome: "Conflict", state };
  return { outcome: "OK", state: { ...state, count: state.count + 1 } };
}

export function describeOperation({ client, verb, basedOn, calledAt, returnedAt, outcome, returned }: APIOperation): string {
  const result = `${outcome ?? "unknown"} ${textOf(returned)}`.trim();
  return `[${calledAt}, ${returnedAt ?? "never"}] ${client} ${`${verb} ${textOf(basedOn)}`.trim()}: ${result}`;
}
