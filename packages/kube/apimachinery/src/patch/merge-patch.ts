// JSON merge patch, RFC 7386.
import { cloneJSON, isJSONObject, type JSONObject, type JSONValue, ownValue } from "../meta/json.js";
import { setKey } from "../schema/values.js";

/** The patched document; both arguments are left alone. */
export function applyMergePatch(document: JSONValue, patch: JSONValue): JSONValue {
  if (!isJSONObject(patch)) return cloneJSON(patch);
  const result: JSONObject = isJSONObject(document) ? { ...document } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else setKey(result, key, applyMergePatch(ownValue(result, key) ?? null, value));
  }
  return result;
}
