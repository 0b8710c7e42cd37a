// POST of an object. Source: k8s.io/apiserver pkg/endpoints/handlers/create.go.

import { type KubernetesObject, metadataOf, newBadRequest, wipeSystemMetadata } from "@lenj/apimachinery";
import type { CachedObject } from "../core/cached-object.js";
import { createStored } from "../registry/create.js";
import { admitWrite } from "./admit.js";
import { adoptNamespace } from "./body.js";
import type { Call, WriteOptions } from "./call.js";
import { decorated } from "./decorated.js";
import type { HandlerContext } from "./handler-context.js";
import { dropRepeatedOwners } from "./owner-references.js";

export interface CreateSettings {
  /** Server-side apply has settled who owns what already. */
  readonly hasManagedFields?: boolean;
  /** A PUT or an apply of what does not exist: the metadata stays as it was sent, a resourceVersion is ignored, and the user must be allowed to create. */
  readonly isUpdate?: boolean;
}

/**
 * Creates `object` (in served form, in normal form; taken over). Returns the stored state; for a dry run the state that would have been
 * stored, with revision 0.
 */
export async function createObject(
  context: HandlerContext,
  call: Call,
  object: KubernetesObject,
  options: WriteOptions,
  settled: CreateSettings = {},
): Promise<CachedObject> {
  const { declaration } = call.endpoint;
  const meta = metadataOf(object);
  if (settled.isUpdate !== true) wipeSystemMetadata(meta);
  adoptNamespace(object, call);
  if (declaration.scope === "Namespaced" && call.namespace === "") throw newBadRequest("an empty namespace may not be set during creation");
  if (!meta.resourceVersion) delete meta.resourceVersion;
  call.endpoint.resource.extension?.checkCreate?.(meta.name ?? "");
  const admitted = await admitWrite(context, call, {
    operation: "CREATE",
    object,
    oldObject: undefined,
    dryRun: options.dryRun,
    options: writeOptionsDocument("CreateOptions", options),
    track: async () => {
      if (settled.hasManagedFields === true) return;
      dropRepeatedOwners(object, call.warnings, "as sent");
      await context.managedFields.onCreate(object, { call, options });
    },
  });
  const state = await createStored(context, call, object, {
    dryRun: options.dryRun,
    isUpdate: settled.isUpdate === true,
    check: admitted.check,
    validate: async (valid) => {
      if (settled.isUpdate === true) await call.authorize?.("create");
      await admitted.validate(valid);
    },
    needsManagedFields: settled.hasManagedFields === true,
  });
  return decorated(call, state);
}

export function writeOptionsDocument(kind: string, options: WriteOptions): Record<string, unknown> {
  return {
    kind,
    apiVersion: "meta.k8s.io/v1",
    ...(options.dryRun && { dryRun: ["All"] }),
    ...options.given,
  };
}
