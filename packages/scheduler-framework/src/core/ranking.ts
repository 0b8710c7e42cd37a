// Places runs of identical pods: the nodes are ranked once, and after each placement only the node that changed is scored again.
//
// RK1. It applies only if each node's score depends on that node alone. Otherwise the caller runs a full scheduling cycle.
// RK2. It finds the same best nodes as scoring every node would.
// Complexity: the second identical pod evaluates all nodes, and each further one only those that changed.
import type { Random } from "@lenj/base";
import { type Filters, prepareFilters, rejectionBy } from "./filtering.js";
import { type Plugin, SameScore } from "./framework.js";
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
  readonly #scores = new Map<string, number>();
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

  #rankAll(known: Known, { nodes, nodeStats }: NodeSnapshot): void {
    this.#rankedKey = known.key;
    this.#nodeStats = nodeStats;
    this.#scores.clear();
    this.#byScore.clear();
    for (const node of nodes) this.#rank(known, node.name, node);
  }

  #rank({ filters, scorers }: Known, name: string, node: NodeInfo | undefined): void {
    const before = this.#scores.get(name);
    const fits = node !== undefined && rejectionBy(filters, node) === undefined;
    const now = fits ? scorers.reduce((sum, { plugin, state }) => sum + scoreOf(plugin, filters.pod, node, state), 0) : undefined;
    if (before === now) return;
    if (before !== undefined) {
      const equals = this.#byScore.get(before);
      equals?.delete(name);
      if (equals?.size === 0) this.#byScore.delete(before);
    }
    if (now === undefined) this.#scores.delete(name);
    else {
      this.#scores.set(name, now);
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
