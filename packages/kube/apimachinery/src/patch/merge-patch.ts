// JSON merge patch, RFC 7386, as the API server applies it: null also takes members out of the objects within a list.
import { withAllFloatsOf, withFloatsOf } from "@lenj/base";
import { cloneJSON, isJSONObject, type JSONObject, type JSONValue, ownValue, withoutNulls } from "../meta/json.js";
import { setKey } from "../schema/values.js";

/** The patched document; both arguments are left alone. The RFC takes lists as they are. */
export function applyMergePatch(document: JSONValue, patch: JSONValue, dialect: "api" | "rfc" = "api"): JSONValue {
  if (!isJSONObject(patch))
    return withAllFloatsOf(patch, cloneJSON(dialect === "rfc" || isJSONObject(document) ? patch : withoutNulls(patch)));
  const result: JSONObject = isJSONObject(document) ? { ...document } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else setKey(result, key, applyMergePatch(ownValue(result, key) ?? null, value, dialect));
  }
  return withFloatsOf(patch, result);
}
