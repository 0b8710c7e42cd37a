// JSON -> the normal form of a custom resource, in one pass: unknown fields pruned, nulls dropped or defaulted, metadata typed.
//
// Values are not checked against the schema here: the resource's validation does that and names every error.
// C1. Defaults come at every depth, in what was given and in defaults themselves, whatever the decode options say: upstream fills
//     them in on each decode, also of stored objects.
// C2. Keys come sorted. The result shares nothing with the input.
// C3. decode(decode(x)) equals decode(x).
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/schema/{pruning,defaulting,objectmeta}, customresource_handler.go.
import { floatTextOf, succeeds, withFloatsOf } from "@lenj/base";
import { formatBadValue } from "../../field/field-error.js";
import { formatGoValue } from "../../meta/go-value.js";
import { isJSONObject } from "../../meta/json.js";
import { type Decoded, type DecodeOptions, decodeDeclared } from "../decode.js";
import { isSchemaError, SchemaError } from "../errors.js";
import type { CustomForm } from "../types.js";
import { setKey, sortedKeys } from "../values.js";
import { additionalOf, itemsOf, type JSONSchemaProps, metaFields, propertyOf } from "./props.js";

/** Deeper objects are refused: they cost stack, and no schema describes them. */
const depthMax = 1_000;
const unknownFieldsMax = 100;

/** Throws SchemaError TYPE_MISMATCH for an object without form or metadata that cannot be read, TOO_DEEP. */
export function decodeCustom(form: CustomForm, value: unknown, options: DecodeOptions): Decoded {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    const shown = Array.isArray(value) ? "array" : value === null ? "null" : typeof value;
    throw new SchemaError("TYPE_MISMATCH", `json: cannot unmarshal ${shown} into Go value of type map[string]interface {}`);
  }
  const input = value as Record<string, unknown>;
  for (const name of ["kind", "apiVersion"]) {
    const given = input[name];
    if (given !== undefined && typeof given !== "string") throw new SchemaError("TYPE_MISMATCH", accessorError(name, given, "string"));
  }
  const pass = new CustomPass(form, options);
  const object = pass.root(input);
  const { metadata } = object;
  if (options.repairsMetadata === true && isJSONObject(metadata) && !metadata["generation"])
    object["metadata"] = decodeDeclared(form.objectMeta, { ...metadata, generation: 1 }, {}).object;
  return { object, strictErrors: pass.strictErrors() };
}

