// Which nodes take a pod. Pure.

import { cached, type FilterCache } from "./filter-cache.js";
import { type Plugin, PodRefusal, type Rejection } from "./framework.js";
import { type NodeInfo, type NodeSnapshot, type PlacedPod, withPod } from "./node-snapshot.js";

/** A filter with what it knows about the pod. */
interface Filter {
  readonly plugin: Plugin;
  readonly state: unknown;
}

/** What is known about a pod before any node is looked at. */
export interface Filters {
  readonly pod: PlacedPod;
  readonly snapshot: NodeSnapshot;
  readonly filters: readonly Filter[];
  /** No node will do. */
  readonly refusal?: Rejection;
  /** The only nodes that come into question, and the plugin that says so. */
  readonly names?: ReadonlySet<string>;
}

export interface Filtered {
  readonly feasible: readonly NodeInfo[];
  readonly rejections: ReadonlyMap<string, Rejection>;
  readonly evaluated: number;
}

interface FilterOptions {
  readonly percentage?: number | undefined;
  readonly cache?: FilterCache;
  /** The pod's nominated node gets no precedence. */
  readonly triesAll?: boolean;
}

export function prepareFilters(pod: PlacedPod, snapshot: NodeSnapshot, plugins: readonly Plugin[]): Filters {
  const filters: Filter[] = [];
  let names: ReadonlySet<string> | undefined;
  let refusal: Rejection | undefined;
  for (const plugin of plugins) {
    if (plugin.filter === undefined) continue;
    const state = plugin.preFilter?.(pod, snapshot);
    // The first that says no says it for all, as upstream.
    if (state instanceof PodRefusal) refusal ??= { plugin: plugin.name, isResolvable: false, isPodWide: true, reasons: [state.reason] };
    else if (state !== "skip") filters.push({ plugin, state });
    names = plugin.nodeNames?.(pod) ?? names;
  }
  return { pod, snapshot, filters, ...(refusal !== undefined && { refusal }), ...(names !== undefined && { names }) };
}

/** As if `other` came to the node (1) or left it (-1). The node itself is the caller's to change. */
export function supposePod(known: Filters, other: PlacedPod, node: NodeInfo, sign: 1 | -1): Filters {
  const { pod, snapshot } = known;
  const filters = known.filters.map((filter) =>
    filter.plugin.suppose === undefined
      ? filter
      : { ...filter, state: filter.plugin.suppose(filter.state, pod, other, node, sign, snapshot) },
  );
  return { ...known, filters };
}

/** Why the node does not take the pod; undefined: it does. */
export function rejectionBy({ pod, filters, refusal }: Filters, node: NodeInfo): Rejection | undefined {
  if (refusal !== undefined) return refusal;
  for (const { plugin, state } of filters) {
    const rejection = plugin.filter?.(pod, node, state);
    // The first plugin that says no is the node's reason, as upstream.
    if (rejection !== undefined) return { plugin: plugin.name, ...rejection };
  }
  return undefined;
}

/**
 * Room that was made for other pods of at least this priority is taken already. The node must also do without them: they may
 * go elsewhere, and affinity to a pod that is not there yet would be affinity to nobody.
 */
export function rejectionBesideNominated(known: Filters, node: NodeInfo): Rejection | undefined {
  const { pod, snapshot } = known;
  const others = snapshot.nominated?.get(node.name)?.filter((other) => !isSamePod(other, pod) && priority(other) >= priority(pod)) ?? [];
  if (others.length > 0) {
    let [filled, supposed] = [node, known];
    for (const other of others) {
      supposed = supposePod(supposed, other, node, 1);
      filled = withPod(filled, other);
    }
    const rejection = rejectionBy(supposed, filled);
    if (rejection !== undefined) return rejection;
  }
  return rejectionBy(known, node);
}

/** Looks at the nodes from `startOffset` on until enough of them take the pod, and at the one where room was made for it first. */
export function filterNodes(
  pod: PlacedPod,
  snapshot: NodeSnapshot,
  plugins: readonly Plugin[],
  startOffset: number,
  { percentage, cache, triesAll }: FilterOptions = {},
): Filtered {
  const known = prepareFilters(pod, snapshot, plugins);
  const { nodes } = snapshot;
  if (known.refusal !== undefined) {
    const { refusal } = known;
    return { feasible: [], rejections: new Map(nodes.map(({ name }) => [name, refusal])), evaluated: nodes.length };
  }
  const own = triesAll ? undefined : nominatedNodeOf(pod, snapshot);
  if (own !== undefined && rejectionBesideNominated(known, own) === undefined)
    return { feasible: [own], rejections: new Map(), evaluated: 1 };
  if (known.names !== undefined) return filterNamed(known, known.names);
  const enough = nodesToFind(nodes.length, percentage);
  const seen = cache?.about(known)?.rejections;
  const feasible: NodeInfo[] = [];
  const rejections = new Map<string, Rejection>();
  let evaluated = 0;
  for (; evaluated < nodes.length && feasible.length < enough; evaluated++) {
    const node = nodes[(startOffset + evaluated) % nodes.length] as NodeInfo;
    const isKept = snapshot.nominated?.has(node.name) === true;
    const rejection = isKept ? rejectionBesideNominated(known, node) : cached(seen, node, () => rejectionBy(known, node));
    if (rejection === undefined) feasible.push(node);
    else rejections.set(node.name, rejection);
  }
  return { feasible, rejections, evaluated };
}

/** The pods of a DaemonSet name their node each; the others need no look. */
function filterNamed(known: Filters, names: ReadonlySet<string>): Filtered {
  const { nodes } = known.snapshot;
  const elsewhere: Rejection = {
    plugin: "NodeAffinity",
    isResolvable: false,
    reasons: ["node(s) didn't satisfy plugin(s) [NodeAffinity]"],
  };
  const feasible: NodeInfo[] = [];
  const rejections = new Map<string, Rejection>();
  for (const node of nodes) {
    const rejection = names.has(node.name) ? rejectionBesideNominated(known, node) : elsewhere;
    if (rejection === undefined) feasible.push(node);
    else rejections.set(node.name, rejection);
  }
  return { feasible, rejections, evaluated: nodes.length };
}

function nominatedNodeOf(pod: PlacedPod, { nodes, nominated }: NodeSnapshot): NodeInfo | undefined {
  for (const [name, pods] of nominated ?? [])
    if (pods.some((other) => isSamePod(other, pod))) return nodes.find((node) => node.name === name);
  return undefined;
}

/** Scoring every node of a large cluster gains little: at least 100, else 50 % less 1 % for each 125 nodes, never below 5 %. */
function nodesToFind(count: number, wanted?: number): number {
  if (count < 100) return count;
  const percentage = wanted ?? Math.max(5, 50 - Math.floor(count / 125));
  return Math.max(100, Math.floor((count * percentage) / 100));
}

const priority = ({ pod }: PlacedPod): number => pod.spec?.priority ?? 0;

function isSamePod({ pod: a }: PlacedPod, { pod: b }: PlacedPod): boolean {
  return a.metadata?.name === b.metadata?.name && a.metadata?.namespace === b.metadata?.namespace;
}
