// Whether a schema is structural: every value has one known shape, and junctors (allOf, anyOf, oneOf, not) only judge values.
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/schema/{validation,complete}.go.

import type { Steps } from "@lenj/base";
import { patternError } from "@lenj/cel/pattern";
import { type FieldError, forbidden, formatFieldError, invalid, required } from "../../field/field-error.js";
import type { FieldPath } from "../../field/path.js";
import { additionalOf, itemsOf, type JSONSchemaProps, propertyOf } from "./props.js";

/** All breaches, sorted by their text. `props` must be free of what definitions may never use ($ref, list forms of items…). */
export function* validateStructuralInSteps(props: JSONSchemaProps, path: FieldPath): Steps<FieldError[]> {
  const errors = [...(yield* checkNode(props, "root", path)), ...checkComplete(props, props, { shape: path, value: path })];
  return errors.sort((a, b) => (formatFieldError(a) < formatFieldError(b) ? -1 : 1));
}

type Level = "root" | "item" | "field";

const emptyTypeTexts: Readonly<Record<Level, string>> = {
  root: "must not be empty at the root",
  item: "must not be empty for specified array items",
  field: "must not be empty for specified object fields",
};

function* checkNode(props: JSONSchemaProps, level: Level, path: FieldPath): Steps<FieldError[]> {
  if (props.properties !== undefined) yield;
  const items = itemsOf(props);
  const additional = additionalOf(props);
  const errors: FieldError[] = [];
  if (props.type === "array" && items === undefined) errors.push(required(path.child("items"), "must be specified"));
  if (items !== undefined) errors.push(...(yield* checkNode(items, "item", path.child("items"))));
  for (const [name, property] of Object.entries(props.properties ?? {}))
    errors.push(...(yield* checkNode(property, "field", path.child("properties").key(name))));
  if (props.additionalProperties !== undefined && level === "root")
    errors.push(forbidden(path.child("additionalProperties"), "must not be used at the root"));
  if (additional !== undefined) errors.push(...(yield* checkNode(additional, "field", path.child("additionalProperties"))));
  errors.push(...checkIntOrString(props, path));
  errors.push(...checkValueRules(props, { anyOf: isIntOrString(props.anyOf), firstAllOf: isIntOrString(props.allOf?.[0]?.anyOf) }, path));
  errors.push(...checkType(props, level, path), ...checkMetaProperties(props, level, path));
  return errors;
}

function checkIntOrString(props: JSONSchemaProps, path: FieldPath): FieldError[] {
  if (props["x-kubernetes-int-or-string"] !== true) return [];
  return (["x-kubernetes-preserve-unknown-fields", "x-kubernetes-embedded-resource"] as const)
    .filter((name) => props[name] === true)
    .map((name) => invalid(path.child(name), true, "must be false if x-kubernetes-int-or-string is true"));
}

function checkType(props: JSONSchemaProps, level: Level, path: FieldPath): FieldError[] {
  const type = props.type ?? "";
  const at = path.child("type");
  const errors: FieldError[] = [];
  if (props["x-kubernetes-embedded-resource"] === true) {
    const why = "must be object if x-kubernetes-embedded-resource is true";
    if (type !== "object") errors.push(type === "" ? required(at, why) : invalid(at, type, why));
    if (props.additionalProperties !== undefined)
      errors.push(forbidden(path.child("additionalProperties"), "must not be used if x-kubernetes-embedded-resource is set"));
  } else if (type === "" && props["x-kubernetes-int-or-string"] !== true && props["x-kubernetes-preserve-unknown-fields"] !== true) {
    errors.push(required(at, emptyTypeTexts[level]));
  }
  if (level === "root" && type !== "" && type !== "object") errors.push(invalid(at, type, "must be object at the root"));
  return errors;
}

/** Every object has apiVersion, kind and metadata, so little may be said of them. */
function checkMetaProperties(props: JSONSchemaProps, level: Level, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  const isEmbedded = props["x-kubernetes-embedded-resource"] === true;
  const properties = path.child("properties");
  if (level === "root" || isEmbedded) {
    for (const name of ["kind", "apiVersion"]) {
      const property = propertyOf(props, name);
      if (property !== undefined && property.type !== "string")
        errors.push(invalid(properties.key(name).child("type"), property.type ?? "", "must be string"));
    }
    const metadata = propertyOf(props, "metadata");
    if (metadata !== undefined && metadata.type !== "object")
      errors.push(invalid(properties.key("metadata").child("type"), metadata.type ?? "", "must be object"));
    if (level === "root" && metadata !== undefined && !namesOnly(metadata)) {
      const why = "must not specify anything other than name and generateName, but metadata is implicitly specified";
      errors.push(forbidden(properties.key("metadata"), why));
    }
  }
  if (isEmbedded && props["x-kubernetes-preserve-unknown-fields"] !== true && Object.keys(props.properties ?? {}).length === 0) {
    const why = "must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields";
    errors.push(required(properties, why));
  }
  return errors;
}

function namesOnly(metadata: JSONSchemaProps): boolean {
  const { type: _type, default: _default, properties = {}, ...rest } = metadata;
  const others = Object.keys(properties).filter((name) => name !== "name" && name !== "generateName");
  return others.length === 0 && Object.values(rest).every((value) => value === undefined || isEmpty(value));
}

