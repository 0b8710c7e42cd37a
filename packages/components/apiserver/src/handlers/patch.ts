// Patches: applied to the present state, then written like an update. Lost races are run again on the newer state.
// Source: k8s.io/apiserver pkg/endpoints/handlers/patch.go.

import {
  applyJSONPatch,
  applyMergePatch,
  applyStrategicMergePatch,
  cloneJSON,
  isJSONObject,
  type JSONObject,
  type JSONValue,
  type KubernetesObject,
  newBadRequest,
  newUnsupportedMediaType,
  PatchError,
  patchErrorToStatus,
} from "@lenj/apimachinery";
import { findDuplicateKeys, parseRequestJSON, strictPath } from "@lenj/apimachinery/schema";
import { invariant } from "@lenj/base";
import { appliedObject, applyObject } from "./apply.js";
import { apiVersionOf, checkName, normalizePatched, notAMap } from "./body.js";
import { type Call, kindOf, type PatchRequest } from "./call.js";
import type { HandlerContext } from "./handler-context.js";
import { type UpdateRequest, type UpdateResult, updateObject } from "./update.js";

const operationKeys: ReadonlySet<string> = new Set(["op", "path", "from", "value"]);

/** A JSON, merge or strategic merge patch. */
export function parsePatch(text: string): Pick<PatchRequest, "patch" | "strictProblems" | "syntaxError"> {
  try {
    const patch = parseRequestJSON(text) as JSONValue;
    const duplicates = [...new Set(findDuplicateKeys(text).map((path) => `duplicate field ${JSON.stringify(strictPath(path))}`))];
    if (!Array.isArray(patch)) return { patch, strictProblems: duplicates };
    const unknown = patch.flatMap((operation, position) =>
      Object.keys(isJSONObject(operation) ? operation : {})
        .filter((key) => !operationKeys.has(key))
        .map((key) => `unknown field ${JSON.stringify(`[${position}].${key}`)}`),
    );
    return { patch, strictProblems: [...unknown, ...duplicates].map((problem) => `json patch ${problem}`) };
  } catch (error) {
    return { patch: null, syntaxError: (error as Error).message };
  }
}

export async function patchObject(context: HandlerContext, call: Call, request: PatchRequest): Promise<UpdateResult> {
  const update = patchingBy(context, call, request);
  return request.type === "apply" ? applyObject(context, call, request, update) : updateObject(context, call, update);
}

export const unsupportedByCustomResources = (): Error =>
  newUnsupportedMediaType(["application/json-patch+json", "application/merge-patch+json", "application/apply-patch+yaml"]);

/** The patch as a change of an object of the endpoint's kind. */
export function patchingBy(context: HandlerContext, call: Call, request: PatchRequest): UpdateRequest {
  const { options, type } = request;
  // A custom resource has no strategic merge patch, and its subresources have none either.
  if (type === "strategic" && call.endpoint.declaration.definition !== undefined) throw unsupportedByCustomResources();
  call.audit.requestPatch(request.patch);
  if (type === "apply") return { options, hasManagedFields: true, makeNext: (live) => appliedObject(context, call, live, request) };
  return { options, makeNext: (old) => patched(call, old, request) };
}

/** `old` is in served form and the caller's own. */
function patched(call: Call, old: KubernetesObject, request: PatchRequest): KubernetesObject {
  const kind = kindOf(call);
  const document: JSONObject = { ...(old as JSONObject), kind: kind.kind, apiVersion: apiVersionOf(kind) };
  const result = applyPatch(call, document, request);
  if (!isJSONObject(result)) throw newBadRequest("the patched document is not an object");
  const object = normalizePatched(call, result as KubernetesObject, request);
  checkName(object, call);
  return object;
}

function applyPatch(call: Call, document: JSONObject, request: PatchRequest): JSONValue {
  if (request.syntaxError !== undefined)
    throw newBadRequest(`${request.type === "strategic" ? "" : "error decoding patch: "}${request.syntaxError}`);
  try {
    switch (request.type) {
      case "json":
        return applyJSONPatch(document, request.patch);
      case "merge":
        if (request.patch === null) throw new PatchError("MALFORMED", "Invalid JSON Patch");
        return applyMergePatch(document, mapOf(request.patch, "error decoding patch: "));
      default: {
        const schema = call.endpoint.resource.codec.patchSchema(kindOf(call));
        invariant(schema !== undefined, () => "a built-in kind has no patch schema");
        // Only this kind of patch takes 3.0 for an integer: the copy forgets how numbers were written.
        return applyStrategicMergePatch(document, mapOf(cloneJSON(request.patch) ?? {}, ""), schema);
      }
    }
  } catch (error) {
    if (error instanceof PatchError) throw patchErrorToStatus(error);
    throw error;
  }
}

function mapOf(patch: JSONValue, context: string): JSONObject {
  if (!isJSONObject(patch)) throw newBadRequest(context + notAMap(patch));
  return patch;
}
