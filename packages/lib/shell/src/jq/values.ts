// jq's values and operators. Source: the jq 1.6 manual.
import { compareStrings } from "@lenj/base";

export type Value = null | boolean | number | string | Value[] | Fields;
export type Fields = { [key: string]: Value };

/** A value, and where it is in the input. A computed value has no path, so it cannot be assigned to. */
export interface Item {
  readonly value: Value;
  readonly path?: readonly Value[] | undefined;
}

export type Variables = ReadonlyMap<string, Value>;
export type Filter = (input: Item, variables: Variables) => Iterable<Item>;

const types = ["null", "boolean", "number", "string", "array", "object"];

export const typeOf = (value: Value): string => (value === null ? "null" : Array.isArray(value) ? "array" : typeof value);
export const isObject = (value: Value): value is Fields => typeOf(value) === "object";
export const isTrue = (value: Value): boolean => value !== null && value !== false;
export const toText = (value: Value): string => (typeof value === "string" ? value : JSON.stringify(value));
export const valuesOf = (items: Iterable<Item>): Value[] => Array.from(items, ({ value }) => value);

export function describe(value: Value): string {
  const text = JSON.stringify(value);
  return `${typeOf(value)} (${text.length > 14 ? `${text.slice(0, 11)}...` : text})`;
}

export function keysOf(value: Value): Value[] {
  if (typeof value !== "object" || value === null) throw new Error(`Cannot iterate over ${describe(value)}`);
  return Array.isArray(value) ? [...value.keys()] : Object.keys(value);
}

export function compare(a: Value, b: Value): number {
  if (typeOf(a) !== typeOf(b)) return types.indexOf(typeOf(a)) - types.indexOf(typeOf(b));
  if (Array.isArray(a) && Array.isArray(b))
    return a.slice(0, b.length).reduce<number>((order, item, at) => order || compare(item, b[at] ?? null), 0) || a.length - b.length;
  if (isObject(a) && isObject(b)) {
    const keys = Object.keys(a).sort();
    return compare(keys, Object.keys(b).sort()) || keys.reduce((order, key) => order || compare(index(a, key), index(b, key)), 0);
  }
  return typeof a === "string" && typeof b === "string" ? compareStrings(a, b) : Number(a) - Number(b);
}

export function index(value: Value, key: Value): Value {
  if (value === null) return null;
  if (isObject(value) && typeof key === "string") return Object.hasOwn(value, key) ? (value[key] ?? null) : null;
  if (Array.isArray(value) && typeof key === "number") return value.at(key) ?? null;
  throw new Error(`Cannot index ${typeOf(value)} with ${typeOf(key)}${typeof key === "string" ? ` "${key}"` : ""}`);
}

export const childOf = ({ value, path }: Item, key: Value): Item => ({ value: index(value, key), path: path && [...path, key] });
export const childrenOf = (item: Item): Item[] => keysOf(item.value).map((key) => childOf(item, key));

export function pathsOf(filter: Filter, value: Value, variables: Variables): Value[][] {
  return Array.from(filter({ value, path: [] }, variables), (item) => {
    if (item.path === undefined) throw new Error(`Invalid path expression with result ${JSON.stringify(item.value)}`);
    return [...item.path];
  });
}

/** The most items that a range or an assignment creates. More is an error, because a filter cannot be interrupted. */
export const lengthMax = 1_000_000;

/** A copy with a change at `path`. If `change` returns undefined, the entry is deleted. */
export function update(value: Value, [key, ...rest]: readonly Value[], change: (old: Value) => Value | undefined): Value | undefined {
  if (key === undefined) return change(value);
  const child = update(index(value, key), rest, change);
  if (child === undefined && value === null) return undefined;
  if (child === undefined && rest.length > 0) return value;
  if (typeof key === "string") {
    const { [key]: _, ...others } = (value ?? {}) as Fields;
    return child === undefined ? others : { ...(value as Fields), [key]: child };
  }
  const items = (value ?? []) as Value[];
  const at = Number(key) < 0 ? items.length + Number(key) : Number(key);
  if (at < 0 || at > lengthMax) throw new Error("Out of bounds array index");
  if (child === undefined) return items.toSpliced(at, 1);
  return Array.from({ length: Math.max(items.length, at + 1) }, (_, position) => (position === at ? child : (items[position] ?? null)));
}

function arithmetic(verb: string, onNumbers: (a: number, b: number) => number, onOthers?: (a: Value, b: Value) => Value | undefined) {
  return (a: Value, b: Value): Value => {
    const result = typeof a === "number" && typeof b === "number" ? onNumbers(a, b) : onOthers?.(a, b);
    if (result === undefined || (verb === "divided" && b === 0)) throw new Error(`${describe(a)} and ${describe(b)} cannot be ${verb}`);
    return result;
  };
}

function join(a: Value, b: Value): Value | undefined {
  if (a === null || b === null) return a ?? b;
  if (typeof a === "string" && typeof b === "string") return a + b;
  if (Array.isArray(a) && Array.isArray(b)) return [...a, ...b];
  return isObject(a) && isObject(b) ? { ...a, ...b } : undefined;
}

function merge(a: Value, b: Value): Value | undefined {
  if (!isObject(a) || !isObject(b)) return undefined;
  return { ...a, ...Object.fromEntries(Object.entries(b).map(([key, value]) => [key, merge(index(a, key), value) ?? value])) };
}

export const operators: Readonly<Record<string, (a: Value, b: Value) => Value>> = {
  "+": arithmetic("added", (a, b) => a + b, join),
  "-": arithmetic(
    "subtracted",
    (a, b) => a - b,
    (a, b) => (Array.isArray(a) && Array.isArray(b) ? a.filter((one) => b.every((other) => compare(one, other) !== 0)) : undefined),
  ),
  "*": arithmetic("multiplied", (a, b) => a * b, merge),
  "/": arithmetic(
    "divided",
    (a, b) => a / b,
    (a, b) => (typeof a === "string" && typeof b === "string" ? (a === "" ? [] : a.split(b)) : undefined),
  ),
  "%": arithmetic("divided", (a, b) => Math.trunc(a) % Math.trunc(b)),
  "==": (a, b) => compare(a, b) === 0,
  "!=": (a, b) => compare(a, b) !== 0,
  "<": (a, b) => compare(a, b) < 0,
  "<=": (a, b) => compare(a, b) <= 0,
  ">": (a, b) => compare(a, b) > 0,
  ">=": (a, b) => compare(a, b) >= 0,
};
