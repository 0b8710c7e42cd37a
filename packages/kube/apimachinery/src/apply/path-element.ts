// Steps of a path as FieldsV1 writes them: `f:<name>` a field, `k:{"name":"web"}` the list element with these keys, `v:"x"` the element of
// a set, `i:0` a position. The text is the identity of a step, so it has one spelling only.
// Source: sigs.k8s.io/structured-merge-diff fieldpath/serialize-pe.go, element.go.
import type { JSONObject, JSONValue } from "../meta/json.js";
import { stringifyExactJSON } from "../schema/exact-json.js";

/** A few thousand names and elements come again with every write: what is made of them is kept. */
class Memo<T> {
  readonly #known = new Map<string, T>();
  readonly #make: (text: string) => T;

  constructor(make: (text: string) => T) {
    this.#make = make;
  }

  get(text: string): T {
    let made = this.#known.get(text);
    if (made !== undefined) return made;
    made = this.#make(text);
    if (this.#known.size >= memoMax) this.#known.clear();
    this.#known.set(text, made);
    return made;
  }
}

const memoMax = 8192;
const fieldElements = new Memo((name) => `f:${name}`);
const fieldNames = new Memo((element) => element.slice(2));

export function fieldElement(name: string): string {
  return fieldElements.get(name);
}

/** The name in an element that is a field; undefined for others. */
export function fieldNameOf(element: string): string | undefined {
  return element.startsWith("f:") ? fieldNames.get(element) : undefined;
}

/** `fields` in order of name. */
export function keyElement(fields: readonly (readonly [name: string, value: JSONValue])[]): string {
  let text = "";
  for (const [name, value] of fields) text += `${text === "" ? "" : ","}${spell(name)}:${spell(value)}`;
  return `k:{${text}}`;
}

export function valueElement(value: JSONValue): string {
  return `v:${spell(value)}`;
}

/** The one spelling of a step that a client wrote; undefined for kinds of steps that are unknown. Throws Error for what is no step. */
export function canonicalElement(text: string): string | undefined {
  return text.startsWith("f:") ? text : canonicalElements.get(text) || undefined;
}

const canonicalElements = new Memo((text) => {
  if (text.length < 2) throw new Error("key must be 2 characters long:");
  if (text[1] !== ":") throw new Error(`missing colon: ${text}`);
  const parsed = parsedElements.get(text);
  if (parsed === null) return "";
  if (parsed.kind === "k") return keyElement(parsed.fields);
  return parsed.kind === "v" ? valueElement(parsed.value) : `i:${parsed.index}`;
});

/** As messages show it: `.spec`, `[name="web"]`, `[="x"]`, `[0]`. */
export function showElement(text: string): string {
  if (text.startsWith("f:")) return `.${text.slice(2)}`;
  const parsed = parsedElements.get(text);
  if (parsed?.kind === "k") return `[${parsed.fields.map(([name, value]) => `${name}=${showValue(value)}`).join(",")}]`;
  return parsed?.kind === "v" ? `[=${showValue(parsed.value)}]` : `[${text.slice(2)}]`;
}

/** Fields by name, then elements by key, by value, by position. */
export function compareElements(a: string, b: string): number {
  if (a === b) return 0;
  const kind = kindOrder.indexOf(a[0] as string) - kindOrder.indexOf(b[0] as string);
  if (kind !== 0) return kind;
  if (a.startsWith("f:")) return a < b ? -1 : 1;
  const left = parsedElements.get(a);
  const right = parsedElements.get(b);
  if (left?.kind === "k" && right?.kind === "k") return compareFields(left.fields, right.fields);
  if (left?.kind === "v" && right?.kind === "v") return compareValues(left.value, right.value);
  return left?.kind === "i" && right?.kind === "i" ? left.index - right.index : 0;
}

const kindOrder = "fkvi";

type Fields = readonly (readonly [name: string, value: JSONValue])[];
type Parsed =
  | { readonly kind: "k"; readonly fields: Fields }
  | { readonly kind: "v"; readonly value: JSONValue }
  | { readonly kind: "i"; readonly index: number };

const parsedElements = new Memo((text) => readElement(text[0], text.slice(2)));

function readElement(kind: string | undefined, content: string): Parsed | null {
  switch (kind) {
    case "k": {
      const fields = JSON.parse(content) as JSONObject;
      if (typeof fields !== "object" || fields === null || Array.isArray(fields)) throw new Error(`a key must be an object: ${content}`);
      return { kind, fields: Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1)) };
    }
    case "v":
      return { kind, value: JSON.parse(content) as JSONValue };
    case "i": {
      const index = Number(content);
      if (content === "" || !Number.isInteger(index)) throw new Error(`an index must be a number: ${content}`);
      return { kind, index };
    }
    default:
      return null;
  }
}

/** JSON as the Go implementation writes it into a step: with the characters escaped that mean something in HTML. */
function spell(value: JSONValue): string {
  return typeof value === "string" ? spelledTexts.get(value) : escaped(stringifyExactJSON(value));
}

const spelledTexts = new Memo((text) => escaped(JSON.stringify(text)));

function escaped(text: string): string {
  if (!special.test(text)) return text;
  return text.replace(specials, (found) => `\\u${(shortEscapes[found] ?? found.charCodeAt(0)).toString(16).padStart(4, "0")}`);
}

const special = /[<>&\u2028\u2029]|\\[bf]/;
const specials = /[<>&\u2028\u2029]|(?<=(?:^|[^\\])(?:\\\\)*)\\[bf]/g;
const shortEscapes: Readonly<Record<string, number>> = { "\\b": 8, "\\f": 12 };

function showValue(value: JSONValue): string {
  return typeof value === "object" && value !== null
    ? JSON.stringify(value)
    : typeof value === "string"
      ? JSON.stringify(value)
      : String(value);
}

function compareFields(a: Fields, b: Fields): number {
  for (let i = 0; i < a.length && i < b.length; i++) {
    const [leftName, leftValue] = a[i] as Fields[number];
    const [rightName, rightValue] = b[i] as Fields[number];
    if (leftName !== rightName) return leftName < rightName ? -1 : 1;
    const order = compareValues(leftValue, rightValue);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** Numbers before strings before booleans before the rest. */
function compareValues(a: JSONValue, b: JSONValue): number {
  const left = typeOrder.indexOf(typeof a);
  const right = typeOrder.indexOf(typeof b);
  if (left !== right) return left - right;
  if (typeof a === "number" && typeof b === "number") return a - b;
  const first = typeof a === "object" ? JSON.stringify(a) : a;
  const second = typeof b === "object" ? JSON.stringify(b) : b;
  return first === second ? 0 : first < second ? -1 : 1;
}

const typeOrder: readonly string[] = ["number", "string", "boolean", "object"];
