// jq's built-in functions. The key of each is its name and its number of arguments.
import { parseRegExp } from "@lenj/base";
import { decodeBase64, decodeUTF8, encodeBase64 } from "@lenj/base/bytes";
import { combine, descend, forEach, identity } from "./filters.js";
import {
  childrenOf,
  compare,
  describe,
  type Filter,
  index,
  isObject,
  isTrue,
  keysOf,
  lengthMax,
  pathsOf,
  toText,
  typeOf,
  update,
  type Value,
  valuesOf,
} from "./values.js";

function text(value: Value): string {
  if (typeof value !== "string") throw new Error(`${describe(value)} is not a string`);
  return value;
}

function list(value: Value): Value[] {
  if (!Array.isArray(value)) throw new Error(`${describe(value)} is not an array`);
  return value;
}

function number(value: Value): number {
  if (typeof value !== "number") throw new Error(`${describe(value)} is not a number`);
  return value;
}

function contains(a: Value, b: Value): boolean {
  if (typeof a === "string" && typeof b === "string") return a.includes(b);
  if (Array.isArray(a) && Array.isArray(b)) return b.every((wanted) => a.some((one) => contains(one, wanted)));
  if (isObject(a) && isObject(b))
    return Object.entries(b).every(([key, wanted]) => Object.hasOwn(a, key) && contains(index(a, key), wanted));
  return compare(a, b) === 0;
}

function lengthOf(value: Value): number {
  if (typeof value === "boolean") throw new Error(`${describe(value)} has no length`);
  if (value === null || typeof value === "number") return Math.abs(value ?? 0);
  return (typeof value === "string" ? Array.from(value) : keysOf(value)).length;
}

const row = (value: Value, separator: string, escapeText: (cell: string) => string): string =>
  list(value)
    .map((cell) => {
      if (typeof cell === "object" && cell !== null) throw new Error(`${describe(cell)} is not valid in a csv row`);
      return typeof cell === "string" ? escapeText(cell) : toText(cell ?? "");
    })
    .join(separator);

/** jq's other flags mean something else in JavaScript. */
function regExpFlags(flags: string): string {
  if (/[^gi]/.test(flags)) throw new Error(`${flags} is not a valid modifier string, or this jq does not support it`);
  return flags;
}

const replace = (flags: string) => (value: Value, pattern: Value, replacement: Value) =>
  text(value).replace(parseRegExp(text(pattern), flags), () => text(replacement));

/** They get the input, and then the values of their arguments. */
const ofValues: Readonly<Record<string, (...values: Value[]) => Value>> = {
  "type/0": typeOf,
  "length/0": lengthOf,
  "not/0": (value) => !isTrue(value),
  "keys_unsorted/0": keysOf,
  "has/1": (value, key) => value !== null && keysOf(value).includes(key),
  "contains/1": (a, b) => {
    if (typeOf(a) !== typeOf(b)) throw new Error(`${describe(a)} and ${describe(b)} cannot have their containment checked`);
    return contains(a, b);
  },
  "reverse/0": (value) => list(value ?? []).toReversed(),
  "flatten/0": (value) => (list(value) as unknown[]).flat(Infinity) as Value[],
  "floor/0": (value) => Math.floor(number(value)),
  "tostring/0": toText,
  "tonumber/0": (value) => number(typeof value === "string" && /^\s*-?[\d.]+(e[-+]?\d+)?\s*$/i.test(value) ? Number(value) : value),
  "tojson/0": (value) => JSON.stringify(value),
  "fromjson/0": (value) => JSON.parse(text(value)) as Value,
  "ascii_downcase/0": (value) => text(value).replace(/[A-Z]/g, (letter) => letter.toLowerCase()),
  "ascii_upcase/0": (value) => text(value).replace(/[a-z]/g, (letter) => letter.toUpperCase()),
  "startswith/1": (value, start) => text(value).startsWith(text(start)),
  "endswith/1": (value, end) => text(value).endsWith(text(end)),
  "test/1": (value, pattern) => parseRegExp(text(pattern)).test(text(value)),
  "test/2": (value, pattern, flags) => parseRegExp(text(pattern), regExpFlags(text(flags ?? ""))).test(text(value)),
  "sub/2": replace(""),
  "gsub/2": replace("g"),
  "join/1": (value, separator) => row(valuesOf(childrenOf({ value })), text(separator), String),
  "@base64/0": (value) => encodeBase64(toText(value)),
  "@base64d/0": (value) => decodeUTF8(decodeBase64(toText(value))),
  "@csv/0": (value) => row(value, ",", (cell) => `"${cell.replaceAll('"', '""')}"`),
  "@tsv/0": (value) => row(value, "\t", (cell) => cell.replace(/[\\\t\r\n]/g, (char) => JSON.stringify(char).slice(1, -1))),
};