/** How upstream's accessors word a value of another type. */
export function accessorError(path: string, value: unknown, expected: string, kind: string = goKind(value)): string {
  return `.${path} accessor error: ${formatGoValue(value)} is of the type ${kind}, expected ${expected}`;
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
  readonly #embeddedMetaUnknown: string[] = [];
  #depth = 0;
  /** Above zero inside a default: what it holds is not the client's mistake. */
  #silent = 0;
  /** Above zero inside metadata, which the schema gives defaults but does not prune. */
  #insideMeta = 0;

  constructor(
    private readonly form: CustomForm,
    private readonly options: DecodeOptions,
  ) {}

  root(input: Record<string, unknown>): Record<string, unknown> {
    const props = { ...(this.form.props ?? preserving), "x-kubernetes-embedded-resource": true };
    return this.#object(input, props, { path: "", mode: modeOf(props, "prune") });
  }

  strictErrors(): string[] {
    return [...this.#metaUnknown, ...[...this.#unknown].sort(), ...this.#embeddedMetaUnknown.sort()]
      .slice(0, unknownFieldsMax)
      .map((path) => `unknown field "${path}"`);
  }

  #value(value: unknown, props: JSONSchemaProps | undefined, at: { path: string; mode: Mode }): unknown {
    if (typeof value !== "object" || value === null) return value;
    if (++this.#depth > depthMax) throw new SchemaError("TOO_DEEP", "exceeded max depth");
    const here = { path: at.path, mode: modeOf(props, at.mode) };
    let result: unknown;
    if (Array.isArray(value)) {
      const items = itemsOf(props);
      result = value.map((item, i) => {
        checkFinite(value, i);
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
      checkFinite(input, key);
      const property = propertyOf(props, key);
      const schema = property ?? additionalOf(props);
      // Null for a field that may not be null says the same as nothing.
      const isUnset = given === undefined || (given === null && schema !== undefined && schema.nullable !== true);
      if (isEmbedded && metaFields.has(key)) {
        const meta = this.#metaField(key, isUnset ? (property?.default ?? undefined) : given, property, { path, isDefault: isUnset });
        if (meta !== undefined) setKey(out, key, meta);
      } else if (isUnset) {
        const filled = given === null ? schema : property;
        if (hasDefault(filled)) setKey(out, key, this.#default(filled, path));
        else if (given === null && this.options.keepsNulls === true) setKey(out, key, null);
      } else if (property !== undefined || !isClosed) {
        setKey(out, key, this.#value(given, schema, { path, mode: "prune" }));
      } else if (at.mode === "keep" || this.#insideMeta > 0) {
        setKey(out, key, this.#value(given, undefined, { path, mode: "keep" }));
      } else if (this.#silent === 0) {
        this.#unknown.add(path);
      }
    }
    return withFloatsOf(input, out);
  }

  #default(property: JSONSchemaProps, path: string): unknown {
    this.#silent++;
    const value = this.#value(property.default, property, { path, mode: "prune" });
    this.#silent--;
    return value;
  }

  /** Metadata is typed like that of every object, at the root and in embedded resources. */
  #metaField(key: string, given: unknown, props: JSONSchemaProps | undefined, at: { path: string; isDefault: boolean }): unknown {
    const { path } = at;
    if (given === undefined) return undefined;
    if (key !== "metadata") {
      if (typeof given === "string") return given;
      if (this.options.repairsMetadata === true) return undefined;
      throw new SchemaError("TYPE_MISMATCH", `${path}: Invalid value: ${formatBadValue(given)}: must be a string`);
    }
    if (given === null) return path === "metadata" ? undefined : {};
    const isRepaired = this.options.repairsMetadata === true;
    if (isRepaired && path !== "metadata" && !isJSONObject(given)) return given;
    const metadata = this.#objectMeta(given, path, at.isDefault);
    if (props?.properties === undefined) return metadata;
    this.#insideMeta++;
    const defaulted = this.#value(metadata, props, { path, mode: "keep" });
    this.#insideMeta--;
    // A default for a field that metadata does not have has no effect.
    return this.#objectMeta(defaulted, path, true);
  }

  #objectMeta(given: unknown, path: string, isSilent: boolean): Record<string, unknown> {
    const { objectMeta } = this.form;
    try {
      // The copy has no marks: upstream prints metadata again before it reads it, so 1.0 is an integer here.
      const { object, strictErrors } = decodeDeclared(objectMeta, isJSONObject(given) ? { ...given } : given, { unknownFields: true });
      if (object["creationTimestamp"] === null) delete object["creationTimestamp"];
      const unknown = path === "metadata" ? this.#metaUnknown : this.#embeddedMetaUnknown;
      if (this.#silent === 0 && !isSilent)
        for (const error of strictErrors) unknown.push(`${path}.${error.slice('unknown field "'.length, -1)}`);
      return object;
    } catch (error) {
      if (!isSchemaError(error) || error.code === "TOO_DEEP") throw error;
      if (this.options.repairsMetadata === true && isJSONObject(given)) {
        const sound = Object.entries(given).filter(([name, value]) => succeeds(() => decodeDeclared(objectMeta, { [name]: value }, {})));
        return this.#objectMeta(Object.fromEntries(sound), path, true);
      }
      if (path === "metadata") throw error.code === "NO_OBJECT" ? new SchemaError("TYPE_MISMATCH", error.message) : error;
      throw new SchemaError("TYPE_MISMATCH", `${path}: Invalid value: ${formatBadValue(given)}: ${error.message}`, { cause: error });
    }
  }
}

/** What a definition without a schema allows: anything. */
const preserving: JSONSchemaProps = { type: "object", "x-kubernetes-preserve-unknown-fields": true };

function checkFinite(owner: object, key: string | number): void {
  const value: unknown = Reflect.get(owner, key);
  if (value === Infinity || value === -Infinity)
    throw new SchemaError(
      "TYPE_MISMATCH",
      `json: cannot unmarshal number ${floatTextOf(owner, key) ?? value} into Go value of type float64`,
    );
}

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
