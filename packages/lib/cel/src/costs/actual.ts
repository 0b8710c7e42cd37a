// What a call costs that was made: by the size of its arguments, so that long texts and lists count.
// Source: cel-go interpreter/runtimecost.go, ext/{lists,sets}.go, k8s.io/apiserver pkg/cel/library/cost.go.
import { FormatValue } from "../library/format-value.js";
import { ListValue, MapValue, sizeOf, type Value } from "../values.js";

/** Costs of a unit, and of walking through a text. */
export const traversal = 0.1;
export const regexUnit = 0.25;
export const listCost = 10;
export const authorizationCost = 350_000;

export type CostOf = number | ((args: readonly Value[], result: Value) => number);

const walk = (value: Value | undefined, factor = 1): number => Math.ceil(sizeOf(value as Value) * factor * traversal);
const first: CostOf = ([text]) => walk(text);
const regex = (text: Value | undefined, patternLength: number): number =>
  Math.ceil((1 + sizeOf(text as Value)) * traversal) * Math.ceil(patternLength * regexUnit);
const matching: CostOf = ([text, pattern]) => regex(text, sizeOf(pattern as Value));
const smaller: CostOf = ([a, b]) => Math.ceil(Math.min(sizeOf(a as Value), sizeOf(b as Value)) * traversal);
const both: CostOf = ([a, b]) => Math.ceil((sizeOf(a as Value) + sizeOf(b as Value)) * traversal);

const byName: Readonly<Record<string, CostOf>> = {
  check: authorizationCost,
  ...each(["fieldSelector", "labelSelector"], ([, selector]) => {
    const length = sizeOf(selector as Value);
    return listCost + Math.ceil(length * traversal) + Math.ceil(Math.ceil(length * 0.5) * 50);
  }),
  ...each(["isSorted", "sum", "max", "min", "indexOf", "lastIndexOf"], ([value]) => treeCost(value as Value)),
  ...each(["jsonpatch.escapeKey", "url", "lowerAscii", "upperAscii", "substring", "trim", "cidr", "isIP", "isCIDR", "ip"], first),
  ...each(["quantity", "isQuantity", "semver", "isSemver"], first),
  ...each(["replace", "split", "ip.isCanonical"], ([text]) => walk(text, 2)),
  join: (_, result) => walk(result, 2),
  ...each(["find", "findAll"], matching),
  validate: ([format, text]) => (format instanceof FormatValue ? regex(text, format.patternLength) : 1),
};

const lists: CostOf = (_, result) => sizeOf(result) + 1 + listCost;
const flattened: CostOf = ([list, depth]) => Math.trunc(sizeOf(list as Value) * Number(depth ?? 1n)) + 1 + listCost;

const byOverload: Readonly<Record<string, CostOf>> = {
  cidr_ip: 1,
  cidr_contains_ip_string: ([range, text]) => walk(range, 2) + walk(text),
  cidr_contains_ip_ip: ([range]) => walk(range, 2),
  cidr_contains_cidr: ([range]) => walk(range, 2) + walk(range) + 1,
  cidr_contains_cidr_string: ([range, text]) => walk(range, 2) + walk(range) + 1 + walk(text),
  ...each(["starts_with_string", "ends_with_string", "string_to_bytes", "bytes_to_string", "strings_quote", "string_format"], first),
  in_list: ([, list]) => sizeOf(list as Value),
  ...each(
    ["less", "greater", "less_equals", "greater_equals"].flatMap((name) => [`${name}_string`, `${name}_bytes`]),
    smaller,
  ),
  ...each(["add_string", "add_bytes"], both),
  matches_string: matching,
  contains_string: ([text, part]) => walk(text) * walk(part),
  ...each(["list_slice", "lists_range", "list_reverse"], lists),
  ...each(["list_flatten", "list_flatten_int"], flattened),
  list_distinct: ([list]) => comparedWithin(list),
  ...each(["list_sets_contains_list", "list_sets_intersects_list"], ([a, b]) => 1 + sizeOf(a as Value) * sizeOf(b as Value)),
  list_sets_equivalent_list: ([a, b]) => 1 + sizeOf(a as Value) * sizeOf(b as Value) * 2,
};

function each(names: readonly string[], cost: CostOf): Record<string, CostOf> {
  return Object.fromEntries(names.map((name) => [name, cost]));
}

/** `id` is undefined where only the values tell which overload it is. */
export function costOfCall(name: string, id: string | undefined): CostOf {
  if (name === "_==_" || name === "_!=_") return smaller;
  if (id !== undefined && Object.hasOwn(byOverload, id)) return byOverload[id] as CostOf;
  if (id !== undefined && /^list_\w+_sort$/.test(id)) return ([list]) => comparedWithin(list);
  if (id !== undefined && /_sortByAssociatedKeys$/.test(id)) return ([, keys]) => comparedWithin(keys);
  return Object.hasOwn(byName, name) ? (byName[name] as CostOf) : 1;
}

function comparedWithin(list: Value | undefined): number {
  const size = sizeOf(list as Value);
  const sample = list instanceof ListValue && size > 0 ? list.at(0) : null;
  const factor = typeof sample === "string" || sample instanceof Uint8Array ? 2 + traversal : 2;
  return Math.trunc(size * size * factor) + 1 + listCost;
}

function treeCost(value: Value): number {
  if (typeof value === "string") return Math.trunc(new TextEncoder().encode(value).length * traversal);
  if (value instanceof Uint8Array) return Math.trunc(value.length * traversal);
  if (value instanceof ListValue) return [...value].reduce((sum: number, item) => sum + treeCost(item), 0);
  if (value instanceof MapValue)
    return [...value.keys()].reduce((sum: number, key) => sum + treeCost(key) + treeCost(value.get(key) as Value), 0);
  return 1;
}
