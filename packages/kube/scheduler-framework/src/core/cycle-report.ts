// What one scheduling cycle computed, cut down to a size that does not depend on the number of nodes. Pure.
import type { Filtered } from "./filtering.js";
import type { Rejection } from "./framework.js";

/** A report lists this many feasible nodes, and as many rejected ones. */
export const reportedNodesMax = 10;

export interface ScoredNode {
  readonly node: string;
  /** Normalized and weighted, in the order of `CycleReport.scorers`. */
  readonly scores: readonly number[];
}

export interface CycleReport {
  /** The score plugins that ran. None runs unless several nodes are feasible. */
  readonly scorers: readonly string[];
  /** The chosen node, then the best of the others. */
  readonly feasible: readonly ScoredNode[];
  readonly feasibleCount: number;
  /** Each with the first filter plugin that rejected it. */
  readonly rejected: readonly { readonly node: string; readonly plugin: string; readonly reasons: readonly string[] }[];
  readonly rejectedCount: number;
}

/** The normalized scores that one plugin gave to the feasible nodes, or the score that it gave to all of them. */
export interface PluginScores {
  readonly name: string;
  readonly weight: number;
  readonly scores: readonly number[] | number;
}

export const weightedScore = ({ weight, scores }: PluginScores, offset: number): number =>
  weight * (typeof scores === "number" ? scores : (scores[offset] ?? 0));

export function reportCycle({ feasible, rejections }: Filtered, columns: readonly PluginScores[], chosen: string | undefined): CycleReport {
  const best: { readonly node: string; readonly offset: number; readonly rank: number }[] = [];
  feasible.forEach(({ name: node }, offset) => {
    let rank = node === chosen ? Number.POSITIVE_INFINITY : 0;
    for (const column of columns) rank += weightedScore(column, offset);
    if (rank <= (best[reportedNodesMax - 1]?.rank ?? Number.NEGATIVE_INFINITY)) return;
    best.splice(best.findLastIndex((other) => other.rank >= rank) + 1, 0, { node, offset, rank });
    if (best.length > reportedNodesMax) best.pop();
  });
  return {
    scorers: columns.map(({ name }) => name),
    feasible: best.map(({ node, offset }) => ({ node, scores: columns.map((column) => weightedScore(column, offset)) })),
    feasibleCount: feasible.length,
    ...reportRejections(rejections),
  };
}

export function reportRejections(rejections: ReadonlyMap<string, Rejection>): Pick<CycleReport, "rejected" | "rejectedCount"> {
  const rejected: CycleReport["rejected"][number][] = [];
  for (const [node, { plugin, reasons }] of rejections) if (rejected.push({ node, plugin, reasons }) === reportedNodesMax) break;
  return { rejected, rejectedCount: rejections.size };
}
