// JSON -> the normal form of a built-in type, in one pass: types are checked, unknown fields noted, zero values dropped or filled in.
//
// Owns:  the decision what a JSON value becomes when the Go implementation reads and prints it again.
// Not:   parsing text (duplicates.ts looks at that), semantic validation, defaults that need code.
// N1. The result is a new tree that shares embedded objects (raw, json) with the input and nothing else.
// N2. Fields come in declaration order and map keys sorted, so equal objects have equal JSON.
// N3. decode(decode(x)) equals decode(x).
// N4. The first value that does not fit ends the pass with upstream's words; unknown fields never do.
// Source: sigs.k8s.io/json, encoding/json of Go; k8s.io/apimachinery pkg/runtime/serializer/json.

import { floatTextOf, formatDurationNs, messageOf } from "@lenj/base";
import { encodeBase64 } from "@lenj/base/bytes";
import { markGivenEmpty } from "../meta/given-empty.js";
import { cloneJSON } from "../meta/json.js";
import { canonicalQuantity } from "../quantity/quantity.js";
import { SchemaError, type SchemaErrorCode } from "./errors.js";
import { canonicalBase64, canonicalMicroTime, canonicalTime, parseDurationNs } from "./scalar-text.js";
import type { FieldSchema, MapSchema, ScalarSchema, Schema, StructSchema } from "./types.js";
import { isZero, setKey, sortedKeys, zeroOf } from "./values.js";

export interface DecodeOptions {
  /** For requests: collect the paths of fields the schema does not know, and mark what was given empty. Default false. */
  readonly unknownFields?: boolean;
  /** Fill in declared defaults. Default false. */
  readonly defaults?: boolean;
  /** Custom resources: keep a null that the schema does not allow, so that validation reports it. Default false. */
  readonly keepsNulls?: boolean;
  /** Custom resources: drop metadata of a wrong type, and begin a missing generation at 1. Default false. */
  readonly repairsMetadata?: boolean;
}

export interface Decoded {
  readonly object: Record<string, unknown>;
  /** `unknown field "spec.foo"`, in the order met, at most 100. Empty unless asked for. */
  readonly strictErrors: readonly string[];
}

/** Nesting beyond this is refused; upstream's parser stops at the same depth. */
const depthMax = 10_000;
const strictErrorsMax = 100;

/** Throws SchemaError TYPE_MISMATCH. `value` is JSON data; null and absent fields count as unset. */
export function decodeDeclared(schema: StructSchema, value: unknown, options: DecodeOptions = {}): Decoded {
  const pass = new DecodePass(options.unknownFields === true, options.defaults === true);
  const object = pass.struct(schema, value ?? emptyObject);
  return { object, strictErrors: pass.strictErrors };
}

type Range = readonly [min: number, max: number];
type JSONRecord = Readonly<Record<string, unknown>>;

class DecodePass {
  readonly strictErrors: string[] = [];
  /** Field names and list positions from the root to the value at hand. */
  readonly #path: (string | number)[] = [];
  #owner: StructSchema | undefined;

  constructor(
    private readonly collectUnknown: boolean,
    private readonly fillDefaults: boolean,
  ) {}

  struct(schema: StructSchema, value: unknown): Record<string, unknown> {
    if (typeof value !== "object" || value === null || Array.isArray(value)) throw this.#mismatch(schema, value);
    const input = value as JSONRecord;
    const out: Record<string, unknown> = {};
    const outerOwner = this.#owner;
    let known = schema.typeMeta ? this.#typeMeta(schema, input, out) : 0;
    if (this.#path.length > depthMax) throw new SchemaError("TOO_DEEP", "exceeded max depth");
    for (const field of schema.fields) {
      const given = input[field.name];
      if (given !== undefined) {
        known++;
        this.#owner = schema;
        this.#path.push(field.name);
        if (given !== null && !isZeroTime(field.schema, given)) this.#field(field, input, out);
        else this.#absent(field, out);
        this.#path.pop();
      } else {
        this.#absent(field, out);
      }
    }
    this.#owner = outerOwner;
    if (this.collectUnknown) this.#rest(schema, input, known);
    return out;
  }

