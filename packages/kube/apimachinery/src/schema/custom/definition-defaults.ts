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

/** Puts a value below apiVersion, kind or metadata into an object at its place. */
type Surround = (value: unknown) => object;

/** `surround` is set below apiVersion, kind and metadata, which are typed whatever the schema says. */
export function* checkDefaults(props: JSONSchemaProps, path: FieldPath, surround?: Surround, isRoot = true): Steps<FieldError[]> {
  if (props.properties !== undefined) yield;
  const isObject = isRoot || props["x-kubernetes-embedded-resource"] === true;
  const around = isObject ? undefined : surround;
  const errors: FieldError[] = [];
  if (props.default !== undefined && props.default !== null) {
    const at = path.child("default");
    if (around !== undefined) errors.push(...checkMetaDefault(props, around, at));
    else errors.push(...checkDefault(isRoot ? { ...props, "x-kubernetes-embedded-resource": true } : props, props.default, at));
  }
  const items = itemsOf(props);
  if (items !== undefined)
    errors.push(...(yield* checkDefaults(items, path.child("items"), around && ((value) => around([value])), false)));
  for (const [name, child] of Object.entries(props.properties ?? {})) {
    const parent = isObject && metaFields.has(name) ? typed : around;
    errors.push(
      ...(yield* checkDefaults(child, path.child("properties").key(name), parent && ((value) => parent({ [name]: value })), false)),
    );
  }
  return errors;
}

const typed: Surround = (fields) => ({ apiVersion: "validation/v1", kind: "Validation", ...(fields as object) });

function checkMetaDefault(props: JSONSchemaProps, surround: Surround, path: FieldPath): FieldError[] {
  const texts = validateEmbedded(surround(props.default), { "x-kubernetes-embedded-resource": true }, "").map(formatFieldError);
  if (texts.length === 0) return checkValue(props, props.default, path);
  return [invalid(path, props.default, `must result in valid metadata: ${texts.length === 1 ? texts[0] : `[${texts.join(", ")}]`}`)];
}

function checkDefault(props: JSONSchemaProps, value: unknown, path: FieldPath): FieldError[] {
  const unknown = hasUnknownFields(value, props) ? [invalid(path, value, "must not have unknown fields")] : [];
  const embedded = validateEmbedded(value, props, path.toString());
  return [...unknown, ...(embedded.length > 0 ? embedded : checkValue(props, value, path))];
}

function checkValue(props: JSONSchemaProps, value: unknown, path: FieldPath): FieldError[] {
  const at = path.toString();
  const errors = createValueValidation(props, true).validate(value, at);
  // What is said of the whole value has no place of its own.
  if (errors.length > 0) return errors.map((error) => (error.field === "<nil>" ? { ...error, field: at } : error));
  const type = celTypeOf(props, "selfType", props["x-kubernetes-embedded-resource"] === true);
  const rules = type && compileRuleTree(props, type);
  if (rules === undefined) return [];
  // A default must be valid in a new object, and in an update that keeps it.
  const updated = runRules(rules, value, { old: value, path: at }).errors;
  return updated.length > 0 ? updated : runRules(rules, value, { path: at }).errors;
}

/** `isKept` for the items of a list that preserves unknown fields. */
function hasUnknownFields(value: unknown, props: JSONSchemaProps | undefined, isKept = false): boolean {
  const isOpen = isKept || props?.["x-kubernetes-preserve-unknown-fields"] === true;
  if (Array.isArray(value)) return value.some((item) => hasUnknownFields(item, itemsOf(props), isOpen));
  if (!isJSONObject(value)) return false;
  return Object.entries(value).some(([key, child]) => {
    if (props?.["x-kubernetes-embedded-resource"] === true && metaFields.has(key)) return false;
    const property = propertyOf(props, key);
    if (property === undefined && props?.additionalProperties === undefined) return !isOpen;
    return hasUnknownFields(child, property ?? additionalOf(props));
  });
}
