// Functions of lists and sets.
import { CelError, noSuchOverload, succeeds } from "../errors.js";
import { UInt } from "../numbers.js";
import { global, member, type Overload } from "../overload.js";
import {
  ArrayList,
  compareValues,
  DurationValue,
  describeValue,
  isComparable,
  isEqual,
  ListValue,
  LiteralMap,
  type MapValue,
  OptionalValue,
  typeOf,
  type Value,
} from "../values.js";
import { add } from "./operators.js";

const comparable = ["int", "uint", "double", "bool", "duration", "timestamp", "string", "bytes"] as const;
const zeros: Readonly<Record<string, Value>> = { int: 0n, uint: new UInt(0n), double: 0, duration: new DurationValue(0n) };

/** A pair that has no order, as with NaN or mixed types, counts as equal. */
function order(a: Value, b: Value): number {
  if (!isComparable(a) || !isComparable(b)) throw noSuchOverload();
  let result = 0;
  succeeds(() => (result = compareValues(a, b)));
  return result;
}

function isSorted(list: ListValue): boolean {
  for (let i = 1; i < list.size; i++) if (order(list.at(i - 1), list.at(i)) > 0) return false;
  return true;
}

function extreme(name: "max" | "min"): (list: ListValue) => Value {
  const sign = name === "max" ? 1 : -1;
  return (list) => {
    if (list.size === 0) throw new CelError(`${name} called on empty list`);
    return [...list].reduce((best, value) => (order(value, best) * sign > 0 ? value : best));
  };
}

function slice(list: ListValue, start: bigint, end: bigint): ListValue {
  const call = `cannot slice(${start}, ${end})`;
  if (start < 0n || end < 0n) throw new CelError(`${call}, negative indexes not supported`);
  if (start > end) throw new CelError(`${call}, start index must be less than or equal to end index`);
  if (end > list.size) throw new CelError(`${call}, list is length ${list.size}`);
  return new ArrayList([...list].slice(Number(start), Number(end)));
}

function flatten(list: ListValue, depth = 1n): ListValue {
  if (depth < 0n) throw new CelError("level must be non-negative");
  const flat = (items: ListValue, levels: bigint): Value[] =>
    [...items].flatMap((item) => (item instanceof ListValue && levels > 0n ? flat(item, levels - 1n) : [item]));
  return new ArrayList(flat(list, depth));
}

function flattenAny(value: Value): ListValue {
  if (!(value instanceof ListValue)) throw noSuchOverload(`${typeOf(value).name}.flatten()`);
  return flatten(value);
}

function sortBy(list: ListValue, keys: ListValue): ListValue {
  if (list.size !== keys.size) {
    const what = "@sortByAssociatedKeys() expected a list of the same size as the associated keys list";
    throw new CelError(`${what}, but got ${list.size} and ${keys.size} elements respectively`);
  }
  if (list.size === 0) return list;
  const sorted = [...keys].map((key, i) => ({ key, item: list.at(i) }));
  const first = sorted[0]?.key as Value;
  if (!isComparable(first)) throw new CelError("list elements must be comparable");
  if (sorted.some(({ key }) => typeOf(key) !== typeOf(first))) throw new CelError("list elements must have the same type");
  return new ArrayList(sorted.sort((a, b) => order(a.key, b.key)).map(({ item }) => item));
}

function distinct(list: ListValue): ListValue {
  const found: Value[] = [];
  for (const item of list) if (!found.some((other) => isEqual(item, other))) found.push(item);
  return new ArrayList(found);
}

/** Longer lists cost more than any expression may. */
const rangeMax = 10_000_000n;

function range(count: bigint): ListValue {
  if (count > rangeMax) throw new CelError(`lists.range: ${count} is more than ${rangeMax}`);
  return new ArrayList(Array.from({ length: Math.max(0, Number(count)) }, (_, i) => BigInt(i)));
}

const containsAll = (list: ListValue, part: ListValue): boolean => [...part].every((item) => list.contains(item));

function indexOf(list: ListValue, item: Value): bigint {
  return BigInt([...list].findIndex((other) => isEqual(other, item)));
}

