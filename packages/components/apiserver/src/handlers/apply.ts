// Server-side apply: a configuration is laid over what is there, or creates it. Source: k8s.io/apiserver pkg/endpoints/handlers/patch.go.
import {
  cloneJSON,
  type GroupVersionKind,
  isJSONObject,
  isStatusError,
  type KubernetesObject,
  metadataOf,
  newBadRequest,
  newConflict,
  newPlainError,
} from "@lenj/apimachinery";
import { isSchemaError } from "@lenj/apimachinery/schema";
import { equalJSON } from "@lenj/base";
import { apiVersionOf, checkName, newInvalidPatch, notAMap } from "./body.js";
import type { PatchRequest } from "./call.js";
import { type Call, groupResourceOf, kindOf, type WriteOptions } from "./call.js";
import { createObject } from "./create.js";
import type { HandlerContext } from "./handler-context.js";
import { isAbsence, type UpdateRequest, type UpdateResult, updateObject } from "./update.js";

/** `update` applies `request` to an object that exists. */
export async function applyObject(
  context: HandlerContext,
  call: Call,
  request: PatchRequest,
  update: UpdateRequest,
): Promise<UpdateResult> {
  const { options } = request;
  const { declaration, subresource } = call.endpoint;
  const mayCreate = subresource === undefined || subresource.createsOnApply === true || declaration.allowCreateOnUpdate;
  for (;;) {
    try {
      return await updateObject(context, call, update);
    } catch (error) {
      if (!isAbsence(error, call) || !mayCreate) throw error;
    }
    const object = await appliedObject(context, call, undefined, request);
    if (object.metadata?.uid) throw newConflict(groupResourceOf(call), call.name, uidWithoutObject(object.metadata.uid));

    try {
      return { state: await createObject(context, call, object, options, { hasManagedFields: true, isUpdate: true }), isNew: true };
    } catch (error) {
      // Someone else was quicker: apply on top of theirs.
      if (!isStatusError(error, "AlreadyExists")) throw error;
    }
  }
}

/** The merged object in normal form, with its owners. `live` is undefined if it does not exist. Throws StatusError Conflict among others. */
export async function appliedObject(
  context: HandlerContext,
  call: Call,
  live: KubernetesObject | undefined,
  request: PatchRequest,
): Promise<KubernetesObject> {
  const { options, force } = request;
  const gvk = kindOf(call);
  const config = checkedConfig(request, gvk);
  const { object: merged, isChanged } = await context.slicer.stage([live, config], () =>
    context.managedFields.apply(live, { call, options, config, force }),
  );
  noteStrictProblems(call, options, request.strictProblems ?? []);
  let object: KubernetesObject;
  try {
    // Upstream does not decode the merged object, so validation sees a null that other writes lose.
    const normalize = (): KubernetesObject => call.endpoint.resource.codec.normalize(merged, gvk, { keepsNulls: true }).object;
    // An object that stays as it is gets no defaults either. It may lack those of a version in which it is not stored.
    object = isChanged || live === undefined ? await context.slicer.stage(merged, normalize) : merged;
  } catch (error) {
    if (!isSchemaError(error)) throw error;
    if (error.code === "OUT_OF_RANGE") throw newInvalidPatch(request.text, error.message);
    const { namespace = "", name = "" } = merged.metadata ?? {};
    throw newPlainError(`failed to convert new object (${namespace}/${name}; ${formatKind(gvk)}) to proper version: ${error.message}`);
  }
  if (call.endpoint.declaration.definition !== undefined) {
    // Nor does it drop empty labels or annotations before the object is read back.
    const empty = Object.entries(merged.metadata ?? {}).filter(([, value]) => equalJSON(value, {}));
    Object.assign(metadataOf(object), cloneJSON(Object.fromEntries(empty)));
  }
  checkName(object, call);
  if (object.metadata?.managedFields?.length === 0) delete object.metadata.managedFields;
  return object;
}

function noteStrictProblems(call: Call, { fieldValidation }: WriteOptions, problems: readonly string[]): void {
  if (problems.length === 0 || fieldValidation === "Ignore") return;
  const text = `error converting YAML to JSON: yaml: unmarshal errors:\n  ${problems.join("\n  ")}`;
  if (fieldValidation === "Strict") throw newBadRequest(`error strict decoding YAML: ${text}`);
  for (const problem of problems) call.warnings.add(problem);
}

/** The configuration, when it is one of this endpoint's kind. */
function checkedConfig({ patch }: Pick<PatchRequest, "patch">, kind: GroupVersionKind): KubernetesObject {
  if (patch !== null && !isJSONObject(patch))
    throw newBadRequest(`error decoding YAML: error unmarshaling JSON: while decoding JSON: ${notAMap(patch)}`);
  const config = (patch ?? {}) as KubernetesObject;
  if (config.apiVersion !== apiVersionOf(kind) || config.kind !== kind.kind) {
    const [version = "", group = "", more] = String(config.apiVersion ?? "")
      .split("/")
      .reverse();
    throw newBadRequest(
      `invalid object type: ${more === undefined ? formatKind({ group, version, kind: config.kind ?? "" }) : "/, Kind="}`,
    );
  }
  if (config.metadata?.managedFields !== undefined && config.metadata.managedFields !== null)
    throw newBadRequest("metadata.managedFields must be nil");
  return config;
}

function formatKind({ group, version, kind }: GroupVersionKind): string {
  return `${group}/${version}, Kind=${kind}`;
}

function uidWithoutObject(uid: string): string {
  return `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
}