  #typeMeta(schema: StructSchema, input: JSONRecord, out: Record<string, unknown>): number {
    let known = 0;
    for (const name of typeMetaFields) {
      const given = input[name];
      if (given === undefined) continue;
      known++;
      if (given === null || given === "") continue;
      if (typeof given !== "string") {
        this.#owner = schema;
        this.#path.push(name);
        throw this.#mismatchOf("string", given);
      }
      out[name] = given;
    }
    return known;
  }

  #field(field: FieldSchema, input: JSONRecord, out: Record<string, unknown>): void {
    let result = this.#member(field.schema, input, field.name);
    const isUnset = field.presence !== "given" && field.presence !== "or-null" && isZero(field.schema, result);
    if (isUnset) {
      if (this.fillDefaults && field.default !== undefined) result = cloneJSON(field.default);
      if (field.presence === "non-zero" && isZero(field.schema, result)) {
        if (this.collectUnknown && (typeof result === "object" || field.schema.type === "bytes")) markGivenEmpty(out, field.name);
        return;
      }
    }
    setKey(out, field.name, result);
  }

  #absent(field: FieldSchema, out: Record<string, unknown>): void {
    if (this.fillDefaults && field.default !== undefined) {
      if (field.presence === "non-zero" && isZero(field.schema, field.default)) return;
      setKey(out, field.name, cloneJSON(field.default));
    } else if (field.presence === "always") {
      // A struct's own `always` fields and defaults show even when the struct was left out.
      setKey(out, field.name, field.schema.type === "struct" ? this.struct(field.schema, emptyObject) : zeroOf(field.schema));
    } else if (field.presence === "or-null") {
      setKey(out, field.name, null);
    }
  }

  /** The member is neither null nor undefined. */
  #member(schema: Schema, owner: object, key: string | number): unknown {
    const value = (owner as JSONRecord)[key];
    switch (schema.type) {
      case "struct":
        return this.struct(schema, value);
      case "list": {
        if (!Array.isArray(value)) throw this.#mismatch(schema, value);
        const { items } = schema;
        const out: unknown[] = new Array(value.length);
        for (let i = 0; i < value.length; i++) {
          this.#path.push(i);
          out[i] = value[i] === null ? this.#zeroElement(items) : this.#member(items, value, i);
          this.#path.pop();
        }
        return out;
      }
      case "map":
        return this.#map(schema, value);
      default:
        return this.#scalar(schema, value, typeof value === "number" ? floatTextOf(owner, key) : undefined);
    }
  }

  #map(schema: MapSchema, value: unknown): Record<string, unknown> {
    if (typeof value !== "object" || value === null || Array.isArray(value)) throw this.#mismatch(schema, value);
    const out: Record<string, unknown> = {};
    for (const key of sortedKeys(value)) {
      const element = (value as JSONRecord)[key];
      this.#path.push(`.${key}`);
      setKey(out, key, element === null ? this.#zeroElement(schema.values) : this.#member(schema.values, value, key));
      this.#path.pop();
    }
    return out;
  }

  #zeroElement(schema: Schema): unknown {
    if (schema.type === "struct") return this.struct(schema, emptyObject);
    // Inside lists and maps nothing is the same as empty: the stored form knows no difference.
    if (schema.type === "bytes") return "";
    return schema.type === "list" ? [] : schema.type === "map" ? {} : zeroOf(schema);
  }

  #scalar(schema: ScalarSchema, value: unknown, floatText: string | undefined): unknown {
    switch (schema.type) {
      case "string":
        if (typeof value !== "string") throw this.#mismatch(schema, value);
        return value;
      case "bool":
        if (typeof value !== "boolean") throw this.#mismatch(schema, value);
        return value;
      case "int32":
        return this.#integer(schema, value, int32Range, floatText);
      case "int64":
        // Only integers that a double cannot hold are bigints, and the parsers have checked their range.
        return typeof value === "bigint" ? value : this.#integer(schema, value, int64Range, floatText);
      case "double":
        if (typeof value === "bigint") return Number(value);
        if (typeof value !== "number") throw this.#mismatch(schema, value);
        return value;
      case "int-or-string":
        if (typeof value === "string") return value;
        return this.#integer(int32Schema, value, int32Range, floatText);
      case "quantity":
        if (typeof value === "bigint") return quantityText(String(value));
        if (typeof value !== "string" && typeof value !== "number") throw new SchemaError("TYPE_MISMATCH", quantityFormat);
        return quantityText(floatText ?? value);
      case "bytes":
        if (Array.isArray(value))
          return encodeBase64(Uint8Array.from(value, (byte, i) => this.#integer(byteSchema, byte ?? 0, [0, 255], floatTextOf(value, i))));
        return canonicalBase64(this.#text(schema, value));
      case "time":
        return canonicalTime(this.#text(stringSchema, value));
      case "micro-time":
        return canonicalMicroTime(this.#text(stringSchema, value));
      case "duration":
        return formatDurationNs(parseDurationNs(this.#text(stringSchema, value)));
      case "raw":
      case "json":
      case "fields":
        return value;
      case "schema-or-bool":
      case "schema-or-array":
      case "schema-or-strings":
        return this.#schemaForm(schema, value);
    }
  }

  #schemaForm(schema: ScalarSchema, value: unknown): unknown {
    const nested = schema.nested as StructSchema;
    if (schema.type === "schema-or-bool" && typeof value === "boolean") return value;
    if (schema.type === "schema-or-array" && Array.isArray(value)) return value.map((element) => this.struct(nested, element));
    if (schema.type === "schema-or-strings" && Array.isArray(value)) return value.map((element) => this.#text(stringSchema, element));
    if (schema.type === "schema-or-bool" && (typeof value !== "object" || Array.isArray(value))) {
      throw new SchemaError("TYPE_MISMATCH", "boolean or JSON schema expected");
    }
    return this.struct(nested, value);
  }

  #text(schema: ScalarSchema, value: unknown): string {
    if (typeof value !== "string") throw this.#mismatch(schema, value);
    return value;
  }

  #integer(schema: ScalarSchema, value: unknown, [min, max]: Range, floatText: string | undefined): number {
    if (typeof value !== "number" && typeof value !== "bigint") throw this.#mismatch(schema, value);
    if (floatText !== undefined) throw this.#mismatch(schema, value, `number ${floatText}`);
    if (typeof value === "bigint" || value < min || value > max)
      throw this.#mismatchOf(schema.goType, value, `number ${value}`, "OUT_OF_RANGE");
    if (!Number.isInteger(value)) throw this.#mismatch(schema, value, `number ${value}`);
    return value === 0 ? 0 : value; // no -0
  }

  #rest(schema: StructSchema, input: JSONRecord, known: number): void {
    let total = 0;
    for (const _ in input) total++;
    if (total === known) return;
    for (const key of Object.keys(input)) {
      if (schema.byName.has(key) || (schema.typeMeta && typeMetaFields.includes(key))) continue;
      if (this.strictErrors.length < strictErrorsMax) this.#noteUnknown(key);
    }
  }

  #noteUnknown(key: string): void {
    const text = `unknown field ${JSON.stringify(strictPath([...this.#path, key]))}`;
    if (!this.strictErrors.includes(text)) this.strictErrors.push(text);
  }

  #mismatch(schema: Schema, value: unknown, shown?: string): SchemaError {
    const error = this.#mismatchOf(schema.goType, value, shown);
    // These stand for types that read their own JSON, also in the converter.
    if (schema !== stringSchema && schema !== int32Schema) error.converterMessage = converterMessage(schema, value);
    return error;
  }

  #mismatchOf(goType: string, value: unknown, shown: string = jsonTypeName(value), code: SchemaErrorCode = "TYPE_MISMATCH"): SchemaError {
    // List positions and map keys are not part of upstream's field path.
    const path = this.#path.filter((step): step is string => typeof step === "string" && !step.startsWith("."));
    const where =
      this.#owner === undefined
        ? `Go value of type ${goType}`
        : `Go struct field ${this.#owner.goName}.${path.join(".")} of type ${goType}`;
    return new SchemaError(this.#owner === undefined ? "NO_OBJECT" : code, `json: cannot unmarshal ${shown} into ${where}`);
  }
}

