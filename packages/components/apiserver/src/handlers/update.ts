// Replaces objects: PUT, and what patches end in.
// Source: k8s.io/apiserver pkg/endpoints/handlers/update.go, pkg/registry/generic/registry/store.go Update.
import {
  beforeUpdateInSteps,
  cloneJSON,
  field,
  isReadyForRemoval,
  isStatusError,
  type KubernetesObject,
  metadataOf,
  newConflict,
  newInvalid,
  newNotFound,
  optimisticLockMessage,
  type UpdateStrategy,
} from "@lenj/apimachinery";
import { CachedObject } from "../core/cached-object.js";
import { isStorageError } from "../core/storage.js";
import type { Change } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { admitWrite } from "./admit.js";
import { checkName } from "./body.js";
import { type Call, contextOf, groupResourceOf, type WriteOptions } from "./call.js";
import { createObject, writeOptionsDocument } from "./create.js";
import { type FinishWrite, nothingToFinish } from "./extension.js";
import type { HandlerContext } from "./handler-context.js";
import { keepTimesOfNoChange } from "./managed-fields.js";
import { dropRepeatedOwners } from "./owner-references.js";

export interface UpdateResult {
  readonly state: CachedObject;
  /** The object did not exist before. */
  readonly isNew: boolean;
}

/** Makes the new served object from a private copy of the present one. May run several times. */
export type MakeNext = (old: KubernetesObject) => KubernetesObject | Promise<KubernetesObject>;

export interface UpdateRequest {
  readonly options: WriteOptions;
  readonly makeNext: MakeNext;
  /** Default: the endpoint's. */
  readonly strategy?: UpdateStrategy;
  /** PATCH never creates by this way. */
  readonly mayCreate?: boolean;
  /** Server-side apply has settled who owns what already. */
  readonly hasManagedFields?: boolean;
}

/** PUT of `body` (served form, normal form). */
export function replaceObject(context: HandlerContext, call: Call, body: KubernetesObject, options: WriteOptions): Promise<UpdateResult> {
  checkName(body, call);
  dropRepeatedOwners(body, call.warnings, "as sent");
  return updateObject(context, call, {
    options,
    makeNext: () => cloneJSON(body),
    mayCreate: call.endpoint.declaration.allowCreateOnUpdate && call.endpoint.subresource === undefined,
  });
}

export async function updateObject(context: HandlerContext, call: Call, request: UpdateRequest): Promise<UpdateResult> {
  const { extension } = call.endpoint.resource;
  const store = storeOf(call.endpoint.resource);
  const key = store.keyOf(call.namespace, call.name);
  let finish: FinishWrite = nothingToFinish;
  let isCommitted = false;
  let planned: KubernetesObject | undefined;
  const settle = async (committed: boolean): Promise<void> => {
    const pending = finish;
    finish = nothingToFinish;
    await pending(committed);
  };
  const update = (dropsManagedFields: boolean): ReturnType<typeof store.update> =>
    store.update(
      key,
      async (current): Promise<Change> => {
        await settle(false);
        const prepared = await prepareUpdate(context, call, request, current);
        finish = prepared.finish;
        planned = prepared.object;
        if (dropsManagedFields) delete metadataOf(planned).managedFields;
        if (request.options.dryRun) return { keep: true };
        const isOver = extension?.isReadyForRemoval?.(prepared.object) ?? isReadyForRemoval(prepared.object);
        return isOver ? { remove: prepared.object } : { write: prepared.object };
      },
      call.signal,
    );
  try {
    const { state, change } = await update(false).catch((error: unknown) => {
      // As upstream, an object that fits only without its managed fields is stored without them, except by server-side apply.
      if (request.hasManagedFields === true || !isStorageError(error, "TOO_LARGE")) throw error;
      return update(true);
    });
    if (request.options.dryRun) {
      const object = call.endpoint.resource.codec.settle(planned as KubernetesObject, call.endpoint.declaration.gvk, true);
      return { state: new CachedObject(key, state.revision, object), isNew: false };
    }
    isCommitted = true;
    context.journal.record(call, "update", { state, change });
    if (change === "removed") await extension?.afterDelete?.(state.object);
    return { state, isNew: false };
  } catch (error) {
    if (request.mayCreate === true && isStatusError(error, "NotFound") && planned === undefined)
      return createInstead(context, call, request);
    throw error;
  } finally {
    await settle(isCommitted);
  }
}

