// What a schema of a definition may say at one place. Source: k8s.io/apiextensions-apiserver pkg/apis/apiextensions/validation.
import { succeeds, trimSpace } from "@lenj/base";
import { type FieldError, forbidden, invalid, notSupported, required } from "../../field/field-error.js";
import type { FieldPath } from "../../field/path.js";
import { isGivenEmpty } from "../../meta/given-empty.js";
import { findField } from "./field-path.js";
import { itemsOf, type JSONSchemaProps, propertyOf, type ValidationRule } from "./props.js";

export interface KeywordContext {
  readonly isRoot?: boolean;
  /** Within apiVersion, kind or metadata. */
  readonly isInsideMeta?: boolean;
  /** Why there may be no default here. */
  readonly noDefaults?: string;
}

const types = ["array", "boolean", "integer", "number", "object", "string"];

const unsupported = ["id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref"] as const;

export function checkNodeKeywords(props: JSONSchemaProps, path: FieldPath, context: KeywordContext): FieldError[] {
  const errors: FieldError[] = [];
  if (props.type && !types.includes(props.type)) errors.push(notSupported(path.child("type"), props.type, types));
  if (props.default !== undefined && context.noDefaults !== undefined)
    errors.push(forbidden(path.child("default"), `must not be set ${context.noDefaults}`));
  for (const name of unsupported)
    if (props[name] !== undefined || (name === "dependencies" && isGivenEmpty(props, name)))
      errors.push(forbidden(path.child(name), `${name} is not supported`));
  if (props.type === "null") errors.push(forbidden(path.child("type"), "type cannot be set to null, use nullable as an alternative"));
  if (Array.isArray(props.items)) errors.push(forbidden(path.child("items"), "items must be a schema object and not an array"));
  if (context.isInsideMeta === true && props["x-kubernetes-embedded-resource"] === true)
    errors.push(forbidden(path.child("x-kubernetes-embedded-resource"), "must not be used inside of resource meta"));
  if (props.uniqueItems === true)
    errors.push(forbidden(path.child("uniqueItems"), "uniqueItems cannot be set to true since the runtime complexity becomes quadratic"));
  if (props.additionalProperties !== undefined && props.additionalProperties !== true && Object.keys(props.properties ?? {}).length > 0)
    errors.push(forbidden(path.child("additionalProperties"), "additionalProperties and properties are mutual exclusive"));
  if (props["x-kubernetes-preserve-unknown-fields"] === false)
    errors.push(invalid(path.child("x-kubernetes-preserve-unknown-fields"), false, "must be true or undefined"));
  errors.push(...checkMapType(props, path), ...checkListType(props, path));
  for (const [i, rule] of (props["x-kubernetes-validations"] ?? []).entries())
    errors.push(...checkRuleFields(rule, props, path.child("x-kubernetes-validations").index(i)));
  return errors;
}

function typeError(props: JSONSchemaProps, path: FieldPath, expected: string, keyword: string): FieldError[] {
  const why = `must be ${expected} if ${keyword} is specified`;
  return [props.type ? invalid(path.child("type"), props.type, why) : required(path.child("type"), why)];
}

function checkMapType(props: JSONSchemaProps, path: FieldPath): FieldError[] {
  const mapType = props["x-kubernetes-map-type"];
  if (mapType === undefined) return [];
  const errors = props.type === "object" ? [] : typeError(props, path, "object", "x-kubernetes-map-type");
  return ["atomic", "granular"].includes(mapType)
    ? errors
    : [...errors, notSupported(path.child("x-kubernetes-map-type"), mapType, ["atomic", "granular"])];
}

function checkListType(props: JSONSchemaProps, path: FieldPath): FieldError[] {
  const listType = props["x-kubernetes-list-type"];
  const keys = props["x-kubernetes-list-map-keys"] ?? [];
  const at = path.child("x-kubernetes-list-type");
  const errors: FieldError[] = [];
  if (listType !== undefined && props.type !== "array") errors.push(...typeError(props, path, "array", "x-kubernetes-list-type"));
  else if (listType === "set") errors.push(...checkSetItems(itemsOf(props), path.child("items")));
  if (listType !== undefined && !["atomic", "set", "map"].includes(listType))
    errors.push(notSupported(at, listType, ["atomic", "set", "map"]));
  if (keys.length > 0 && listType !== "map") {
    const why = "must be map if x-kubernetes-list-map-keys is non-empty";
    errors.push(listType === undefined ? required(at, why) : invalid(at, listType, why));
  }
  if (listType === "map") errors.push(...checkListMap(props, keys, path));
  if ((listType === "map" || listType === "set") && itemsOf(props)?.nullable === true)
    errors.push(forbidden(path.child("items", "nullable"), `cannot be nullable when x-kubernetes-list-type is ${listType}`));
  return errors;
}