function lastIndexOf(list: ListValue, item: Value): bigint {
  for (let i = list.size - 1; i >= 0; i--) if (isEqual(list.at(i), item)) return BigInt(i);
  return -1n;
}

function insert(map: MapValue, key: Value, value: Value): MapValue {
  const target = map instanceof LiteralMap ? map : new LiteralMap();
  if (!target.add(key, value)) throw new CelError(`insert failed: key ${describeValue(key)} already exists`);
  return target;
}

function insertAll(map: MapValue, other: MapValue): MapValue {
  return [...other.keys()].reduce((into: MapValue, key) => insert(into, key, other.get(key) as Value), map);
}

function unwrap(list: ListValue): ListValue {
  return new ArrayList([...list].flatMap((item) => (item instanceof OptionalValue && item.value !== undefined ? [item.value] : [])));
}

const at = (list: ListValue, index: number): OptionalValue => (list.size === 0 ? OptionalValue.none : new OptionalValue(list.at(index)));

export const listFunctions: readonly Overload[] = [
  ...comparable.flatMap((type) => [
    member("isSorted", `list_${type}_is_sorted_bool`, `list(${type}) -> bool`, isSorted),
    member("max", `list_${type}_max_${type}`, `list(${type}) -> ${type}`, extreme("max")),
    member("min", `list_${type}_min_${type}`, `list(${type}) -> ${type}`, extreme("min")),
  ]),
  ...Object.entries(zeros).map(([type, zero]) =>
    member("sum", `list_${type}_sum_${type}`, `list(${type}) -> ${type}`, (list: ListValue) => [...list].reduce(add, zero)),
  ),
  member("indexOf", "list_a_index_of_int", "list(A), A -> int", indexOf),
  member("lastIndexOf", "list_a_last_index_of_int", "list(A), A -> int", lastIndexOf),
  member("slice", "list_slice", "list(T), int, int -> list(T)", slice),
  // Lists that are flat already are fine where nobody knows their type.
  { ...member("flatten", "list_flatten", "list(list(T)) -> list(T)", flattenAny), isUnguarded: true },
  member("flatten", "list_flatten_int", "list(dyn), int -> list(dyn)", flatten),
  ...comparable.flatMap((type) => [
    member("sort", `list_${type}_sort`, `list(${type}) -> list(${type})`, (list: ListValue) => sortBy(list, list)),
    member("@sortByAssociatedKeys", `list_${type}_sortByAssociatedKeys`, `list(T), list(${type}) -> list(T)`, sortBy),
  ]),
  global("lists.range", "lists_range", "int -> list(int)", range),
  member("reverse", "list_reverse", "list(T) -> list(T)", (list: ListValue) => new ArrayList([...list].reverse())),
  member("distinct", "list_distinct", "list(T) -> list(T)", distinct),
  member("first", "list_first", "list(V) -> optional(V)", (list: ListValue) => at(list, 0)),
  member("last", "list_last", "list(V) -> optional(V)", (list: ListValue) => at(list, list.size - 1)),
  global("sets.contains", "list_sets_contains_list", "list(T), list(T) -> bool", containsAll),
  global(
    "sets.equivalent",
    "list_sets_equivalent_list",
    "list(T), list(T) -> bool",
    (a: ListValue, b: ListValue) => containsAll(a, b) && containsAll(b, a),
  ),
  global("sets.intersects", "list_sets_intersects_list", "list(T), list(T) -> bool", (a: ListValue, b: ListValue) =>
    [...a].some((item) => b.contains(item)),
  ),
  global("cel.@mapInsert", "@mapInsert_map_key_value", "map(K, V), K, V -> map(K, V)", insert),
  global("cel.@mapInsert", "@mapInsert_map_map", "map(K, V), map(K, V) -> map(K, V)", insertAll),
  global("optional.unwrap", "optional_unwrap", "list(optional(V)) -> list(V)", unwrap),
  member("unwrapOpt", "optional_unwrapOpt", "list(optional(V)) -> list(V)", unwrap),
];
