// The description of custom resources, and of built-in kinds without one of their own.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { formatValue } from "../print/json.js";
import { sortedEntries } from "../print/order.js";
import { annotations, field, fields, indent, type Lines, labels } from "./lines.js";

export function describeGeneric(object: KubeObject): Lines {
  const { name, namespace, labels: _labels, annotations: _annotations, managedFields: _managedFields, ...metadata } = object.metadata ?? {};
  return [fields({ Name: name, Namespace: namespace }), labels(object), annotations(object), describeFields({ ...object, metadata })];
}

export function describeFields(object: object): Lines {
  return sortedEntries(object as Record<string, unknown>).map(([key, value]) => {
    if (typeof value !== "object" || value === null) return field(labelOf(key), formatValue(value));
    return [`${labelOf(key)}:`, indent([value].flat().map((item) => (isJSONObject(item) ? describeFields(item) : formatValue(item))))];
  });
}

/** "apiVersion" becomes "API Version". */
function labelOf(key: string): string {
  if (/[^A-Za-z-]/.test(key)) return key;
  const words = key.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|-+/g) ?? [];
  return words.map((word) => word.replace(/^(?:api|url|uid|guid)$|^./i, (start) => start.toUpperCase())).join(" ");
}
