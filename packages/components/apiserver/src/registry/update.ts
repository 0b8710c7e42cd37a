// Replaces a stored object. Source: k8s.io/apiserver pkg/registry/generic/registry/store.go Update.
import {
  cloneJSON,
  cloneRequest,
  completeAsRead,
  field,
  isReadyForRemoval,
  type KubernetesObject,
  metadataOf,
  newConflict,
  newInvalid,
  optimisticLockMessage,
  prepareUpdate,
  validateUpdateInSteps,
} from "@lenj/apimachinery";
import { CachedObject } from "../core/cached-object.js";
import { isStorageError } from "../core/storage.js";
import { type Call, contextOf, groupResourceOf } from "../handlers/call.js";
import { type FinishWrite, nothingToFinish } from "../handlers/extension.js";
import type { Check, RegistryContext, Validate } from "../handlers/handler-context.js";
import { keepTimesOfNoChange } from "../handlers/managed-fields.js";
import type { Change, ChangeResult } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { asReadBack } from "./create.js";
import { checkIsRevision, checkKeyName, newStoragePreconditionFailed, preconditionText } from "./preconditions.js";

export interface StoredUpdate {
  readonly dryRun: boolean;
  /** From the body of a PUT. A patch has no such precondition: validation refuses another UID. */
  readonly expected?: { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined } | undefined;
  /** Server-side apply: an object that is too large with its managed fields is refused. */
  readonly needsManagedFields: boolean;
  /** Makes the new object from a private copy of `old`. May run several times. */
  propose(
    copy: KubernetesObject,
    old: KubernetesObject,
  ): Promise<{ readonly object: KubernetesObject; readonly check?: Check; readonly validate: Validate }>;
}

/** Throws StatusError NotFound, Conflict or Invalid, or what `update` throws. */
export async function updateStored(context: RegistryContext, call: Call, update: StoredUpdate): Promise<CachedObject> {
  const { resource, declaration } = call.endpoint;
  const { extension } = resource;
  checkKeyName(call);
  const store = storeOf(resource);
  const key = store.keyOf(call.namespace, call.name);
  let finish: FinishWrite = nothingToFinish;
  let isCommitted = false;
  let planned: KubernetesObject = {};
  let baseRevision = 0;
  const settle = async (committed: boolean): Promise<void> => {
    const pending = finish;
    finish = nothingToFinish;
    await pending(committed);
  };
  const write = (dropsManagedFields: boolean): Promise<ChangeResult> =>
    store.update(
      key,
      async (current): Promise<Change> => {
        await settle(false);
        ({ finish, object: planned } = await planUpdate(context, call, update, current));
        baseRevision = current.revision;
        if (dropsManagedFields) delete metadataOf(planned).managedFields;
        if (update.dryRun) return { keep: true };
        return (extension?.isReadyForRemoval?.(planned) ?? isReadyForRemoval(planned)) ? { remove: current.object } : { write: planned };
      },
      call.signal,
    );
  try {
    const { state, change } = await write(false).catch((error: unknown) => {
      if (update.needsManagedFields || !isStorageError(error, "TOO_LARGE")) throw error;
      return write(true);
    });
    isCommitted = change !== "removed" && !update.dryRun;
    context.journal.record(call, "update", { state, change });
    if (isCommitted) return state;
    if (change === "removed") await extension?.afterDelete?.(state.object);
    // The object was never stored, so it keeps the resourceVersion on which it was based.
    const shown = update.dryRun && !isReadyForRemoval(planned) ? await asReadBack(call, planned) : planned;
    return new CachedObject(key, baseRevision, resource.codec.settle(shown, declaration.gvk, true));
  } finally {
    await settle(isCommitted);
  }
}

async function planUpdate(
  context: RegistryContext,
  call: Call,
  update: StoredUpdate,
  current: CachedObject,
): Promise<{ object: KubernetesObject; finish: FinishWrite }> {
  const { declaration, resource, subresource } = call.endpoint;
  const { slicer } = context;
  checkExpected(call, update, current);
  // A conversion may have marked the object with what this version cannot show.
  const cloneOld = declaration.storage?.conversion === undefined ? cloneJSON : cloneRequest;
  const [old, copy] = await slicer.stage(current.object, () => [cloneOld(current.object), cloneJSON(current.object)] as const);
  const { object, check, validate } = await update.propose(copy, old);
  checkVersion(call, object, old);
  const extension = subresource === undefined ? resource.extension : undefined;
  const stored = { ...old };
  // From here on, validating admission included, the old object is the one that a client would read.
  if (subresource === undefined) Object.assign(old, declaration.decorate?.(old));
  const finish = (await extension?.beginUpdate?.(object, old, call, update.dryRun)) ?? nothingToFinish;
  try {
    const strategy = subresource?.strategy ?? declaration.strategy;
    const objects = { object, old, context: contextOf(call, context, update.dryRun) };
    await slicer.stage(object, () => prepareUpdate(declaration, strategy, objects));
    const steps = validateUpdateInSteps(declaration, strategy, { ...objects, stored }, await check?.(object));
    for (const warning of await slicer.run(object, steps, call.signal)) call.warnings.add(warning);
    keepTimesOfNoChange(object, old);
    await validate(object);
    completeAsRead(declaration, object, update.dryRun);
    return { object, finish };
  } catch (error) {
    await finish(false);
    throw error;
  }
}

function checkExpected(call: Call, { expected = {}, dryRun }: StoredUpdate, { object, revision }: CachedObject): void {
  const { uid, resourceVersion } = expected;
  if (uid && uid !== object.metadata?.uid)
    throw newStoragePreconditionFailed(call, preconditionText("UID", uid, object.metadata?.uid), dryRun);
  // The cache is behind the client. The store tries again with the stored state, and admission sees only that attempt.
  if (Number(resourceVersion) > revision) throw newConflict(groupResourceOf(call), call.name, optimisticLockMessage);
}

/** The object must be based on the stored state. */
function checkVersion(call: Call, object: KubernetesObject, old: KubernetesObject): void {
  const subject = groupResourceOf(call);
  const meta = metadataOf(object);
  const { resourceVersion } = metadataOf(old);
  if (meta.resourceVersion && meta.resourceVersion !== "0") {
    checkIsRevision(meta.resourceVersion);
    if (meta.resourceVersion !== resourceVersion) throw newConflict(subject, call.name, optimisticLockMessage);
  } else if (!call.endpoint.declaration.allowUnconditionalUpdate) {
    const error = field.invalid("metadata.resourceVersion", 0, "must be specified for an update");
    throw newInvalid({ group: subject.group, kind: subject.resource }, call.name, [error]);
  } else if (resourceVersion !== undefined) meta.resourceVersion = resourceVersion;
}
