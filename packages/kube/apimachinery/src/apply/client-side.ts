// From kubectl's client-side apply to server-side apply, and back. kubectl keeps its last configuration in an annotation; whoever applies
// as "kubectl" takes over what that annotation names, and keeps it true for those who go on by the old way.
// Source: k8s.io/apimachinery pkg/util/managedfields/internal/lastapplied{manager,updater}.go.

import { utf8Length } from "@lenj/base/bytes";
import type { JSONObject, JSONValue } from "../meta/json.js";
import { isJSONObject } from "../meta/json.js";
import { parseExactJSON, stringifyExactJSON } from "../schema/exact-json.js";
import { sortedKeys } from "../schema/values.js";
import { checkType } from "./check.js";
import { compare } from "./compare.js";
import { difference, type FieldSet, isEmptySet, leaf } from "./field-set.js";
import { claimedFields } from "./owned-fields.js";
import type { Conflict } from "./ownership.js";
import { asMap, type Typed } from "./values.js";

export const clientSideManager = "kubectl";
const lastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";
/** Of all annotations together. */
const annotationsBytesMax = 256 * 1024;

/** The conflicts that are left when `live` still has what kubectl once applied. */
export function conflictsBesideLastApplied(conflicts: readonly Conflict[], live: Typed): Conflict[] {
  const applied = lastAppliedFields(live);
  return conflicts.map(({ owner, fields }) => ({ owner, fields: difference(fields, applied) })).filter(({ fields }) => !isEmptySet(fields));
}

/** Fields of the annotation's configuration that nobody changed since. None when there is no usable annotation. */
function lastAppliedFields(live: Typed): FieldSet {
  try {
    const value = parseExactJSON(annotationOf(live.value)) as unknown;
    if (!isJSONObject(value) || value["apiVersion"] !== live.value["apiVersion"]) return leaf;
    const last: Typed = { shape: live.shape, value };
    checkType(last);
    const { added, modified, removed } = compare(last, live);
    return [modified, added, removed].reduce(difference, claimedFields(last));
  } catch {
    return leaf; // no annotation, or not one of kubectl's
  }
}

/** `object` with the annotation for `config`, if it has one; itself otherwise. */
export function withLastApplied(object: JSONObject, config: JSONObject): JSONObject {
  if (annotationOf(object) === "") return object;
  const metadata = asMap(object["metadata"]) ?? {};
  const annotations = { ...asMap(metadata["annotations"]), [lastAppliedAnnotation]: `${sortedJSON(withoutAnnotation(config))}\n` };
  const size = Object.entries(annotations).reduce((sum, [name, text]) => sum + utf8Length(name) + utf8Length(String(text)), 0);
  if (size > annotationsBytesMax) delete (annotations as JSONObject)[lastAppliedAnnotation];
  return { ...object, metadata: { ...metadata, annotations } };
}

function annotationOf(object: JSONObject): string {
  const text = asMap(asMap(object["metadata"])?.["annotations"])?.[lastAppliedAnnotation];
  return typeof text === "string" ? text : "";
}

function withoutAnnotation(config: JSONObject): JSONObject {
  const metadata = asMap(config["metadata"]);
  if (metadata?.["annotations"] === undefined) return config;
  const { annotations, ...others } = metadata;
  if (annotations === null) return { ...config, metadata: others };
  const { [lastAppliedAnnotation]: _last, ...left } = asMap(annotations) ?? {};
  return { ...config, metadata: { ...others, annotations: left } };
}

/** JSON as Go writes maps: by key, and safe within HTML. */
export function sortedJSON(value: JSONValue): string {
  const text = stringifyExactJSON(withSortedKeys(value));
  return text.replace(/[<>&\u2028\u2029]/g, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function withSortedKeys(value: JSONValue): JSONValue {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (!isJSONObject(value)) return value;
  return Object.fromEntries(sortedKeys(value).map((key) => [key, withSortedKeys(value[key] as JSONValue)]));
}
