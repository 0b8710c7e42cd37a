// Order of merged lists: items that the patch names come in the patch's order, all others keep theirs.
// Source: k8s.io/apimachinery pkg/util/strategicpatch (normalizeElementOrder, mergeSortedSlice).
import type { JSONValue } from "../meta/json.js";

/** What tells the items of a list apart: the value under the merge key, or a primitive itself. */
export type Identity = (item: JSONValue) => JSONValue;

/**
 * Orders `merged`. `order` lists the elements that the patch names; `live` is the list before the patch.
 * Elements the patch does not name are woven in by their place in `live`: before the first named element that stood behind them.
 * A new element stood nowhere, so it comes before all that are left: a patch that adds a container puts it first.
 */
export function normalizeOrder(
  merged: readonly JSONValue[],
  order: readonly JSONValue[],
  live: readonly JSONValue[],
  identity: Identity,
): JSONValue[] {
  const positionsIn = (list: readonly JSONValue[]): ((item: JSONValue) => number) => {
    const first = new Map(list.map((item, position) => [identity(item), position] as const).reverse());
    return (item) => first.get(identity(item)) ?? Number.NaN;
  };
  const [wanted, stood] = [positionsIn(order), positionsIn(live)];
  const named = merged.filter((item) => wanted(item) >= 0).sort((a, b) => wanted(a) - wanted(b));
  const others: JSONValue[] = [];
  // An element passes all that did not stand before it, and one that stood nowhere passes all.
  for (const item of merged)
    if (Number.isNaN(wanted(item))) others.splice(others.findLastIndex((other) => stood(other) <= stood(item)) + 1, 0, item);
  const result: JSONValue[] = [];
  let next = 0;
  for (const item of named) {
    while (next < others.length && stood(others[next] as JSONValue) < stood(item)) result.push(others[next++] as JSONValue);
    result.push(item);
  }
  return [...result, ...others.slice(next)];
}
