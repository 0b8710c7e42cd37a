// JSONPath as printer columns and selectable fields of custom resources use it: `.spec.x`, `.a['b.c']`, `.items[0]`, `[1:3]`, `[*]`,
// `..name`, `.status.conditions[?(@.type=="Ready")].status`.
//
// J1. What is missing gives no result; only a path that cannot be read is an error.
// J2. Results share their content with the object.
// Source: k8s.io/client-go util/jsonpath (without its templates: range, text around the path).
import { isJSONObject, ownValue } from "../meta/json.js";

export class JSONPathError extends Error {
  override readonly name = "JSONPathError";
}

/** All values that the path leads to, in order. */
export type JSONPathQuery = (root: unknown) => unknown[];

type Step = (values: readonly unknown[]) => unknown[];

/** Throws JSONPathError. A leading `$` or `@` stands for the object itself. */
export function compileJSONPath(path: string): JSONPathQuery {
  const steps = new PathReader(path).steps();
  return (root) => steps.reduce<unknown[]>((values, step) => step(values), [root]);
}

class PathReader {
  #at = 0;

  constructor(private readonly text: string) {}

  steps(): Step[] {
    const steps: Step[] = [];
    if (this.text[0] === "$" || this.text[0] === "@") this.#at = 1;
    while (this.#at < this.text.length) {
      if (this.text.startsWith("..", this.#at)) {
        this.#at += 2;
        steps.push((values) => values.flatMap(descendants));
        if (/[\w*]/.test(this.text[this.#at] ?? "")) steps.push(this.#field());
      } else if (this.text[this.#at] === ".") {
        this.#at += 1;
        // A dot alone, at the end, is the object itself.
        if (this.#at < this.text.length) steps.push(this.#field());
      } else if (this.text[this.#at] === "[") {
        steps.push(this.text.startsWith("[?(", this.#at) ? this.#filter() : this.#brackets());
      } else {
        throw new JSONPathError(`unrecognized character in path: ${JSON.stringify(this.text[this.#at])}`);
      }
    }
    return steps;
  }

  /** Ends before an unescaped separator. */
  #field(): Step {
    const [raw] = /^(?:\\.|[^\\\s.,[\]$@{}])*/.exec(this.text.slice(this.#at)) ?? [""];
    this.#at += raw.length;
    return raw === "*" ? (values) => values.flatMap(children) : fieldStep(raw.replaceAll("\\", ""));
  }

  #brackets(): Step {
    const end = this.text.indexOf("]", this.#at);
    if (end < 0) throw new JSONPathError("unterminated array");
    const parts = this.text
      .slice(this.#at + 1, end)
      .split(",")
      .map((part) => bracketStep(part.trim()));
    this.#at = end + 1;
    return parts.length === 1 ? (parts[0] as Step) : (values) => parts.flatMap((part) => part(values));
  }

  #filter(): Step {
    const start = this.#at + 3;
    const end = endOfFilter(this.text, start);
    this.#at = end + 2;
    const expression = this.text.slice(start, end);
    const match = /^([^!<>=]+)([!<>=]+)(.+)$/.exec(expression);
    const left = operand(match?.[1] ?? expression);
    const elements = (values: readonly unknown[]): unknown[] =>
      values.flatMap((value) => (Array.isArray(value) ? (value as unknown[]) : []));
    if (match === null) return (values) => elements(values).filter((element) => left(element).length > 0);
    const compare = comparisons[match[2] as string];
    if (compare === undefined) throw new JSONPathError(`unrecognized filter operator ${match[2]}`);
    const right = operand(match[3] as string);
    return (values) =>
      elements(values).filter((element) => {
        const [a, b] = [left(element), right(element)];
        return a.length === 1 && b.length === 1 && compare(a[0], b[0]);
      });
  }
}

/** The bracket that closes the filter, past whatever is quoted. */
function endOfFilter(text: string, start: number): number {
  let quote: string | undefined;
  for (let at = start; at < text.length; at += 1) {
    const char = text[at] as string;
    if (char === "\\") at += 1;
    else if (quote !== undefined) quote = char === quote ? undefined : quote;
    else if (char === '"' || char === "'") quote = char;
    else if (char === ")" && text[at + 1] === "]") return at;
  }
  throw new JSONPathError("unterminated filter");
}

function operand(source: string): JSONPathQuery {
  const text = source.trim();
  if (text.startsWith("@") || text.startsWith("$") || text.startsWith(".")) return compileJSONPath(text);
  const quoted = /^(["'])(.*)\1$/s.exec(text);
  if (quoted !== null) return constant((quoted[2] as string).replace(/\\(.)/gs, "$1"));
  if (text === "true" || text === "false") return constant(text === "true");
  const number = Number(text);
  if (text === "" || Number.isNaN(number)) throw new JSONPathError(`unrecognized identifier ${text}`);
  return constant(number);
}

function constant(value: unknown): JSONPathQuery {
  return () => [value];
}

type Comparable = string | number;

const comparisons: Readonly<Record<string, (a: unknown, b: unknown) => boolean>> = {
  "==": (a, b) => a === b,
  "!=": (a, b) => a !== b,
  "<": (a, b) => typeof a === typeof b && (a as Comparable) < (b as Comparable),
  "<=": (a, b) => typeof a === typeof b && (a as Comparable) <= (b as Comparable),
  ">": (a, b) => typeof a === typeof b && (a as Comparable) > (b as Comparable),
  ">=": (a, b) => typeof a === typeof b && (a as Comparable) >= (b as Comparable),
};

function fieldStep(name: string): Step {
  return (values) =>
    values.flatMap((value) => {
      const found = isJSONObject(value) ? ownValue(value, name) : undefined;
      return found === undefined ? [] : [found];
    });
}

function bracketStep(text: string): Step {
  if (text === "*") return (values) => values.flatMap(children);
  const key = /^'([^']*)'$|^"([^"]*)"$/.exec(text);
  // Dots within the quotes lead on, unless they are escaped: so has the ecosystem's implementation it.
  if (key !== null) return compileStep(`.${key[1] ?? key[2] ?? ""}`);
  const slice = /^(-?\d*)(?::(-?\d*))?(?::(-?\d*))?$/.exec(text);
  if (slice === null || text === "") throw new JSONPathError(`invalid array index ${text}`);
  const [, first = "", last, step = ""] = slice;
  const start = first === "" ? undefined : Number(first);
  if (last === undefined) return (values) => values.flatMap((value) => (Array.isArray(value) ? value.slice(start).slice(0, 1) : []));
  const every = step === "" ? 1 : Number(step);
  if (every < 1) throw new JSONPathError(`step must be > 0 in ${text}`);
  const end = last === "" ? undefined : Number(last);
  return (values) =>
    values.flatMap((value) => (Array.isArray(value) ? value.slice(start, end).filter((_, position) => position % every === 0) : []));
}

function compileStep(path: string): Step {
  const query = compileJSONPath(path);
  return (values) => values.flatMap(query);
}

function children(value: unknown): unknown[] {
  if (Array.isArray(value)) return value as unknown[];
  return isJSONObject(value) ? Object.values(value) : [];
}

function descendants(value: unknown): unknown[] {
  return [value, ...children(value).flatMap(descendants)];
}
