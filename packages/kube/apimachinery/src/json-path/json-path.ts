// JSONPath as printer columns and selectable fields of custom resources use it: `.spec.x`, `.a['b']`, `.items[0]`, `[1:3]`, `[*]`,
// `..name`, `.status.conditions[?(@.type=="Ready")].status`.
//
// J1. A missing key gives no result. A step that does not fit a value, such as an index past the end, fails the whole query.
// J2. Results share their content with the object.
// Source: k8s.io/client-go util/jsonpath (without its templates: range, text around the path).
import { goTypeOf } from "../meta/go-value.js";
import { isJSONObject, ownValue } from "../meta/json.js";

export class JSONPathError extends Error {
  override readonly name = "JSONPathError";
}

/** All values that the path leads to, in order. */
export type JSONPathQuery = (root: unknown) => unknown[];

type Step = (values: readonly unknown[]) => unknown[];

/** Throws JSONPathError for a path that cannot be read. `onFailure` gives the results of a query that fails. */
export function compileJSONPath(path: string, onFailure: (error: JSONPathError) => unknown[] = () => []): JSONPathQuery {
  const step = parse(path);
  return (root) => {
    try {
      return step([root]);
    } catch (error) {
      if (error instanceof JSONPathError) return onFailure(error);
      throw error;
    }
  };
}

function fail(message: string): never {
  throw new JSONPathError(message);
}

/** The first pattern that matches reads the next step. */
const grammar: readonly (readonly [RegExp, (text: string) => Step])[] = [
  // `$` and `@` stand for the current values, and a brace ends the path.
  [/^(?:[ $@]|\}.*)/s, () => (values) => [...values]],
  [/^\.\.[ $@]*\.\./, () => fail("invalid multiple recursive descent")],
  // Before a name, the second dot also begins that name's step.
  [/^\.(?=\.[\p{L}\d_])|^\.\./u, () => (values) => values.flatMap(descendants)],
  [/^\.((?:\\.|[^\\ \t\r\n.,[\]$@{}])*)/, fieldStep],
  [/^\[\?\(([^"'\n)]*(?:(["'])(?:(?!\2).|(?<=\\)\2)*(?<!\\)\2[^\n)]*)?)\)\]/, filterStep],
  [/^\[\?\(/, () => fail("unterminated filter")],
  [/^\[([^\]\n]*)\]/, bracketStep],
  [/^\[/, () => fail("unterminated array")],
  [/^((["']).*?(?<!\\)\2)/, (text) => constant(text.slice(1, -1).replace(/\\(.)/g, "$1"))],
  [/^([-+\d][\d.]*)/, (text) => constant(Number.isNaN(Number(text)) ? fail(`cannot parse number ${text}`) : Number(text))],
  [
    /^([\p{L}_][^ \t\r\n.,[\]$@{}]*)/u,
    (name) => (name === "true" || name === "false" ? constant(name === "true") : () => fail(`unrecognized identifier ${name}`)),
  ],
];

function parse(path: string): Step {
  const steps: Step[] = [];
  for (let rest = path; rest !== "";) {
    const [pattern, read] = grammar.find(([known]) => known.test(rest)) ?? fail(`unrecognized character in action: '${rest[0]}'`);
    const [all = "", text = ""] = pattern.exec(rest) ?? [];
    steps.push(read(text));
    rest = rest.slice(all.length);
  }
  return (values) => steps.reduce<unknown[]>((found, step) => step(found), [...values]);
}

function constant(value: unknown): Step {
  return (values) => values.map(() => value);
}

function fieldStep(text: string): Step {
  if (text === "*") return (values) => values.flatMap(children);
  const name = text.replaceAll("\\", "");
  return (values) =>
    values.map((value) => (isJSONObject(value) ? ownValue(value, name) : undefined)).filter((found) => found !== undefined);
}

function bracketStep(text: string): Step {
  if (text.includes(",")) {
    const parts = text.split(",").map((part) => bracketStep(part.trim()));
    return (values) => parts.flatMap((part) => part(values));
  }
  // Dots within the quotes lead on, unless they are escaped.
  if (/^'[^']*'$/.test(text)) return parse(`.${text.slice(1, -1)}`);
  const [, first, last, every] =
    /^(-?\d+)?(?::((?:-?\d+)?)(?::(-?\d+)?)?)?$/.exec(text === "*" ? ":" : text) ?? fail(`invalid array index ${text}`);
  const slice = (list: unknown): unknown[] => {
    if (list === null) return [];
    if (!Array.isArray(list)) fail(`${goTypeOf(list)} is not array or slice`);
    const { length } = list;
    const position = (index = "0"): number => Number(index) + (Number(index) < 0 ? length : 0);
    const start = position(first);
    const end = last === undefined ? start + 1 : last === "" ? length : position(last);
    if (start === end) return [];
    const outside = start < 0 || start >= length ? start : end < 0 || end > length ? end - 1 : undefined;
    if (outside !== undefined) fail(`array index out of bounds: index ${outside}, length ${length}`);
    if (start > end) fail(`starting index ${start} is greater than ending index ${end}`);
    if (Number(every) <= 0) fail("step must be > 0");
    return list.slice(start, end).filter((_, i) => i % Number(every ?? 1) === 0);
  };
  return (values) => values.flatMap(slice);
}

function filterStep(expression: string): Step {
  const [, left = expression, operator, right = ""] = /^([^!<>=]+)([!<>=]+)(.+)$/.exec(expression) ?? [];
  const [lefts, rights] = [parse(left), parse(right)];
  const passes = (element: unknown): boolean => {
    const a = lefts([element]);
    if (operator === undefined || a.length === 0) return a.length > 0;
    const b = rights([element]);
    if (a.length > 1 || b.length > 1) fail("can only compare one element at a time");
    return b.length > 0 && compare(a[0], operator, b[0]);
  };
  return (values) =>
    values.flatMap((list) => (Array.isArray(list) ? list.filter(passes) : fail("the value is not array or slice and cannot be filtered")));
}

/** Values compare only within their type, and whole numbers are a type of their own. */
function compare(a: unknown, operator: string, b: unknown): boolean {
  if (!/^([<>]=?|[=!]=)$/.test(operator)) fail(`unrecognized filter operator ${operator}`);
  if (typeof a === "object" || typeof b === "object") fail("invalid type for comparison");
  if (goTypeOf(a) !== goTypeOf(b)) fail("incompatible types for comparison");
  const order = (a as number) < (b as number) ? "<" : (a as number) > (b as number) ? ">" : "=";
  if (operator === "!=") return order !== "=";
  if (typeof a === "boolean" && operator !== "==") fail("invalid type for comparison");
  return operator.includes(order);
}

function children(value: unknown): unknown[] {
  return typeof value === "object" && value !== null ? Object.values(value) : [];
}

/** The value and all below it, as far as they hold something. */
function descendants(value: unknown): unknown[] {
  const below = children(value);
  return below.length > 0 || (typeof value === "string" && value !== "") ? [value, ...below.flatMap(descendants)] : [];
}
