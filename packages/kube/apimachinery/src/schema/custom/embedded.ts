// Objects inside custom resources name their kind and have valid metadata. Source: k8s.io/apiextensions-apiserver pkg/apiserver/schema/objectmeta.
import { type FieldError, invalid, required } from "../../field/field-error.js";
import { FieldPath } from "../../field/path.js";
import { isJSONObject } from "../../meta/json.js";
import type { ObjectMeta } from "../../meta/object.js";
import { isDNS1035Label, nameIsPathSegment } from "../../validation/names.js";
import { validateObjectMeta } from "../../validation/object-meta.js";
import { additionalOf, itemsOf, type JSONSchemaProps, propertyOf } from "./props.js";

/** Looks for x-kubernetes-embedded-resource below `value`; its path is "" for a whole object. */
export function validateEmbedded(value: unknown, props: JSONSchemaProps | undefined, path: string): FieldError[] {
  if (props === undefined) return [];
  if (Array.isArray(value)) return value.flatMap((item, i) => validateEmbedded(item, itemsOf(props), `${path}[${i}]`));
  if (!isJSONObject(value)) return [];
  const own = props["x-kubernetes-embedded-resource"] === true ? validateObject(value, path) : [];
  const below = Object.entries(value).flatMap(([key, child]) => {
    const property = propertyOf(props, key);
    if (property !== undefined) return validateEmbedded(child, property, path === "" ? key : `${path}.${key}`);
    return validateEmbedded(child, additionalOf(props), `${path}[${key}]`);
  });
  return [...own, ...below];
}

/** Objects are typed by decoding; defaults of a schema come as they are. */
function typeProblem(metadata: unknown): string | undefined {
  if (metadata === undefined || metadata === null) return undefined;
  const refusal = (value: unknown, place: string): string =>
    `json: cannot unmarshal ${Array.isArray(value) ? "array" : typeof value === "boolean" ? "bool" : typeof value} into Go ${place}`;
  if (!isJSONObject(metadata)) return refusal(metadata, "value of type v1.ObjectMeta");
  for (const name of ["name", "generateName", "namespace", "labels", "annotations"]) {
    const value = metadata[name] ?? undefined;
    const isMap = name === "labels" || name === "annotations";
    if (isMap && value !== undefined && !isJSONObject(value))
      return refusal(value, `struct field ObjectMeta.${name} of type map[string]string`);
    const wrong = (isMap ? Object.values(value ?? {}) : [value]).find((text) => typeof (text ?? "") !== "string");
    if (wrong !== undefined) return refusal(wrong, `struct field ObjectMeta.${name} of type string`);
  }
  return undefined;
}

function validateObject(value: Readonly<Record<string, unknown>>, base: string): FieldError[] {
  const at = (name: string): FieldPath => (base === "" ? FieldPath.of(name) : FieldPath.of(base, name));
  const { apiVersion, kind, metadata } = value;
  for (const [name, text] of Object.entries({ apiVersion, kind }))
    if (text !== undefined && typeof text !== "string") return [invalid(at(name), text, "must be a string")];
  const problem = typeProblem(metadata);
  if (problem !== undefined) return [invalid(at("metadata"), metadata, problem)];
  const errors: FieldError[] = [];
  if (apiVersion === undefined) errors.push(required(at("apiVersion")));
  if (kind === undefined) errors.push(required(at("kind")));
  if (apiVersion === "") errors.push(invalid(at("apiVersion"), "", "must not be empty"));
  else if (typeof apiVersion === "string" && apiVersion.split("/").length > 2)
    errors.push(invalid(at("apiVersion"), apiVersion, `unexpected GroupVersion string: ${apiVersion}`));
  if (kind === "") errors.push(invalid(at("kind"), "", "must not be empty"));
  else if (typeof kind === "string") {
    const messages = isDNS1035Label(kind.toLowerCase());
    if (messages.length > 0)
      errors.push(invalid(at("kind"), kind, `may have mixed case, but should otherwise match: ${messages.join(",")}`));
  }
  if (isJSONObject(metadata)) {
    const meta = { ...metadata, name: metadata["name"] || "fakename" } as ObjectMeta;
    errors.push(...validateObjectMeta(meta, { namespaced: Boolean(meta.namespace), validateName: nameIsPathSegment }, at("metadata")));
  }
  return errors;
}
