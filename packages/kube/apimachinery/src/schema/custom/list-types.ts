// Lists that are sets or maps hold no element twice. Source: k8s.io/apiextensions-apiserver pkg/apiserver/schema/listtype.
import { duplicate, type FieldError, invalid } from "../../field/field-error.js";
import { isJSONObject } from "../../meta/json.js";
import { stringifyExactJSON } from "../exact-json.js";
import { additionalOf, itemsOf, type JSONSchemaProps, propertyOf } from "./props.js";

/** `path` is that of `value`; "" for a whole object. */
export function validateListTypes(value: unknown, props: JSONSchemaProps | undefined, path: string): FieldError[] {
  if (props === undefined) return [];
  if (Array.isArray(value)) {
    const items = itemsOf(props);
    return [...duplicates(value, props, path), ...value.flatMap((item, i) => validateListTypes(item, items, `${path}[${i}]`))];
  }
  if (!isJSONObject(value)) return [];
  return Object.entries(value).flatMap(([key, child]) => {
    const property = propertyOf(props, key);
    if (property !== undefined) return validateListTypes(child, property, path === "" ? key : `${path}.${key}`);
    return validateListTypes(child, additionalOf(props), `${path}[${key}]`);
  });
}

function duplicates(list: readonly unknown[], props: JSONSchemaProps, path: string): FieldError[] {
  if (props["x-kubernetes-list-type"] === "set") return repeated(list).map((i) => duplicate(`${path}[${i}]`, list[i]));
  if (props["x-kubernetes-list-type"] !== "map") return [];
  const stranger = list.findIndex((item) => item !== null && !isJSONObject(item));
  if (stranger >= 0) return [invalid(`${path}[${stranger}]`, list[stranger], "must be an object for an array of list-type map")];
  const names = props["x-kubernetes-list-map-keys"] ?? [];
  const keys = list.map((item) => {
    const given = (item ?? {}) as Record<string, unknown>;
    return Object.fromEntries(names.filter((name) => Object.hasOwn(given, name)).map((name) => [name, given[name]]));
  });
  return repeated(keys).map((i) => duplicate(`${path}[${i}]`, keys[i]));
}

/** Position of the second of each group of equal values. */
function repeated(list: readonly unknown[]): number[] {
  const counts = new Map<string, number>();
  const found: number[] = [];
  for (const [i, item] of list.entries()) {
    // Keys come sorted out of decoding, so equal values have equal text.
    const text = stringifyExactJSON(item);
    const count = (counts.get(text) ?? 0) + 1;
    counts.set(text, count);
    if (count === 2) found.push(i);
  }
  return found;
}
