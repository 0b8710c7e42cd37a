// One scheduling decision: filter the nodes, score what is left, choose. Pure but for the injected random number.
import type { Random } from "@lenj/base";
import type { PluginScores } from "./cycle-report.js";
import { filterNodes } from "./filtering.js";
import { normalizeScores, type Plugin, type Rejection, SameScore } from "./framework.js";
import type { NodeInfo, NodeSnapshot, PlacedPod } from "./node-snapshot.js";

export type Decision =
  | { readonly outcome: "placed"; readonly node: string; readonly evaluated: number; readonly feasible: number }
  | { readonly outcome: "rejected"; readonly rejections: ReadonlyMap<string, Rejection> };

export interface CycleOptions {
  readonly random: Random;
  /** Where filtering starts, so that on large clusters all nodes get their turn. */
  readonly startOffset: number;
}

export function schedulePod(pod: PlacedPod, snapshot: NodeSnapshot, plugins: readonly Plugin[], options: CycleOptions): Decision {
  const { feasible, rejections, evaluated } = filterNodes(pod, snapshot, plugins, options.startOffset);
  const node = chooseNode(pod, feasible, snapshot, plugins, options.random);
  if (node === undefined) return { outcome: "rejected", rejections };
  return { outcome: "placed", node: node.name, evaluated, feasible: feasible.length };
}

/**
 * The best of the nodes that take the pod, by chance among equals; undefined where there are none. `extra` is added to the scores.
 * `columns` receives the scores of each plugin.
 */
export function chooseNode(
  pod: PlacedPod,
  feasible: readonly NodeInfo[],
  snapshot: NodeSnapshot,
  plugins: readonly Plugin[],
  random: Random,
  extra?: ReadonlyMap<string, number>,
  columns?: PluginScores[],
): NodeInfo | undefined {
  if (feasible.length <= 1) return feasible[0];
  const totals = scoreNodes(pod, feasible, snapshot, plugins, columns);
  if (extra !== undefined) columns?.push({ name: "Extenders", weight: 1, scores: feasible.map(({ name }) => extra.get(name) ?? 0) });
  let best = Number.NEGATIVE_INFINITY;
  let equals: NodeInfo[] = [];
  for (const [offset, node] of feasible.entries()) {
    const total = (totals[offset] ?? 0) + (extra?.get(node.name) ?? 0);
    if (total > best) [best, equals] = [total, []];
    if (total === best) equals.push(node);
  }
  return equals[random.below(equals.length)];
}

/** Weighted sums of all plugins' normalized scores, in the order of the nodes. */
export function scoreNodes(
  pod: PlacedPod,
  nodes: readonly NodeInfo[],
  snapshot: NodeSnapshot,
  plugins: readonly Plugin[],
  columns?: PluginScores[],
): number[] {
  const totals = nodes.map(() => 0);
  for (const plugin of plugins) {
    if (plugin.score === undefined) continue;
    const state = plugin.preScore?.(pod, nodes, snapshot);
    if (state === "skip") continue;
    if (state instanceof SameScore) {
      columns?.push({ name: plugin.name, weight: plugin.weight, scores: state.score });
      for (const offset of totals.keys()) totals[offset] = (totals[offset] ?? 0) + state.score * plugin.weight;
      continue;
    }
    const scores = normalizeScores(
      nodes.map((node) => plugin.score?.(pod, node, state) ?? 0),
      plugin.normalize ?? "none",
    );
    columns?.push({ name: plugin.name, weight: plugin.weight, scores });
    for (const [offset, score] of scores.entries()) totals[offset] = (totals[offset] ?? 0) + score * plugin.weight;
  }
  return totals;
}
