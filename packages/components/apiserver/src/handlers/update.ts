// Replaces objects: PUT, and what patches end in. Source: k8s.io/apiserver pkg/endpoints/handlers/update.go.

import { cloneRequest, isReadyForRemoval, isStatusError, type KubernetesObject, metadataOf } from "@lenj/apimachinery";
import type { CachedObject } from "../core/cached-object.js";
import { newStoragePreconditionFailed, preconditionText } from "../registry/preconditions.js";
import { type StoredUpdate, updateStored } from "../registry/update.js";
import { type AdmittedWrite, admitWrite } from "./admit.js";
import { checkName } from "./body.js";
import type { Call, WriteOptions } from "./call.js";
import { createObject, writeOptionsDocument } from "./create.js";
import { decorated } from "./decorated.js";
import type { HandlerContext } from "./handler-context.js";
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
  readonly expected?: StoredUpdate["expected"];
  /** Server-side apply has settled who owns what already. */
  readonly hasManagedFields?: boolean;
}

/** PUT of `body` (served form, normal form). */
export async function replaceObject(
  context: HandlerContext,
  call: Call,
  body: KubernetesObject,
  options: WriteOptions,
): Promise<UpdateResult> {
  const request = replacementBy(call, body, options);
  const mayCreate = call.endpoint.declaration.allowCreateOnUpdate;
  for (;;) {
    try {
      return await updateObject(context, call, request);
    } catch (error) {
      if (!mayCreate || !isAbsence(error, call)) throw error;
    }
    const object = cloneRequest(body);
    const meta = metadataOf(object);
    if (meta.uid) throw newStoragePreconditionFailed(call, preconditionText("UID", meta.uid), options.dryRun);

    try {
      return { state: await createObject(context, call, object, options, { isUpdate: true }), isNew: true };
    } catch (error) {
      // Another client was quicker: replace its object.
      if (!isStatusError(error, "AlreadyExists") || error.status.details?.name !== call.name) throw error;
    }
  }
}

export function replacementBy(call: Call, body: KubernetesObject, options: WriteOptions): UpdateRequest {
  checkName(body, call);
  dropRepeatedOwners(body, call.warnings, "as sent");
  return { options, makeNext: () => cloneRequest(body), expected: body.metadata };
}

/** Whether the object of the call is what was not found, and not its namespace, for example. */
export function isAbsence(error: unknown, { name, endpoint }: Call): boolean {
  return (
    isStatusError(error, "NotFound") && error.status.details?.name === name && error.status.details.kind === endpoint.declaration.plural
  );
}

export async function updateObject(context: HandlerContext, call: Call, request: UpdateRequest): Promise<UpdateResult> {
  const { options, hasManagedFields = false } = request;
  const state = await updateStored(context, call, {
    dryRun: options.dryRun,
    expected: request.expected,
    needsManagedFields: hasManagedFields,
    propose: async (copy, old) => {
      // An apply that changes nothing leaves the object as it is, with what a conversion has marked it with.
      const keepsMarks = hasManagedFields && call.endpoint.declaration.storage?.conversion !== undefined;
      const object = await context.slicer.stage(old, () => request.makeNext(keepsMarks ? cloneRequest(old) : copy));
      return { object, ...(await admitUpdate(context, call, { object, old }, request)) };
    },
  });
  // Upstream shows an object that the update removes as it was sent.
  return { state: isReadyForRemoval(state.object) ? state : decorated(call, state), isNew: false };
}

/** Tracks the fields of `object` and runs mutating admission on it, in place. Both objects are of the endpoint's kind. */
export function admitUpdate(
  context: HandlerContext,
  call: Call,
  { object, old }: { readonly object: KubernetesObject; readonly old: KubernetesObject },
  { options, hasManagedFields }: UpdateRequest,
): Promise<AdmittedWrite> {
  return admitWrite(context, call, {
    operation: "UPDATE",
    object,
    oldObject: old,
    dryRun: options.dryRun,
    options: writeOptionsDocument("UpdateOptions", options),
    track: async () => {
      if (hasManagedFields !== true) await context.managedFields.onUpdate(object, old, { call, options });
    },
  });
}
