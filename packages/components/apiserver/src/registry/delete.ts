// Deletes stored objects. Source: k8s.io/apiserver pkg/registry/generic/registry/store.go Delete, DeleteCollection.
import {
  beforeDelete,
  cloneJSON,
  cloneRequest,
  type DeleteOptions,
  type DeleteOutcome,
  hasReason,
  type KubernetesObject,
} from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import { CachedObject } from "../core/cached-object.js";
import { type Call, contextOf } from "../handlers/call.js";
import type { RegistryContext } from "../handlers/handler-context.js";
import type { Change, ChangeResult } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { checkKeyName, newStoragePreconditionFailed, preconditionText } from "./preconditions.js";

const overlappingDeletionsMax = 64;

export interface Deletion {
  readonly options: DeleteOptions;
  /** Runs before each write, with the options as the kind completed them. Absent where the client asked for no DELETE. */
  readonly admit?: (old: KubernetesObject, options: DeleteOptions) => Promise<void>;
}

export interface DeleteResult {
  /** The last state for objects that are gone, else the state that waits for its end. */
  readonly state: CachedObject;
  readonly isGone: boolean;
  /** The response is an empty object of the kind. */
  readonly isBlank?: boolean;
}

/** `known` is a state that the caller has just written, which the cache may still lack. */
export async function deleteStored(context: RegistryContext, call: Call, deletion: Deletion, known?: CachedObject): Promise<DeleteResult> {
  const { declaration, resource } = call.endpoint;
  const { extension } = resource;
  checkKeyName(call);
  const store = storeOf(resource);
  const key = store.keyOf(call.namespace, call.name);
  const dryRun = (deletion.options.dryRun ?? []).length > 0;
  const requestContext = contextOf(call, context, dryRun);
  let plan!: { object: KubernetesObject; options: DeleteOptions; outcome: DeleteOutcome };
  const mutate = async (current: CachedObject): Promise<Change> => {
    const [object, options] = [cloneRequest(current.object), cloneJSON(deletion.options)];
    const outcome =
      extension?.beforeDelete?.(object, options, requestContext) ?? beforeDelete(declaration, object, options, requestContext);
    plan = { object: outcome === "remove" || outcome === "pending" ? current.object : object, options, outcome };
    if (outcome === "pending") return { keep: true };
    await deletion.admit?.(current.object, options);
    if (dryRun) return { keep: true };
    if (dropsLastFinalizer(plan) && options.preconditions?.resourceVersion !== undefined)
      throw newStoragePreconditionFailed(call, preconditionText("ResourceVersion", "", current.object.metadata?.resourceVersion));
    return outcome === "remove" ? { remove: current.object } : { write: object };
  };
  let result = await store.update(key, mutate, call.signal, known);
  const isGone = plan.outcome === "remove" || plan.outcome === "updateAndRemove";
  if (dryRun) return { state: new CachedObject(key, result.state.revision, plan.object), isGone, isBlank: dropsLastFinalizer(plan) };
  context.journal.record(call, "delete", result);
  if (plan.outcome === "updateAndRemove") {
    result = await removeMarked(call, { ...deletion, options: plan.options }, result.state);
    context.journal.record(call, "delete", result);
  }
  if (result.change === "removed") await extension?.afterDelete?.(result.state.object);
  return { state: result.state, isGone };
}

/** Upstream goes on with an empty object then: a dry run responds with it, and a precondition takes its resourceVersion. */
const dropsLastFinalizer = ({ object, outcome }: { object: KubernetesObject; outcome: DeleteOutcome }): boolean =>
  outcome === "remove" && Boolean(object.metadata?.finalizers?.length);

/** The second write of a deletion without a grace period. Others react to the first, and may remove the object sooner. */
async function removeMarked(call: Call, { options, admit }: Deletion, marked: CachedObject): Promise<ChangeResult> {
  const { uid, resourceVersion = "" } = marked.object.metadata ?? {};
  const remove = async ({ object }: CachedObject): Promise<Change> => {
    if (object.metadata?.uid !== uid) return { keep: true };
    const present = object.metadata?.resourceVersion;
    if (options.preconditions?.resourceVersion !== undefined && present !== resourceVersion)
      throw newStoragePreconditionFailed(call, preconditionText("ResourceVersion", resourceVersion, present));
    await admit?.(object, options);
    return { remove: object };
  };
  const result = await storeOf(call.endpoint.resource)
    .update(marked.key, remove, call.signal, marked)
    .catch(ignoring(hasReason("NotFound")));
  return result?.change === "removed" ? result : { state: marked, change: "kept" };
}

/**
 * In order, up to the first refusal. Objects that are gone meanwhile are no failure.
 * A deletion begins once the previous one is admitted, so that many share a write to the store's log.
 */
export async function deleteEach(context: RegistryContext, call: Call, states: readonly CachedObject[], deletion: Deletion): Promise<void> {
  let earlierWrites: Promise<unknown> = Promise.resolve();
  for (const [at, { namespace, name }] of states.entries()) {
    if (at % overlappingDeletionsMax === 0) await earlierWrites;
    await new Promise<unknown>((onAdmitted, onFailed) => {
      call.signal.throwIfAborted();
      const admit: Deletion["admit"] = async (old, options) => onAdmitted(await deletion.admit?.(old, options));
      const deleted = deleteStored(context, { ...call, namespace, name, earlierWrites }, { ...deletion, admit });
      // A failure is reported only when the deletions before it have ended.
      const ended = Promise.allSettled([earlierWrites, deleted]);
      earlierWrites = ended.then(([earlier]) =>
        earlier.status === "rejected" ? Promise.reject(earlier.reason) : deleted.catch(ignoring(hasReason("NotFound"))),
      );
      earlierWrites.then(onAdmitted, onFailed);
    });
  }
  await earlierWrites;
}
