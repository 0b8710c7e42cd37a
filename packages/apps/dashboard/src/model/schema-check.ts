// Compares a value with an OpenAPI v3 schema: unknown fields, types and required fields. The API server checks the rest. Pure.
import { type GroupVersionKind, isJSONObject, ownValue } from "@lenj/apimachinery";

export interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly type?: string;
  readonly default?: unknown;
  readonly required?: readonly string[];
  readonly properties?: Schemas;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly "x-kubernetes-group-version-kind"?: readonly GroupVersionKind[];
  readonly "x-kubernetes-embedded-resource"?: boolean;
  readonly "x-kubernetes-int-or-string"?: boolean;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean;
}

export type Schemas = Readonly<Record<string, Schema>>;
export type Path = readonly (string | number)[];

export interface Violation {
  /** For a missing field, that of its parent. */
  readonly path: Path;
  readonly message: string;
}

export interface SchemaContext {
  /** The targets of references. */
  readonly schemas: Schemas;
  /** In a CRD, a default satisfies `required`, and an object without properties has no fields. Neither holds for a built-in type. */
  readonly isCustom: boolean;
}

const objectFields = ["apiVersion", "kind", "metadata"];

export function checkValue(value: unknown, schema: Schema, context: SchemaContext, path: Path = []): Violation[] {
  // The API server treats null as an absent field.
  if (value === null) return [];
  const reference = schema.$ref ?? schema.allOf?.[0]?.$ref;
  if (reference !== undefined)
    return checkValue(value, context.schemas[reference.replace(/.*\//, "")] ?? {}, { ...context, isCustom: false }, path);
  const [expected, actual] = [typesOf(schema), typeOf(value)];
  if (expected.length > 0 && !expected.some((type) => type === actual || (type === "number" && actual === "integer")))
    return [{ path, message: `${quote(path)} must be of type ${expected.join(" or ")}, not ${actual}` }];
  if (Array.isArray(value)) return value.flatMap((item, index) => checkValue(item, schema.items ?? {}, context, [...path, index]));
  return isJSONObject(value) && schema.type === "object" ? checkFields(value, schema, context, path) : [];
}

function checkFields(value: Readonly<Record<string, unknown>>, schema: Schema, context: SchemaContext, path: Path): Violation[] {
  const { properties, additionalProperties, required = [] } = schema;
  const isOpen = schema["x-kubernetes-preserve-unknown-fields"] || additionalProperties || (!properties && !context.isCustom);
  const missing = required
    .filter((name) => (ownValue(value, name) ?? (context.isCustom ? ownValue(properties, name)?.default : undefined)) === undefined)
    .map((name) => ({ path, message: `missing required field ${quote([...path, name])}` }));
  const present = Object.entries(value).flatMap(([name, item]) => {
    if (schema["x-kubernetes-embedded-resource"] && objectFields.includes(name)) return [];
    const at = [...path, name];
    const field = ownValue(properties, name) ?? additionalProperties;
    if (typeof field === "object") return checkValue(item, field, context, at);
    return isOpen ? [] : [{ path: at, message: `unknown field ${quote(at)}` }];
  });
  return [...missing, ...present];
}

/** Empty if any type is allowed. */
function typesOf(schema: Schema): string[] {
  if (schema["x-kubernetes-int-or-string"]) return ["integer", "string"];
  return schema.type === undefined ? (schema.oneOf ?? []).flatMap(({ type }) => type ?? []) : [schema.type];
}

const typeOf = (value: unknown): string => (Array.isArray(value) ? "array" : Number.isInteger(value) ? "integer" : typeof value);

/** As the API server writes it: "spec.containers[0].name". */
const quote = (path: Path): string =>
  JSON.stringify(path.map((step, index) => (typeof step === "number" ? `[${step}]` : index === 0 ? step : `.${step}`)).join(""));