/** Elements of a set are compared as a whole, so none may be merged. */
function checkSetItems(items: JSONSchemaProps | undefined, path: FieldPath): FieldError[] {
  const why = "must be atomic as item of a list with x-kubernetes-list-type=set";
  const listType = items?.["x-kubernetes-list-type"];
  if (items?.type === "array" && listType !== undefined && listType !== "atomic")
    return [invalid(path.child("x-kubernetes-list-type"), listType, why)];
  if (items?.type === "object" && items["x-kubernetes-map-type"] !== "atomic")
    return [invalid(path.child("x-kubernetes-map-type"), listType, why)];
  return [];
}

function checkListMap(props: JSONSchemaProps, keys: readonly string[], path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  const keysPath = path.child("x-kubernetes-list-map-keys");
  const items = itemsOf(props);
  if (keys.length === 0) errors.push(required(keysPath, "must not be empty if x-kubernetes-list-type is map"));
  if (Array.isArray(props.items))
    return [...errors, invalid(path.child("items"), props.items, "must only have a single schema if x-kubernetes-list-type is map")];
  if (items === undefined) return [...errors, required(path.child("items"), "must have a schema if x-kubernetes-list-type is map")];
  if (items.type !== "object")
    return [
      ...errors,
      invalid(path.child("items", "type"), items.type ?? "", "must be object if parent array's x-kubernetes-list-type is map"),
    ];
  for (const [i, key] of keys.entries()) {
    const property = propertyOf(items, key);
    const at = path.child("items", "properties").key(key);
    if (property === undefined) errors.push(invalid(keysPath, keys, "entries must all be names of item properties"));
    else if (property.type === "array" || property.type === "object")
      errors.push(invalid(at.child("type"), items.type, "must be a scalar type if parent array's x-kubernetes-list-type is map"));
    if (keys.indexOf(key) < i) errors.push(invalid(keysPath, keys, "must not contain duplicate entries"));
    if (property === undefined) continue;
    const why = "this property is in x-kubernetes-list-map-keys, so it";
    if (items.required?.includes(key) !== true && property.default === undefined)
      errors.push(required(at.child("default"), `${why} must have a default or be a required property`));
    if (property.nullable === true) errors.push(forbidden(at.child("nullable"), `${why} cannot be nullable`));
  }
  return errors;
}

const reasons = ["FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"];
const hasBreak = (text: string): boolean => /[\n\r]/.test(text);

function checkRuleFields({ rule = "", message = "", ...more }: ValidationRule, props: JSONSchemaProps, path: FieldPath): FieldError[] {
  const { messageExpression = "", reason, fieldPath = "" } = more;
  const errors: FieldError[] = [];
  if (trimSpace(rule) === "") errors.push(required(path.child("rule"), "rule is not specified"));
  else if (message !== "" && trimSpace(message) === "")
    errors.push(invalid(path.child("message"), message, "must be non-empty if specified"));
  else if (hasBreak(trimSpace(message))) errors.push(invalid(path.child("message"), message, "must not contain line breaks"));
  else if (hasBreak(trimSpace(rule)) && message === "")
    errors.push(required(path.child("message"), "message must be specified if rule contains line breaks"));
  if (messageExpression !== "" && trimSpace(messageExpression) === "")
    errors.push(required(path.child("messageExpression"), "messageExpression must be non-empty if specified"));
  if (reason !== undefined && !reasons.includes(reason)) errors.push(notSupported(path.child("reason"), reason, reasons));
  const at = path.child("fieldPath");
  if (fieldPath !== "" && trimSpace(fieldPath) === "") errors.push(invalid(at, fieldPath, "must be non-empty if specified"));
  if (hasBreak(fieldPath)) errors.push(invalid(at, fieldPath, "must not contain line breaks"));
  if (fieldPath !== "" && !isField(fieldPath, props)) errors.push(invalid(at, fieldPath, "must be a valid path"));
  return errors;
}

function isField(path: string, props: JSONSchemaProps): boolean {
  return succeeds(() => findField(path, props));
}
