// Deletes, of one object and of collections. Source: k8s.io/apiserver pkg/registry/generic/registry/store.go Delete, DeleteCollection.

import { beforeDelete, cloneJSON, type DeleteOptions, hasReason, newInvalid, validateDeleteOptions } from "@lenj/apimachinery";
import { ignoring } from "@lenj/base";
import type { CachedObject } from "../core/cached-object.js";
import type { ListOptions, ListResult } from "../core/list-options.js";
import type { Change } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { admitWrite } from "./admit.js";
import { type Call, contextOf } from "./call.js";
import type { HandlerContext } from "./handler-context.js";
import { listObjects } from "./list.js";

export interface DeleteResult {
  /** The last state for objects that are gone, else the state that waits for its end. */
  readonly state: CachedObject;
  readonly isGone: boolean;
}

/** Objects of a collection that are deleted at the same time. */
const collectionWorkers = 4;

export async function deleteObject(context: HandlerContext, call: Call, options: DeleteOptions): Promise<DeleteResult> {
  const errors = validateDeleteOptions(options);
  if (errors.length > 0) throw newInvalid({ group: "meta.k8s.io", kind: "DeleteOptions" }, "", errors);
  const { declaration, resource } = call.endpoint;
  const { extension } = resource;
  const store = storeOf(resource);
  const dryRun = (options.dryRun ?? []).length > 0;
  let isGone = false;
  const { state, change } = await store.update(
    store.keyOf(call.namespace, call.name),
    async (current): Promise<Change> => {
      const object = cloneJSON(current.object);
      const requestContext = contextOf(call, context, dryRun);
      const outcome =
        extension?.beforeDelete?.(object, options, requestContext) ?? beforeDelete(declaration, object, options, requestContext);
      const admitted = await admitWrite(context, call, {
        operation: "DELETE",
        object: undefined,
        oldObject: current.object,
        dryRun,
        options: { kind: "DeleteOptions", apiVersion: "meta.k8s.io/v1", ...options },
      });
      await admitted.validate();
      isGone = outcome === "remove";
      if (dryRun || outcome === "pending") return { keep: true };
      return outcome === "remove" ? { remove: object } : { write: object };
    },
    call.signal,
  );
  context.journal.record(call, "delete", { state, change });
  const warning = declaration.defaultDeletionWarning;
  if (warning !== undefined && (options.propagationPolicy ?? options.orphanDependents ?? null) === null) call.warnings.add(warning);
  if (change === "removed") await extension?.afterDelete?.(state.object);
  return { state, isGone };
}

/** Deletes everything that `select` finds; returns what was found. Objects that are gone meanwhile are no failure. */
export async function deleteCollection(
  context: HandlerContext,
  call: Call,
  select: ListOptions,
  options: DeleteOptions,
): Promise<ListResult> {
  const found = await listObjects(context, call, select);
  // The workers share one iterator.
  const waiting = found.states.values();
  const work = async (): Promise<void> => {
    for (const state of waiting) {
      call.signal.throwIfAborted();
      await deleteObject(context, { ...call, namespace: state.namespace, name: state.name }, options).catch(
        ignoring(hasReason("NotFound")),
      );
    }
  };
  await Promise.all(Array.from({ length: collectionWorkers }, work));
  return found;
}
