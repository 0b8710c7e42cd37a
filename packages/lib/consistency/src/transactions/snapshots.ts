// Snapshot isolation as a graph. A transaction is two events, its snapshot and its commit, and the history is valid if they have an order.
// Source: Cerone and Gotsman, "Analysing Snapshot Isolation" (2016).
import type { Operation } from "../history.js";
import type { SearchLimits } from "../register/search.js";
import type { Dependencies, Dependency } from "./dependencies.js";
import { type Arc, Graph } from "./graph.js";

export interface DependencyArc extends Arc {
  readonly dependency?: Dependency;
}

/** A transaction's own number is its commit, and its snapshot lies `size` above that. */
export function snapshotArcs({ all, size }: Dependencies, count: number): DependencyArc[] {
  const snapshotOf = (node: number): number => (node < count ? node + size : node);
  const arcs = all.map((dependency): DependencyArc => {
    const { type, from, to } = dependency;
    return { from: type === "rw" ? snapshotOf(from) : from, to: type === "rw" ? to : snapshotOf(to), isFree: from >= count, dependency };
  });
  for (let to = 0; to < count; to++) arcs.push({ from: snapshotOf(to), to, isFree: true });
  return arcs;
}

/**
 * Two transactions that append to one list must not overlap, also where no read shows which was first.
 * Returns an unordered list's entry if every choice has a cycle.
 */
export function orderUnread(
  { unordered, size }: Dependencies,
  operations: readonly Operation[],
  known: readonly Arc[],
  { statesMax, isTimeUp }: SearchLimits,
): "ordered" | "undecided" | Dependencies["unordered"][number] {
  const count = operations.length;
  let sortsLeft = Math.max(10, statesMax / known.length);
  let conflict = unordered[0];
  const precedes = (one: number, other: number): Arc => ({ from: one, to: other + size });
  const hasOrder = (chosen: readonly Arc[]): boolean | undefined => {
    if (sortsLeft-- < 0 || isTimeUp()) return undefined;
    const { tangles, componentOf } = new Graph(size + count, [...known, ...chosen]);
    if (tangles.length > 0) return false;
    const timeOf = (event: number): number => -(componentOf[event] as number);
    const overlaps = unordered.flatMap((list) =>
      list.transactions
        .toSorted((a, b) => timeOf(a) - timeOf(b))
        .flatMap((second, at, sorted) => {
          const first = sorted[at - 1];
          return first !== undefined && timeOf(second + size) < timeOf(first) ? { list, first, second } : [];
        }),
    );
    if (overlaps[0] === undefined) return true;
    const { list, first, second } = overlaps[0];
    conflict = list;
    // Overlaps are mostly independent, so one step may settle all.
    const guess = overlaps.length > 1 ? [overlaps.map(({ first, second }) => precedes(first, second))] : [];
    for (const more of [...guess, [precedes(first, second)], [precedes(second, first)]]) {
      const result = hasOrder([...chosen, ...more]);
      if (result !== false) return result;
    }
    return false;
  };
  if (conflict === undefined) return "ordered";
  // A sound store acknowledges nearly all of them in their order, which leaves little to search.
  const likely = unordered.flatMap(({ transactions }) =>
    transactions
      .toSorted((a, b) => (operations[a] as Operation).completed - (operations[b] as Operation).completed)
      .flatMap((second, at, sorted) => (at === 0 ? [] : precedes(sorted[at - 1] as number, second))),
  );
  const { componentOf, tangles } = new Graph(size + count, [...known, ...likely]);
  const result = tangles.length === 0 || hasOrder(likely.filter(({ from, to }) => componentOf[from] !== componentOf[to])) || hasOrder([]);
  return result === undefined ? "undecided" : result ? "ordered" : conflict;
}
