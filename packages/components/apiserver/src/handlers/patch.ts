// Patches: applied to the present state, then written like an update. Lost races are run again on the newer state.
// Source: k8s.io/apiserver pkg/endpoints/handlers/patch.go.

import {
  applyJSONPatch,
  applyMergePatch,
  applyStrategicMergePatch,
  isJSONObject,
  type JSONObject,
  type JSONValue,
  type KubernetesObject,
  metadataOf,
  newBadRequest,
  newUnsupportedMediaType,
  PatchError,
  patchErrorToStatus,
} from "@lenj/apimachinery";
import { findDuplicateKeys, parseExactJSON } from "@lenj/apimachinery/schema";
import { applyObject } from "./apply.js";
import { apiVersionOf, normalizePatched } from "./body.js";
import type { Call, PatchRequest } from "./call.js";
import type { HandlerContext } from "./handler-context.js";
import { type UpdateResult, updateObject } from "./update.js";

/** A JSON, merge or strategic merge patch. Throws StatusError BadRequest. */
export function parsePatch(text: string): JSONValue {
  try {
    const patch = parseExactJSON(text) as JSONValue;
    // Called for its limit on nesting.
    findDuplicateKeys(text);
    return patch;
  } catch (error) {
    throw newBadRequest(`error decoding patch: ${(error as Error).message}`);
  }
}

export async function patchObject(context: HandlerContext, call: Call, request: PatchRequest): Promise<UpdateResult> {
  call.audit.requestObject(() => request.patch);
  if (request.type === "apply") return applyObject(context, call, request);
  return updateObject(context, call, {
    options: request.options,
    makeNext: (old) => patched(call, old, request),
  });
}

/** `old` is in served form and the caller's own. */
function patched(call: Call, old: KubernetesObject, request: PatchRequest): KubernetesObject {
  const kind = call.endpoint.declaration.gvk;
  const document: JSONObject = { ...(old as JSONObject), kind: kind.kind, apiVersion: apiVersionOf(kind) };
  const result = applyPatch(call, document, request);
  if (!isJSONObject(result)) throw newBadRequest("the patched document is not an object");
  const object = normalizePatched(call, result as KubernetesObject, { kind, patchText: request.text }, request.options);
  const meta = metadataOf(object);
  if (meta.name !== call.name)
    throw newBadRequest(`the name of the object (${meta.name ?? ""}) does not match the name on the URL (${call.name})`);
  return object;
}

function applyPatch(call: Call, document: JSONObject, request: PatchRequest): JSONValue {
  try {
    switch (request.type) {
      case "json":
        return applyJSONPatch(document, request.patch);
      case "merge":
        if (!isJSONObject(request.patch)) throw new PatchError("MALFORMED", "error decoding patch: json: cannot unmarshal into a map");
        return applyMergePatch(document, request.patch);
      default: {
        const schema = call.endpoint.resource.codec.patchSchema(call.endpoint.declaration.gvk);
        if (schema === undefined)
          throw newUnsupportedMediaType(["application/json-patch+json", "application/merge-patch+json", "application/apply-patch+yaml"]);
        if (!isJSONObject(request.patch)) throw new PatchError("MALFORMED", "error decoding patch: json: cannot unmarshal into a map");
        return applyStrategicMergePatch(document, request.patch, schema);
      }
    }
  } catch (error) {
    if (error instanceof PatchError) throw patchErrorToStatus(error);
    throw error;
  }
}