const typeMetaFields: readonly string[] = ["kind", "apiVersion"];
const emptyObject: JSONRecord = Object.freeze({});
const stringSchema: ScalarSchema = { type: "string", goType: "string", name: undefined, strings: undefined, nested: undefined };
const int32Schema: ScalarSchema = { type: "int32", goType: "int32", name: undefined, strings: undefined, nested: undefined };
const byteSchema: ScalarSchema = { ...int32Schema, goType: "uint8" };
const int32Range: Range = [-0x80000000, 0x7fffffff];
const int64Range: Range = [-(2 ** 63), 2 ** 63 - 1024];

/** Go's zero time stands for none. */
function isZeroTime({ type }: Schema, value: unknown): boolean {
  return type === "time" ? value === "0001-01-01T00:00:00Z" : type === "micro-time" && value === "0001-01-01T00:00:00.000000Z";
}

/** Path steps as strict errors show them: `spec.containers[0].image`. Map keys come with a leading dot of their own. */
export function strictPath(path: readonly (string | number)[]): string {
  let text = "";
  for (const step of path) {
    if (typeof step === "number") text += `[${step}]`;
    else if (step.startsWith(".") && step.length > 1) text += text === "" ? step.slice(1) : step;
    else text += text === "" ? step : `.${step}`;
  }
  return text;
}

