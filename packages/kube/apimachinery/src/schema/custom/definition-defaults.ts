// Defaults of a schema must be valid themselves, or every object that gets one would be broken.

import type { Steps } from "@lenj/base";
import { type FieldError, formatFieldError, invalid } from "../../field/field-error.js";
import type { FieldPath } from "../../field/path.js";
import { isJSONObject } from "../../meta/json.js";
import { compileRuleTree, runRules } from "./cel-rules.js";
import { celTypeOf } from "./cel-types.js";
import { validateEmbedded } from "./embedded.js";
import { additionalOf, itemsOf, type JSONSchemaProps, metaFields, propertyOf } from "./props.js";
import { createValueValidation } from "./value-rules.js";

/** `isInsideMeta` below apiVersion, kind and metadata, which are typed whatever the schema says. */
export function* checkDefaults(props: JSONSchemaProps, path: FieldPath, isInsideMeta = false, isRoot = true): Steps<FieldError[]> {
  if (props.properties !== undefined) yield;
  const isObject = isRoot || props["x-kubernetes-embedded-resource"] === true;
  const check = isInsideMeta && !isObject ? checkMetaDefault : checkDefault;
  const errors =
    props.default === undefined || props.default === null
      ? []
      : check(isRoot ? { ...props, "x-kubernetes-embedded-resource": true } : props, props.default, path.child("default"));
  const items = itemsOf(props);
  if (items !== undefined) errors.push(...(yield* checkDefaults(items, path.child("items"), isInsideMeta, false)));
  for (const [name, child] of Object.entries(props.properties ?? {})) {
    const isMeta = isObject ? metaFields.has(name) : isInsideMeta;
    errors.push(...(yield* checkDefaults(child, path.child("properties").key(name), isMeta, false)));
  }
  return errors;
}

function checkMetaDefault(props: JSONSchemaProps, value: unknown, path: FieldPath): FieldError[] {
  const errors = createValueValidation(props).validate(value, path.toString());
  return errors.length === 0 ? [] : [invalid(path, value, `must result in valid metadata: ${errors.map(formatFieldError).join(", ")}`)];
}

function checkDefault(props: JSONSchemaProps, value: unknown, path: FieldPath): FieldError[] {
  const unknown = hasUnknownFields(value, props) ? [invalid(path, value, "must not have unknown fields")] : [];
  const at = path.toString();
  const embedded = validateEmbedded(value, props, at);
  const errors = embedded.length > 0 ? embedded : createValueValidation(props).validate(value, at);
  // What is said of the whole value has no place of its own.
  if (errors.length > 0) return [...unknown, ...errors.map((error) => (error.field === "<nil>" ? { ...error, field: at } : error))];
  const type = celTypeOf(props, "selfType", props["x-kubernetes-embedded-resource"] === true);
  const rules = type && compileRuleTree(props, type);
  if (rules === undefined) return unknown;
  const found = runRules(rules, value).errors;
  return [...unknown, ...found.map((error) => ({ ...error, field: error.field === "<nil>" ? at : `${at}.${error.field}` }))];
}

function hasUnknownFields(value: unknown, props: JSONSchemaProps | undefined): boolean {
  if (Array.isArray(value)) return value.some((item) => hasUnknownFields(item, itemsOf(props)));
  if (!isJSONObject(value) || props === undefined) return false;
  const isEmbedded = props["x-kubernetes-embedded-resource"] === true;
  return Object.entries(value).some(([key, child]) => {
    const schema = propertyOf(props, key) ?? additionalOf(props);
    if (schema !== undefined) return hasUnknownFields(child, schema);
    const isOpen = props["x-kubernetes-preserve-unknown-fields"] === true || props.additionalProperties === true;
    return !isOpen && !(isEmbedded && metaFields.has(key));
  });
}