/** They get their arguments as filters. */
const ofFilters: Readonly<Record<string, (...filters: Filter[]) => Filter>> = {
  "empty/0": () => () => [],
  "recurse/0": () => descend,
  "path/1": (target) => (input, variables) => pathsOf(target, input.value, variables).map((value) => ({ value })),
  "del/1": (target) => (input, variables) => {
    // Later items go first, so that the indexes of the others stay valid.
    const paths = pathsOf(target, input.value, variables).sort((a, b) => compare(b, a));
    const unique = paths.filter((path, at) => compare(path, paths[at - 1] ?? null) !== 0);
    return [{ value: unique.reduce((value, path) => update(value, path, () => undefined) ?? null, input.value) }];
  },
  "limit/2": (count, source) =>
    forEach(count, function* ({ value }, ...context) {
      let left = number(value);
      if (left <= 0) return;
      for (const item of source(...context)) {
        yield item;
        if (--left <= 0) return;
      }
    }),
  "range/1": (count) =>
    forEach(count, ({ value }) => {
      if (number(value) > lengthMax) throw new Error(`a range may have at most ${lengthMax} numbers`);
      return Array.from({ length: Math.ceil(number(value)) }, (_, at) => ({ value: at }));
    }),
  "group_by/1": (key) => (input, variables) => {
    const keyed = list(input.value).map((value) => ({ value, by: valuesOf(key({ value }, variables)) }));
    const groups: Value[][] = [];
    for (const [at, { value, by }] of keyed.sort((a, b) => compare(a.by, b.by)).entries())
      if (compare(by, keyed[at - 1]?.by ?? null) === 0) groups.at(-1)?.push(value);
      else groups.push([value]);
    return [{ value: groups }];
  },
};

/** Functions in jq's own language. Their arguments are f and g. */
export const definitions: Readonly<Record<string, string>> = {
  "select/1": "if f then . else empty end",
  "map/1": "[.[] | f]",
  "map_values/1": ".[] |= f",
  "keys/0": "keys_unsorted | sort",
  "values/0": "select(. != null)",
  ...Object.fromEntries(["object", "array", "string", "number"].map((type) => [`${type}s/0`, `select(type == "${type}")`])),
  "paths/0": "path(..) | select(length > 0)",
  "to_entries/0": "[keys_unsorted[] as $_key | {key: $_key, value: .[$_key]}]",
  "from_entries/0": 'map({(.key // .name // .Key // .Name): (if has("value") then .value else .Value end)}) | add // {}',
  "with_entries/1": "to_entries | map(f) | from_entries",
  "add/0": "reduce .[] as $_item (null; . + $_item)",
  "any/0": "any(.)",
  "all/0": "all(.)",
  "any/1": "any(.[]; f)",
  "all/1": "all(.[]; f)",
  "any/2": "[first(f | select(g))] != []",
  "all/2": "any(f; g | not) | not",
  "first/0": ".[0]",
  "last/0": ".[-1]",
  "first/1": "limit(1; f)",
  "sort/0": "sort_by(.)",
  "sort_by/1": "[group_by(f)[][]]",
  "unique/0": "unique_by(.)",
  "unique_by/1": "group_by(f) | map(first)",
  "min/0": "sort | first",
  "max/0": "sort | last",
  "min_by/1": "sort_by(f) | first",
  "max_by/1": "sort_by(f) | last",
  "split/1": ". / f",
  "ltrimstr/1": 'f as $_start | if type == "string" and startswith($_start) then .[$_start | length:] else . end',
  "rtrimstr/1": 'f as $_end | if type == "string" and endswith($_end) then .[:length - ($_end | length)] else . end',
  "@text/0": "tostring",
  "@json/0": "tojson",
};

export function nativeFunction(signature: string, args: readonly Filter[]): Filter | undefined {
  const compute = ofValues[signature];
  return compute === undefined ? ofFilters[signature]?.(...args) : combine([identity, ...args], compute);
}
