// JSON data as values of expressions. Nothing is copied: a field or element is converted when an expression looks at it.
//
// J1. What a schema says decides: numbers of `type: number` are doubles, texts with a time format are times.
// J2. Data that no schema describes is taken as it looks.
// Source: k8s.io/apiserver pkg/cel/common/valuesunstructured.go.
import { equalJSON, floatTextOf, quote } from "@lenj/base";
import { CelError, noSuchOverload } from "./errors.js";
import { escapeName, unescapeName } from "./field-names.js";
import { parseSchemaDuration, parseTime } from "./library/time.js";
import { UInt } from "./numbers.js";
import { type CelType, dynType } from "./types.js";
import { CelObject, isEqual, ListValue, MapValue, type Value } from "./values.js";

/** Values of expressions pass as they are. `isFloat` is for a number that was written as one, such as 3.0. */
export function toValue(data: unknown, type: CelType = dynType, isFloat = false): Value {
  if (data === null || data === undefined) return null;
  if (data instanceof CelObject || data instanceof UInt || data instanceof Uint8Array) return data;
  switch (type.kind) {
    case "string":
      return expect(typeof data === "string", data, "string") as string;
    case "bool":
      return expect(typeof data === "boolean", data, "bool") as boolean;
    case "int":
      if (typeof data === "bigint") return data;
      return BigInt(expect(Number.isInteger(data) && !isFloat, data, "int") as number);
    case "uint":
      return new UInt(BigInt(data as number));
    case "double":
      return Number(expect(typeof data === "number" || typeof data === "bigint", data, "float"));
    case "list":
      return new JSONList(expect(Array.isArray(data), data, "an array for the provided schema with type=array") as unknown[], type);
    case "map":
    case "struct":
      return new JSONMap(
        expect(
          typeof data === "object" && data !== null && !Array.isArray(data),
          data,
          "a map for the provided schema with type=object",
        ) as Data,
        type,
      );
    case "timestamp":
      return timeOf(textOf(data));
    case "duration":
      return parseSchemaDuration(textOf(data)) ?? fail(`Invalid duration ${String(data)}`);
    case "bytes":
      return bytesOf(textOf(data));
    default:
      return isFloat ? (data as number) : untyped(data);
  }
}

type Data = Readonly<Record<string, unknown>>;

function untyped(data: unknown): Value {
  if (typeof data === "number") return Number.isInteger(data) && Math.abs(data) < 2 ** 63 ? BigInt(data) : data;
  if (Array.isArray(data)) return new JSONList(data, dynType);
  return typeof data === "object" ? new JSONMap(data as Data, dynType) : (data as Value);
}

function fail(message: string): never {
  throw new CelError(message);
}

function expect(isRight: boolean, data: unknown, what: string): unknown {
  return isRight
    ? data
    : fail(
        `invalid data, expected ${what}, got ${Array.isArray(data) ? "[]interface {}" : what === "int" && typeof data === "number" ? "float64" : typeof data}`,
      );
}

/** Validation lets a list pass for a string that has a format. */
const textOf = (data: unknown): string => expect(typeof data === "string", data, "string") as string;

/** Stricter than the format `date-time`, which takes "t" and "z" too. The last layout that Kubernetes tries has no zone. */
function timeOf(text: string): Value {
  const time = parseTime(text) ?? parseTime(`${text}T00:00:00Z`);
  if (time !== undefined) return time;
  const extra = /^.{10}T[\d:]{8}(?:[.,]\d+)?(.*)/s.exec(text)?.[1];
  const why =
    extra === undefined ? ` as "2006-01-02T15:04:05": cannot parse ${quote(text.slice(10))} as "T"` : `: extra text: ${quote(extra)}`;
  return fail(`Invalid date-time formatted string ${text}: parsing time ${quote(text)}${why}`);
}

/** Kubernetes validates the format `byte` with the standard alphabet, but decodes it for rules with the alphabet of URLs. */
function bytesOf(text: string): Value {
  const at = text.search(/[+/]/);
  if (at >= 0) fail(`Invalid byte formatted string ${text}: illegal base64 data at input byte ${at}`);
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}

class JSONMap extends MapValue {
  constructor(
    private readonly data: Data,
    private readonly declared: CelType,
  ) {
    super();
  }

  override get size(): number {
    return Object.keys(this.data).length;
  }

