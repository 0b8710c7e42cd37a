// Stores a new object. Source: k8s.io/apiserver pkg/registry/generic/registry/store.go Create.

import {
  cloneRequest,
  completeAsRead,
  initializeNewObject,
  isStatusError,
  type KubernetesObject,
  metadataOf,
  newAlreadyExists,
  newGenerateNameConflict,
  newPlainError,
  prepareCreate,
  type RequestContext,
  StatusError,
  validateCreateInSteps,
} from "@lenj/apimachinery";
import { CachedObject } from "../core/cached-object.js";
import { isStorageError } from "../core/storage.js";
import { type Call, contextOf, groupResourceOf } from "../handlers/call.js";
import { nothingToFinish } from "../handlers/extension.js";
import type { Check, RegistryContext, Validate } from "../handlers/handler-context.js";
import { storeOf } from "../resources/served-resources.js";
import { checkIsRevision } from "./preconditions.js";

/** Tries of a generated name before the client is told. Source: store.go maxNameGenerationCreateAttempts. */
const generatedNameAttempts = 8;

export interface Creation {
  readonly dryRun: boolean;
  readonly isUpdate: boolean;
  readonly check: Check;
  readonly validate: Validate;
  /** Server-side apply: an object that is too large with its managed fields is refused. */
  readonly needsManagedFields: boolean;
}

/** Takes `object` over. Returns the stored state; for a dry run the state that would have been stored, with revision 0. */
export async function createStored(
  context: RegistryContext,
  call: Call,
  object: KubernetesObject,
  creation: Creation,
): Promise<CachedObject> {
  if (creation.isUpdate) checkIsRevision(object.metadata?.resourceVersion);
  const requestContext = contextOf(call, context, creation.dryRun);
  const isGenerated = !object.metadata?.name && Boolean(object.metadata?.generateName);
  for (let attempt = 1; ; attempt += 1) {
    // Each name gets a copy. As upstream, that parts the labels of a Job from those of its template, so it gets no generated ones.
    const candidate = isGenerated ? cloneRequest(object) : object;
    initializeNewObject(candidate, requestContext);
    try {
      const state = await createOnce(context, call, candidate, creation, requestContext);
      if (!creation.dryRun) context.journal.record(call, "create", { state, change: "written" });
      return state;
    } catch (error) {
      if (!isStatusError(error, "AlreadyExists")) throw error;
      if (isGenerated && attempt < generatedNameAttempts) continue;
      const { name = "", generateName } = metadataOf(candidate);
      throw await explainExisting(call, candidate, generateName ? newGenerateNameConflict(groupResourceOf(call), name) : error);
    }
  }
}

async function createOnce(
  { slicer }: RegistryContext,
  call: Call,
  object: KubernetesObject,
  { check, validate, needsManagedFields, isUpdate }: Creation,
  requestContext: RequestContext,
): Promise<CachedObject> {
  const { declaration, resource, subresource } = call.endpoint;
  const extension = subresource === undefined ? resource.extension : undefined;
  const finish = (await extension?.beginCreate?.(object, call, requestContext.dryRun)) ?? nothingToFinish;
  let isCommitted = false;
  try {
    prepareCreate(declaration, object, requestContext);
    const steps = validateCreateInSteps(declaration, object, requestContext, await check(object));
    for (const warning of await slicer.run(object, steps, call.signal)) call.warnings.add(warning);
    await validate(object);
    completeAsRead(declaration, object, requestContext.dryRun);
    const store = storeOf(resource);
    const key = store.keyOf(call.namespace, object.metadata?.name ?? "");
    if (requestContext.dryRun) {
      if ((await store.get(key, call.signal)) !== undefined) throw newAlreadyExists(groupResourceOf(call), object.metadata?.name ?? "");
      return new CachedObject(key, 0, resource.codec.settle(await asReadBack(call, object), declaration.gvk, true));
    }
    // Upstream finds it when it stores the object, so other errors come first and a dry run passes.
    if (/^0*[1-9]\d*$/.test(object.metadata?.resourceVersion ?? "") && !isUpdate)
      throw newPlainError("resourceVersion should not be set on objects to be created");
    const created = await store.create(key, object, call.signal, declaration.isStoredWithoutDefaults).catch((error: unknown) => {
      // As upstream, an object that fits only without its managed fields is stored without them.
      if (needsManagedFields || !isStorageError(error, "TOO_LARGE")) throw error;
      delete metadataOf(object).managedFields;
      return store.create(key, object, call.signal);
    });
    isCommitted = true;
    return created;
  } finally {
    await finish(isCommitted);
  }
}

/** For a dry run: a custom resource after its way through the stored version, which prunes and adds defaults. */
export async function asReadBack(
  { endpoint: { declaration, resource }, signal }: Call,
  object: KubernetesObject,
): Promise<KubernetesObject> {
  return declaration.definition === undefined ? object : storeOf(resource).rehearse(object, signal);
}

/** Says so if the name is taken by an object that is terminating. */
async function explainExisting(call: Call, { metadata }: KubernetesObject, error: StatusError): Promise<StatusError> {
  const store = storeOf(call.endpoint.resource);
  // The name is taken, whether or not this read succeeds.
  const existing = await store.get(store.keyOf(call.namespace, metadata?.name ?? ""), call.signal).catch(() => undefined);
  if (!existing?.object.metadata?.deletionTimestamp) return error;
  return new StatusError({ ...error.status, message: `object is being deleted: ${error.status.message}` });
}
