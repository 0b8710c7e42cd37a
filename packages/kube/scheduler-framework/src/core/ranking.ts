// Places runs of identical pods: the nodes are ranked once, and after each placement only the node that changed is scored again.
//
// RK1. It applies only if each node's score depends on that node alone. Otherwise the caller runs a full scheduling cycle.
// RK2. It finds the same best nodes as scoring every node would.
// Complexity: the second identical pod evaluates all nodes, and each further one only those that changed.
import type { Random } from "@lenj/base";
import { type CycleReport, reportedNodesMax, reportRejections, type ScoredNode } from "./cycle-report.js";
import { type Filters, prepareFilters, rejectionBy } from "./filtering.js";
import { type Plugin, type Rejection, SameScore } from "./framework.js";
import type { NodeInfo, NodeSnapshot, PlacedPod } from "./node-snapshot.js";
import { signatureOf } from "./pod-signature.js";

interface Scorer {
  readonly plugin: Plugin;
  readonly state: unknown;
}

interface Known {
  readonly key: string;
  readonly filters: Filters;
  readonly scorers: readonly Scorer[];
}

export class Ranking {
  /** Of the pod before. */
  #lastKey = "";
  #rankedKey = "";
  #nodeStats: unknown;
  /** How far the changes of the nodes were followed. */
  #seen = 0;
  #scorers: readonly string[] = [];
  readonly #scores = new Map<string, ScoredNode>();
  readonly #rejections = new Map<string, Rejection>();
  readonly #byScore = new Map<number, Set<string>>();

  /** The best node. Undefined if the ranking does not apply or no node is feasible. */
  choose(pod: PlacedPod, snapshot: NodeSnapshot, plugins: readonly Plugin[], random: Random): NodeInfo | undefined {
    const { changes } = snapshot;
    const key = signatureOf(pod);
    const isRepeated = key === this.#lastKey;
    this.#lastKey = key;
    // For a single pod, sampling the nodes is faster.
    if (!isRepeated || changes === undefined || (snapshot.nominated?.size ?? 0) > 0) return undefined;
    const known = prepare(key, pod, snapshot, plugins);
    if (known === undefined) return undefined;
    const missed = key === this.#rankedKey && snapshot.nodeStats === this.#nodeStats ? changes.since(this.#seen) : undefined;
    if (missed === undefined) this.#rankAll(known, snapshot);
    else for (const name of new Set(missed)) this.#rank(known, name, changes.node(name));
    this.#seen = changes.count;
    return this.#pick(random, (name) => changes.node(name));
  }

  /** What the last `choose` was based on. */
  report(chosen: string): CycleReport {
    const names = new Set([chosen]);
    for (const total of Float64Array.from(this.#byScore.keys()).sort().reverse().subarray(0, reportedNodesMax))
      for (const name of this.#byScore.get(total) ?? []) {
        if (names.size === reportedNodesMax) break;
        names.add(name);
      }
    const feasible = [...names].map((name) => this.#scores.get(name) as ScoredNode);
    return { scorers: this.#scorers, feasible, feasibleCount: this.#scores.size, ...reportRejections(this.#rejections) };
  }

  #rankAll(known: Known, { nodes, nodeStats }: NodeSnapshot): void {
    this.#rankedKey = known.key;
    this.#nodeStats = nodeStats;
    this.#scorers = known.scorers.map(({ plugin }) => plugin.name);
    this.#rejections.clear();
    this.#scores.clear();
    this.#byScore.clear();
    for (const node of nodes) this.#rank(known, node.name, node);
  }

  #rank({ filters, scorers }: Known, name: string, node: NodeInfo | undefined): void {
    const before = totalOf(this.#scores.get(name));
    const rejection = node && rejectionBy(filters, node);
    if (rejection === undefined) this.#rejections.delete(name);
    else this.#rejections.set(name, rejection);
    if (node === undefined || rejection !== undefined) this.#scores.delete(name);
    else this.#scores.set(name, { node: name, scores: scorers.map(({ plugin, state }) => scoreOf(plugin, filters.pod, node, state)) });
    const now = totalOf(this.#scores.get(name));
    if (before === now) return;
    if (before !== undefined) {
      const equals = this.#byScore.get(before);
      equals?.delete(name);
      if (equals?.size === 0) this.#byScore.delete(before);
    }
    if (now !== undefined) {
      const equals = this.#byScore.get(now);
      if (equals === undefined) this.#byScore.set(now, new Set([name]));
      else equals.add(name);
    }
  }

  #pick(random: Random, nodeOf: (name: string) => NodeInfo | undefined): NodeInfo | undefined {
    let best = Number.NEGATIVE_INFINITY;
    for (const score of this.#byScore.keys()) if (score > best) best = score;
    const equals = this.#byScore.get(best);
    if (equals === undefined) return undefined;
    // Any of the first few will do: going through all for one of them would cost more than it is worth.
    let skip = random.below(Math.min(equals.size, tiesConsideredMax));
    for (const name of equals) if (skip-- === 0) return nodeOf(name);
    return undefined;
  }
}

const tiesConsideredMax = 16;

const totalOf = (node: ScoredNode | undefined): number | undefined => node?.scores.reduce((sum, score) => sum + score, 0);

const scoreOf = (plugin: Plugin, pod: PlacedPod, node: NodeInfo, state: unknown): number =>
  plugin.weight * (state instanceof SameScore ? state.score : (plugin.score?.(pod, node, state) ?? 0));

/** RK1: undefined if a result depends on other nodes or pods. */
function prepare(key: string, pod: PlacedPod, snapshot: NodeSnapshot, plugins: readonly Plugin[]): Known | undefined {
  const filters = prepareFilters(pod, snapshot, plugins);
  if (filters.refusal !== undefined || filters.names !== undefined) return undefined;
  if (!filters.filters.every(({ plugin }) => plugin.isLocal === true)) return undefined;
  const scorers: Scorer[] = [];
  for (const plugin of plugins) {
    if (plugin.score === undefined) continue;
    const state = plugin.preScore?.(pod, snapshot.nodes, snapshot);
    if (state === "skip") continue;
    if (!(state instanceof SameScore) && (plugin.isLocal !== true || plugin.normalize !== undefined)) return undefined;
    scorers.push({ plugin, state });
  }
  return { key, filters, scorers };
}
