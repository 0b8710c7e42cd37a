// A plan: one fault at one moment.
import type { FaultKind, PlanSummary } from "../result.js";
import { canonicalName, type Names } from "./names.js";
import { formatRequest, type Write } from "./trace.js";

export interface Plan extends PlanSummary {
  /** From `writeID`: the write that the fault hits, or the moment of a stale cache. */
  readonly write?: string | undefined;
  /** From `writeID` too: the `Read` that fails. */
  readonly read?: string | undefined;
  /** The watch lags from the start of the step, so also for the user's changes. Default: from the operator's first write. */
  readonly isEarly?: boolean;
  /** The former leader exits after its stalled write, so it cannot repair what that did. Default: it continues for a moment. */
  readonly exitsAtOnce?: boolean;
  /** From `requestKind`: the requests that the fault reaches. */
  readonly targets: readonly string[];
  /** Default: all resources. */
  readonly resource?: string | undefined;
  /** The stage at whose end the fault ends, or the operator restarts onto a stale cache. */
  readonly lastStep: number;
  /** Another plan of its kind continues from the same state, so once it has recovered, the run may go on to another plan or end. */
  readonly endsEarly?: boolean;
  /** Why it is left out. */
  readonly obstacle?: string | undefined;
}

export interface Candidate extends Plan {
  /** Plans with the same value leave the operator in the same situation. */
  readonly equivalence: string;
  /** Higher is more promising. */
  readonly score: number;
}

export const faultScores: Readonly<Record<Exclude<FaultKind, "none">, number>> = {
  "crash-after": 8,
  "missed-states": 8,
  "stale-restart": 6,
  "lost-response": 6,
  "server-error": 5,
  conflict: 5,
  "lagging-watch": 5,
  "crash-before": 4,
  "expired-watch": 4,
  "two-leaders": 3,
  throttle: 2,
};

export const noFault: PlanSummary = { id: "none", kind: "none", step: 0, description: "No fault is injected" };

type Target = Pick<Write, "step" | "verb" | "resource" | "subresource" | "name">;

/** Identifies a write across runs. A create is identified without its name, which the server may choose. */
export function writeID(write: Target, earlier: readonly Target[], names: Names): string {
  const keyOf = ({ step, verb, resource, subresource, name }: Target): string => {
    const shown = verb === "create" && subresource === "" ? "" : canonicalName(name, names).replace(/[^\w.-]/g, "_");
    return `${step + 1}:${verb}:${[resource, shown, subresource].filter(Boolean).join("/")}`;
  };
  const key = keyOf(write);
  return `${key}:${earlier.filter((other) => keyOf(other) === key).length + 1}`;
}

export const requestKind = ({ verb, resource, subresource }: Pick<Write, "verb" | "resource" | "subresource">): string =>
  formatRequest({ verb, resource, subresource, name: "" });

type Draft = Omit<Plan, "id" | "kind"> & { readonly equivalence?: string | undefined; readonly weight: number };

export function candidate(kind: keyof typeof faultScores, place: string, { weight, equivalence, ...plan }: Draft): Candidate {
  const id = `${kind}:${place}`;
  return { ...plan, id, kind, equivalence: equivalence ?? id, score: faultScores[kind] * weight };
}

export const describeWrite = (write: Target, names: Names): string =>
  `request to ${formatRequest({ ...write, name: canonicalName(write.name, names) })}`;
