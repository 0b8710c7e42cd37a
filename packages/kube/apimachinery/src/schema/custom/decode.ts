// JSON -> the normal form of a custom resource, in one pass: unknown fields pruned, nulls dropped or defaulted, metadata typed.
//
// Values are not checked against the schema here: the resource's validation does that and names every error.
// C1. Defaults come at every depth, in what was given and in defaults themselves, whatever the decode options say: upstream fills
//     them in on each decode, also of stored objects.
// C2. Keys come sorted. The result shares nothing with the input.
// C3. decode(decode(x)) equals decode(x).
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/schema/{pruning,defaulting,objectmeta}, customresource_handler.go.
import { formatBadValue } from "../../field/field-error.js";
import { type Decoded, decodeDeclared } from "../decode.js";
import { isSchemaError, SchemaError } from "../errors.js";
import type { CustomForm } from "../types.js";
import { setKey, sortedKeys } from "../values.js";
import { additionalOf, itemsOf, type JSONSchemaProps, metaFields, propertyOf } from "./props.js";

/** Deeper objects are refused: they cost stack, and no schema describes them. */
const depthMax = 1_000;
const unknownFieldsMax = 100;

/** Throws SchemaError TYPE_MISMATCH for an object without form or metadata that cannot be read, TOO_DEEP. */
export function decodeCustom(form: CustomForm, value: unknown): Decoded {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    const shown = Array.isArray(value) ? "array" : value === null ? "null" : typeof value;
    throw new SchemaError("TYPE_MISMATCH", `json: cannot unmarshal ${shown} into Go value of type map[string]interface {}`);
  }
  const input = value as Record<string, unknown>;
  for (const name of ["kind", "apiVersion"]) {
    const given = input[name];
    if (given !== undefined && typeof given !== "string") throw new SchemaError("TYPE_MISMATCH", accessorError(name, given, "string"));
  }
  const pass = new CustomPass(form);
  const object = pass.root(input);
  return { object, strictErrors: pass.strictErrors() };
}

/** How upstream's accessors word a value of another type. */
export function accessorError(path: string, value: unknown, expected: string): string {
  return `.${path} accessor error: ${typeof value === "string" ? value : formatBadValue(value)} is of the type ${goKind(value)}, expected ${expected}`;
}

function goKind(value: unknown): string {
  if (Array.isArray(value)) return "[]interface {}";
  if (value === null || value === undefined) return "<nil>";
  if (typeof value === "number") return Number.isInteger(value) ? "int64" : "float64";
  return { bigint: "int64", boolean: "bool", object: "map[string]interface {}" }[typeof value as string] ?? typeof value;
}

/** `prune` drops what the schema does not name; `keep` is below x-kubernetes-preserve-unknown-fields, until a property is named again. */
type Mode = "prune" | "keep";

class CustomPass {
  readonly #unknown = new Set<string>();
  readonly #metaUnknown: string[] = [];
  #depth = 0;
  /** Above zero inside a default: what it holds is not the client's mistake. */
  #silent = 0;

  constructor(private readonly form: CustomForm) {}

  root(input: Record<string, unknown>): Record<string, unknown> {
    const props = { ...(this.form.props ?? preserving), "x-kubernetes-embedded-resource": true };
    return this.#object(input, props, { path: "", mode: modeOf(props, "prune") });
  }