function isEmpty(value: unknown): boolean {
  return value === "" || value === false || (Array.isArray(value) && value.length === 0);
}

/** `anyOf: [{type: integer}, {type: string}]` says again what x-kubernetes-int-or-string says, and is the one place for a type in a junctor. */
function isIntOrString(branches: readonly JSONSchemaProps[] | undefined): boolean {
  return branches?.length === 2 && isOnlyType(branches[0], "integer") && isOnlyType(branches[1], "string");
}

function isOnlyType(props: JSONSchemaProps | undefined, type: string): boolean {
  const given = Object.entries(props ?? {}).filter(([, value]) => value !== undefined);
  return given.length === 1 && props?.type === type;
}

function checkValueRules(props: JSONSchemaProps, skip: { anyOf: boolean; firstAllOf: boolean }, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  const nested = { anyOf: false, firstAllOf: false };
  if (!skip.anyOf) props.anyOf?.forEach((branch, i) => void errors.push(...checkNested(branch, nested, path.child("anyOf").index(i))));
  props.allOf?.forEach((branch, i) => {
    const isException = skip.firstAllOf && i === 0;
    errors.push(...checkNested(branch, { anyOf: isException, firstAllOf: false }, path.child("allOf").index(i)));
  });
  props.oneOf?.forEach((branch, i) => void errors.push(...checkNested(branch, nested, path.child("oneOf").index(i))));
  if (props.not !== undefined) errors.push(...checkNested(props.not, nested, path.child("not")));
  const broken = props.pattern ? patternError(props.pattern) : undefined;
  if (broken !== undefined)
    errors.push(invalid(path.child("pattern"), props.pattern, `must be a valid regular expression, but isn't: ${broken}`));
  return errors;
}

/** What a schema below a junctor may not say, by the sentence upstream has for it. */
const forbiddenBelow: readonly (readonly [keyof JSONSchemaProps, string])[] = [
  ["type", "must be empty to be structural"],
  ["default", "must be undefined to be structural"],
  ["title", "must be empty to be structural"],
  ["description", "must be empty to be structural"],
  ["nullable", "must be false to be structural"],
  ["x-kubernetes-preserve-unknown-fields", "must be false to be structural"],
  ["x-kubernetes-embedded-resource", "must be false to be structural"],
  ["x-kubernetes-int-or-string", "must be false to be structural"],
  ["x-kubernetes-list-map-keys", "must be empty to be structural"],
  ["x-kubernetes-list-type", "must be undefined to be structural"],
  ["x-kubernetes-map-type", "must be undefined to be structural"],
  ["x-kubernetes-validations", "must be empty to be structural"],
];

function checkNested(props: JSONSchemaProps, skip: { anyOf: boolean; firstAllOf: boolean }, path: FieldPath): FieldError[] {
  const errors = checkValueRules(props, skip, path);
  const none = { anyOf: false, firstAllOf: false };
  const items = itemsOf(props);
  if (items !== undefined) errors.push(...checkNested(items, none, path.child("items")));
  for (const [name, property] of Object.entries(props.properties ?? {}))
    errors.push(...checkNested(property, none, path.child("properties").key(name)));
  if (props.additionalProperties !== undefined && props.additionalProperties !== false)
    errors.push(forbidden(path.child("additionalProperties"), "must be undefined to be structural"));
  for (const [name, why] of forbiddenBelow) {
    const value = props[name];
    if (value !== undefined && value !== null && (name.endsWith("-type") || name === "default" || !isEmpty(value)))
      errors.push(forbidden(path.child(name), why));
  }
  if (propertyOf(props, "metadata") !== undefined)
    errors.push(forbidden(path.child("properties").key("metadata"), "must not be specified in a nested context"));
  return errors;
}

interface Paths {
  readonly shape: FieldPath;
  readonly value: FieldPath;
}

/** What a junctor names must be shaped outside of it, too. `at.shape` leads to where that is missing. */
function checkComplete(value: JSONSchemaProps, shape: JSONSchemaProps, at: Paths): FieldError[] {
  const branches: [JSONSchemaProps, FieldPath][] = [];
  if (value.not !== undefined) branches.push([value.not, at.value.child("not")]);
  for (const junctor of ["allOf", "anyOf", "oneOf"] as const)
    value[junctor]?.forEach((branch, i) => void branches.push([branch, at.value.child(junctor).index(i)]));
  return branches.flatMap(([branch, path]) => checkShaped(branch, shape, { shape: at.shape, value: path }));
}

function checkShaped(value: JSONSchemaProps, shape: JSONSchemaProps | undefined, at: Paths): FieldError[] {
  if (shape === undefined) return [required(at.shape, `because it is defined in ${at.value.toString()}`)];
  const errors = checkComplete(value, shape, at);
  const items = itemsOf(value);
  if (items !== undefined)
    errors.push(...checkShaped(items, itemsOf(shape), { shape: at.shape.child("items"), value: at.value.child("items") }));
  for (const [name, property] of Object.entries(value.properties ?? {})) {
    const below = { shape: at.shape.child("properties").key(name), value: at.value.child("properties").key(name) };
    errors.push(...checkShaped(property, propertyOf(shape, name), below));
  }
  return errors;
}
