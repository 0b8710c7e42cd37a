// The filters and scores for a pod, in one form whether they were recorded or recomputed. Pure.
import type { CycleReport, NodeVerdict } from "@lenj/scheduler-framework";

/** A recomputed placement has no `filters` and `weights`, and lists a node once for each plugin that rejects it. */
export interface Placement extends CycleReport {
  readonly filters?: readonly string[];
  readonly weights?: readonly number[];
}

/** Of the feasible nodes, and of the rejected ones. */
const nodesMax = 50;

export function placementOf(verdicts: readonly NodeVerdict[]): Placement {
  const feasible = verdicts.filter(({ rejections }) => rejections.length === 0).sort((a, b) => b.total - a.total);
  const rejected = verdicts.filter(({ rejections }) => rejections.length > 0);
  return {
    scorers: [...(feasible[0]?.scores.keys() ?? [])],
    feasible: feasible.slice(0, nodesMax).map(({ node, scores }) => ({ node, scores: [...scores.values()] })),
    feasibleCount: feasible.length,
    rejected: rejected
      .slice(0, nodesMax)
      .flatMap(({ node, rejections }) => rejections.map(({ plugin, reasons }) => ({ node, plugin, reasons }))),
    rejectedCount: rejected.length,
  };
}

export const totalOf = (scores: readonly number[]): number => scores.reduce((sum, score) => sum + score, 0);

export function describeChoice({ feasible: [chosen, next], rejectedCount }: Placement): string {
  if (chosen === undefined) return rejectedCount === 0 ? "The cluster had no nodes." : "No node passed the filters.";
  if (next === undefined) return `Only ${chosen.node} passed the filters.`;
  const lead = totalOf(chosen.scores) - totalOf(next.scores);
  return lead === 0
    ? `${chosen.node} was chosen at random among the nodes with the highest score.`
    : `${chosen.node} had the highest score, ${lead} ahead of ${next.node}.`;
}