  strictErrors(): string[] {
    return [...this.#metaUnknown, ...[...this.#unknown].sort()].slice(0, unknownFieldsMax).map((path) => `unknown field "${path}"`);
  }

  #value(value: unknown, props: JSONSchemaProps | undefined, at: { path: string; mode: Mode }): unknown {
    if (typeof value !== "object" || value === null) return value;
    if (++this.#depth > depthMax) throw new SchemaError("TOO_DEEP", "exceeded max depth");
    const here = { path: at.path, mode: modeOf(props, at.mode) };
    let result: unknown;
    if (Array.isArray(value)) {
      const items = itemsOf(props);
      result = value.map((item, i) => {
        const path = `${at.path}[${i}]`;
        const isMissing = item === null && items?.nullable !== true && hasDefault(items);
        return isMissing ? this.#default(items, path) : this.#value(item, items, { path, mode: here.mode });
      });
    } else {
      result = this.#object(value as Record<string, unknown>, props, here);
    }
    this.#depth--;
    return result;
  }

  #object(input: Record<string, unknown>, props: JSONSchemaProps | undefined, at: { path: string; mode: Mode }): Record<string, unknown> {
    const out: Record<string, unknown> = {};
    const isEmbedded = props?.["x-kubernetes-embedded-resource"] === true;
    const isClosed = props?.additionalProperties === undefined;
    for (const key of keysWithDefaults(input, props)) {
      const path = at.path === "" ? key : `${at.path}.${key}`;
      const given = Object.hasOwn(input, key) ? input[key] : undefined;
      const property = propertyOf(props, key);
      const schema = property ?? additionalOf(props);
      if (given === undefined || (given === null && schema !== undefined && schema.nullable !== true)) {
        // Null for a field that may not be null says the same as nothing.
        const filled = given === null ? schema : property;
        if (hasDefault(filled)) setKey(out, key, this.#default(filled, path));
      } else if (isEmbedded && metaFields.has(key)) {
        const meta = this.#metaField(key, given, path);
        if (meta !== undefined) setKey(out, key, property === undefined ? meta : this.#value(meta, property, { path, mode: "keep" }));
      } else if (property !== undefined || !isClosed) {
        setKey(out, key, this.#value(given, schema, { path, mode: "prune" }));
      } else if (at.mode === "keep") {
        setKey(out, key, this.#value(given, undefined, { path, mode: "keep" }));
      } else if (this.#silent === 0) {
        this.#unknown.add(path);
      }
    }
    return out;
  }

  #default(property: JSONSchemaProps, path: string): unknown {
    this.#silent++;
    const value = this.#value(property.default, property, { path, mode: "prune" });
    this.#silent--;
    return value;
  }

  /** Metadata is typed like that of every object, at the root and in embedded resources. */
  #metaField(key: string, given: unknown, path: string): unknown {
    if (key !== "metadata") {
      if (typeof given === "string") return given;
      throw new SchemaError("TYPE_MISMATCH", `${path}: Invalid value: ${formatBadValue(given)}: must be a string`);
    }
    if (given === null) return undefined;
    try {
      const { object, strictErrors } = decodeDeclared(this.form.objectMeta, given, { unknownFields: true });
      if (object["creationTimestamp"] === null) delete object["creationTimestamp"];
      if (this.#silent === 0)
        for (const error of strictErrors) this.#metaUnknown.push(`${path}.${error.slice('unknown field "'.length, -1)}`);
      return object;
    } catch (error) {
      if (path === "metadata" || !(isSchemaError(error, "TYPE_MISMATCH") || isSchemaError(error, "OUT_OF_RANGE"))) throw error;
      throw new SchemaError("TYPE_MISMATCH", `${path}: Invalid value: ${formatBadValue(given)}: ${error.message}`, { cause: error });
    }
  }
}

/** What a definition without a schema allows: anything. */
const preserving: JSONSchemaProps = { type: "object", "x-kubernetes-preserve-unknown-fields": true };

function hasDefault(props: JSONSchemaProps | undefined): props is JSONSchemaProps {
  return props?.default !== undefined && props.default !== null;
}

function modeOf(props: JSONSchemaProps | undefined, inherited: Mode): Mode {
  return props?.["x-kubernetes-preserve-unknown-fields"] === true ? "keep" : inherited;
}

function keysWithDefaults(input: Record<string, unknown>, props: JSONSchemaProps | undefined): string[] {
  const keys = sortedKeys(input);
  const missing = defaultedKeys(props).filter((key) => !Object.hasOwn(input, key));
  return missing.length === 0 ? keys : [...keys, ...missing].sort();
}

const defaultedOf = new WeakMap<JSONSchemaProps, readonly string[]>();

function defaultedKeys(props: JSONSchemaProps | undefined): readonly string[] {
  if (props?.properties === undefined) return [];
  let keys = defaultedOf.get(props);
  if (keys === undefined) {
    keys = Object.entries(props.properties).flatMap(([key, { default: value }]) => (value === undefined || value === null ? [] : [key]));
    defaultedOf.set(props, keys);
  }
  return keys;
}