  get(key: Value): Value | undefined {
    if (typeof key !== "string" && this.declared.maxElements !== undefined) throw noSuchOverload();
    if (typeof key !== "string") return undefined;
    const isStruct = this.declared.kind === "struct";
    const name = isStruct ? unescapeName(key) : key;
    const found = this.data[name];
    if (found === undefined || !Object.hasOwn(this.data, name)) return undefined;
    const isFloat = typeof found === "number" && floatTextOf(this.data, name) !== undefined;
    if (!isStruct) return toValue(found, this.declared.params[1], isFloat);
    // A field that is null counts as absent, and so does what the schema does not describe.
    const type = this.declared.fields?.get(key) ?? this.declared.fields?.get(`__${key}__`);
    return found === null || type === undefined ? undefined : toValue(found, type, isFloat);
  }

  keys(): Iterable<Value> {
    const keys = Object.keys(this.data).filter((key) => this.data[key] !== undefined);
    return this.declared.kind === "struct" ? keys.map((key) => escapeName(key) ?? key) : keys;
  }

  /** Fields that expressions cannot reach count as well. */
  override equals(other: Value): boolean {
    if (!(other instanceof JSONMap) || this.declared.kind !== "struct") return super.equals(other);
    const names = Object.keys(this.data);
    if (names.length !== other.size) return false;
    return names.every((name) => {
      const type = this.declared.fields?.get(escapeName(name) ?? "");
      const [mine, theirs] = [this.data[name], Object.hasOwn(other.data, name) ? other.data[name] : undefined];
      if (type === undefined || mine === null || theirs === null || theirs === undefined) return equalJSON(mine, theirs);
      return isEqual(toValue(mine, type), toValue(theirs, type));
    });
  }
}

class JSONList extends ListValue {
  constructor(
    private readonly data: readonly unknown[],
    private readonly declared: CelType,
  ) {
    super();
  }

  override get size(): number {
    return this.data.length;
  }

  at(index: number): Value {
    return toValue(this.data[index], this.declared.params[0]);
  }

  /** Sets and maps are the same in any order. */
  override equals(other: Value): boolean {
    const semantics = this.declared.listSemantics;
    if (semantics === undefined) return super.equals(other);
    if (!(other instanceof ListValue) || other.size !== this.size) return false;
    if (semantics === "set") return [...other].every((item) => this.contains(item));
    const theirs = new Map([...other].map((item) => [elementKey(item, semantics), item]));
    return [...this].every((item) => {
      const found = theirs.get(elementKey(item, semantics));
      return found !== undefined && isEqual(item, found);
    });
  }

  /** What the other list has more is added; in a map, its elements take the place of those with the same keys. */
  override concat(other: Value): ListValue {
    const semantics = this.declared.listSemantics;
    if (semantics === undefined || !(other instanceof ListValue)) return super.concat(other);
    const items = [...this];
    for (const item of other) {
      const isSame =
        semantics === "set"
          ? (mine: Value): boolean => isEqual(mine, item)
          : (mine: Value): boolean => elementKey(mine, semantics) === elementKey(item, semantics);
      const found = items.findIndex(isSame);
      if (found < 0) items.push(item);
      else items[found] = item;
    }
    return new MergedList(items, this.declared);
  }
}

class MergedList extends JSONList {
  constructor(
    private readonly items: readonly Value[],
    declared: CelType,
  ) {
    super(items, declared);
  }

  override at(index: number): Value {
    return this.items[index] as Value;
  }
}

function elementKey(item: Value, keys: readonly string[]): string {
  if (!(item instanceof MapValue)) return "";
  return keys.map((key) => `${typeof item.get(key)}:${String(item.get(key))}`).join("\0");
}

/** An object whose fields are worked out when an expression first asks for them, such as `variables` of admission policies. */
export class LazyObject extends MapValue {
  readonly #known = new Map<string, Value | undefined>();

  constructor(
    private readonly names: readonly string[],
    private readonly resolve: (name: string) => Value | undefined,
  ) {
    super();
  }

  override get size(): number {
    return this.names.length;
  }

  get(key: Value): Value | undefined {
    if (typeof key !== "string" || !this.names.includes(key)) return undefined;
    if (!this.#known.has(key)) this.#known.set(key, this.resolve(key));
    return this.#known.get(key);
  }

  keys(): Iterable<Value> {
    return this.names;
  }
}
