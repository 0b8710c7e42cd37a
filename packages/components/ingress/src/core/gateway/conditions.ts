// Conditions of an object, which keep the time of their last change. Pure.
import type { Problem } from "../objects.js";
import type { Condition } from "./types.js";

/** Where everything is as it should be, the reason alone says it. */
export interface Finding {
  readonly type: string;
  readonly reason: string;
  /** Undefined: nothing is wrong. */
  readonly problem?: string | undefined;
  /** Whether a problem makes the condition true, as with "Conflicted". */
  readonly isNegative?: boolean;
}

/** For a condition whose reason is its own type when nothing is wrong. */
export const findingOf = (type: string, problem: Problem | undefined): Finding => ({
  type,
  reason: problem?.reason ?? type,
  problem: problem?.message,
});

export interface ConditionScope {
  readonly generation: number;
  readonly nowMs: number;
}

export function conditionsOf(
  findings: readonly Finding[],
  before: readonly Condition[] = [],
  { generation, nowMs }: ConditionScope,
): Condition[] {
  return findings.map(({ type, reason, problem, isNegative = false }) => {
    const status = (problem === undefined) === isNegative ? "False" : "True";
    const last = before.find((condition) => condition.type === type);
    const lastTransitionTime = last?.status === status ? last.lastTransitionTime : `${new Date(nowMs).toISOString().slice(0, 19)}Z`;
    return { type, status, reason, message: problem ?? "", lastTransitionTime, observedGeneration: generation };
  });
}