async function createInstead(context: HandlerContext, call: Call, request: UpdateRequest): Promise<UpdateResult> {
  const object = await request.makeNext({});
  const meta = metadataOf(object);
  // A resourceVersion says that the client knew an object which is gone.
  if (meta.resourceVersion && meta.resourceVersion !== "0") throw newNotFound(groupResourceOf(call), call.name);
  delete meta.resourceVersion;
  if (meta.uid) throw newConflict(groupResourceOf(call), call.name, uidPreconditionText(meta.uid, ""));
  await call.authorize?.("create");
  return { state: await createObject(context, call, object, request.options), isNew: true };
}

async function prepareUpdate(
  context: HandlerContext,
  call: Call,
  request: UpdateRequest,
  current: CachedObject,
): Promise<{ object: KubernetesObject; finish: FinishWrite }> {
  const { declaration, resource, subresource } = call.endpoint;
  const { options } = request;
  const { slicer } = context;
  const [old, copy] = await slicer.stage(current.object, () => [cloneJSON(current.object), cloneJSON(current.object)] as const);
  const object = await slicer.stage(old, () => request.makeNext(copy));
  checkVersionAndIdentity(call, object, old);
  const admitted = await admitWrite(context, call, {
    operation: "UPDATE",
    object,
    oldObject: old,
    dryRun: options.dryRun,
    kind: declaration.gvk,
    options: writeOptionsDocument("UpdateOptions", options),
    track: async () => {
      if (request.hasManagedFields !== true) await context.managedFields.onUpdate(object, old, { call, options });
    },
  });
  const strategy = request.strategy ?? subresource?.strategy ?? declaration.strategy;
  const extension = subresource === undefined ? resource.extension : undefined;
  const finish = (await extension?.beginUpdate?.(object, old, call, options.dryRun)) ?? nothingToFinish;
  try {
    const steps = beforeUpdateInSteps(declaration, strategy, { object, old, context: contextOf(call, context, options.dryRun) });
    for (const warning of await slicer.run(object, steps, call.signal)) call.warnings.add(warning);
    keepTimesOfNoChange(object, old);
    await admitted.validate();
    return { object, finish };
  } catch (error) {
    await finish(false);
    throw error;
  }
}

/** The object must be based on the stored state, and be the same object. */
function checkVersionAndIdentity(call: Call, object: KubernetesObject, old: KubernetesObject): void {
  const { declaration } = call.endpoint;
  const meta = metadataOf(object);
  const oldMeta = metadataOf(old);
  if (meta.uid && meta.uid !== oldMeta.uid)
    throw newConflict(groupResourceOf(call), call.name, uidPreconditionText(meta.uid, oldMeta.uid ?? ""));
  if (!meta.resourceVersion || meta.resourceVersion === "0") {
    if (!declaration.allowUnconditionalUpdate) {
      throw newInvalid(declaration.gvk, call.name, [field.invalid("metadata.resourceVersion", 0, "must be specified for an update")]);
    }
    if (oldMeta.resourceVersion !== undefined) meta.resourceVersion = oldMeta.resourceVersion;
  } else if (meta.resourceVersion !== oldMeta.resourceVersion) {
    throw newConflict(groupResourceOf(call), call.name, optimisticLockMessage);
  }
}

function uidPreconditionText(wanted: string, present: string): string {
  return `Precondition failed: UID in precondition: ${wanted}, UID in object meta: ${present}`;
}