/** Source: k8s.io/apimachinery pkg/runtime/converter.go fromUnstructured. */
function converterMessage({ type, goType }: Schema, value: unknown): string {
  const isInteger = typeof value === "bigint" || Number.isInteger(value);
  const kinds: Readonly<Record<string, string>> = { array: "slice", object: "map", number: isInteger ? "int64" : "float64" };
  const from = kinds[jsonTypeName(value)] ?? jsonTypeName(value);
  if (type === "struct") return `cannot restore struct from: ${from}`;
  if (type === "map" || type === "list" || type === "bytes") return `cannot restore ${type === "map" ? type : "slice"} from ${from}`;
  const isConvertible = type === "string" ? isInteger : type !== "bool" && from === "float64";
  return isConvertible ? `cannot convert ${from} to ${goType}` : `unrecognized type: ${type === "double" ? "float64" : type}`;
}

function jsonTypeName(value: unknown): string {
  if (Array.isArray(value)) return "array";
  if (typeof value === "boolean") return "bool";
  if (typeof value === "bigint") return "number";
  return typeof value === "object" ? "object" : typeof value;
}

const quantityFormat = "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";

/** Clusters use few distinct quantities, and canonical forms are pure: a small memo saves most of the big-integer work. */
const quantityMemo = new Map<string, string>();
const quantityMemoMax = 2048;

export function quantityText(value: string | number): string {
  const text = String(value);
  const known = quantityMemo.get(text);
  if (known !== undefined) return known;
  let canonical: string;
  try {
    canonical = canonicalQuantity(text);
  } catch (error) {
    throw new SchemaError("TYPE_MISMATCH", messageOf(error), { cause: error });
  }
  if (quantityMemo.size >= quantityMemoMax) quantityMemo.clear();
  quantityMemo.set(text, canonical);
  return canonical;
}
