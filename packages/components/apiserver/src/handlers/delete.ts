// DELETE of one object and of collections. Source: k8s.io/apiserver pkg/endpoints/handlers/delete.go.

import { type DeleteOptions, newForbidden, newInvalid, validateDeleteOptions } from "@lenj/apimachinery";
import type { ListOptions, ListResult } from "../core/list-options.js";
import { type DeleteResult, type Deletion, deleteEach, deleteStored } from "../registry/delete.js";
import { admitWrite } from "./admit.js";
import { type Call, groupResourceOf } from "./call.js";
import { decorated } from "./decorated.js";
import type { HandlerContext } from "./handler-context.js";
import { listObjects } from "./list.js";

export async function deleteObject(context: HandlerContext, call: Call, options: DeleteOptions): Promise<DeleteResult> {
  const deletion = deletionOf(context, call, options);
  const refusal = call.endpoint.declaration.refusesDeletion?.(call.name);
  if (refusal !== undefined) throw newForbidden(groupResourceOf(call), call.name, refusal);
  const result = await deleteStored(context, call, deletion);
  // Upstream shows an object that stays as it is stored.
  return result.isGone ? { ...result, state: decorated(call, result.state) } : result;
}

/** Deletes everything that `select` finds; returns what was found. Admission sees each object, in a request without a name. */
export async function deleteCollection(
  context: HandlerContext,
  call: Call,
  select: ListOptions,
  options: DeleteOptions,
): Promise<ListResult> {
  const deletion = deletionOf(context, call, options);
  const found = await listObjects(context, call, select);
  await deleteEach(context, call, found.states, deletion);
  return found;
}

function deletionOf(context: HandlerContext, call: Call, options: DeleteOptions): Deletion {
  const errors = validateDeleteOptions(options);
  if (errors.length > 0) throw newInvalid({ group: "meta.k8s.io", kind: "DeleteOptions" }, "", errors);
  warnOfDefaultPolicy(call, options);
  return {
    options,
    admit: async (oldObject, completed) => {
      const admitted = await admitWrite(context, call, {
        operation: "DELETE",
        object: undefined,
        oldObject,
        dryRun: (options.dryRun ?? []).length > 0,
        // Upstream completes a copy for each object of a collection.
        options: { ...(call.name === "" ? options : completed), kind: "DeleteOptions", apiVersion: "meta.k8s.io/v1" },
      });
      await admitted.validate();
    },
  };
}

function warnOfDefaultPolicy({ endpoint, warnings }: Call, options: DeleteOptions): void {
  const warning = endpoint.declaration.defaultDeletionWarning;
  if (warning !== undefined && (options.propagationPolicy ?? options.orphanDependents ?? null) === null) warnings.add(warning);
}
