// Creates. Source: k8s.io/apiserver pkg/endpoints/handlers/create.go, pkg/registry/generic/registry/store.go Create.
import {
  beforeCreateInSteps,
  cloneJSON,
  ensureNamespace,
  initializeNewObject,
  isStatusError,
  type KubernetesObject,
  metadataOf,
  newAlreadyExists,
  newBadRequest,
  newGenerateNameConflict,
  newPlainError,
  type RequestContext,
  wipeSystemMetadata,
} from "@lenj/apimachinery";
import { CachedObject } from "../core/cached-object.js";
import { isStorageError } from "../core/storage.js";
import { storeOf } from "../resources/served-resources.js";
import { type AdmittedWrite, admitWrite } from "./admit.js";
import { type Call, contextOf, groupResourceOf, type WriteOptions } from "./call.js";
import { nothingToFinish } from "./extension.js";
import type { HandlerContext } from "./handler-context.js";
import { dropRepeatedOwners } from "./owner-references.js";

/** Tries of a generated name before the client is told. Source: store.go maxNameGenerationCreateAttempts. */
const generatedNameAttempts = 8;

export interface CreateSettings {
  /** Server-side apply has settled who owns what already. */
  readonly hasManagedFields?: boolean;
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
  const requestContext = contextOf(call, context, options.dryRun);
  const meta = metadataOf(object);
  wipeSystemMetadata(meta);
  ensureNamespace(meta, declaration, requestContext);
  if (declaration.scope === "Namespaced" && call.namespace === "") throw newBadRequest("an empty namespace may not be set during creation");
  if (!meta.resourceVersion) delete meta.resourceVersion;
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
  const isGenerated = !meta.name && Boolean(meta.generateName);
  const untouched = isGenerated ? cloneJSON(object) : object;
  for (let attempt = 1; ; attempt += 1) {
    // Another name for the same admitted object.
    const candidate = attempt === 1 ? object : cloneJSON(untouched);
    initializeNewObject(candidate, requestContext);
    try {
      const state = await createOnce(context, call, candidate, { admitted, requestContext, isApply: settled.hasManagedFields === true });
      if (!options.dryRun) context.journal.record(call, "create", { state, change: "written" });
      return state;
    } catch (error) {
      if (!isGenerated || !isStatusError(error, "AlreadyExists")) throw error;
      if (attempt >= generatedNameAttempts) throw newGenerateNameConflict(groupResourceOf(call), candidate.metadata?.name ?? "");
    }
  }
}

async function createOnce(
  { slicer }: HandlerContext,
  call: Call,
  object: KubernetesObject,
  { admitted, requestContext, isApply }: { admitted: AdmittedWrite; requestContext: RequestContext; isApply: boolean },
): Promise<CachedObject> {
  const { declaration, resource } = call.endpoint;
  const finish = (await resource.extension?.beginCreate?.(object, call, requestContext.dryRun)) ?? nothingToFinish;
  let isCommitted = false;
  try {
    for (const warning of await slicer.run(object, beforeCreateInSteps(declaration, object, requestContext), call.signal))
      call.warnings.add(warning);
    await admitted.validate(object);
    const store = storeOf(resource);
    const key = store.keyOf(call.namespace, object.metadata?.name ?? "");
    const stored = asReadBack(call, object);
    if (requestContext.dryRun) {
      if ((await store.get(key, call.signal)) !== undefined) throw newAlreadyExists(groupResourceOf(call), object.metadata?.name ?? "");
      return new CachedObject(key, 0, resource.codec.settle(stored, declaration.gvk, true));
    }
    // Upstream finds it when it stores the object, so other errors come first and a dry run passes.
    if (object.metadata?.resourceVersion) throw newPlainError("resourceVersion should not be set on objects to be created");
    const created = await store.create(key, stored, call.signal).catch((error: unknown) => {
      // As upstream, an object that fits only without its managed fields is stored without them.
      if (isApply || !isStorageError(error, "TOO_LARGE")) throw error;
      delete metadataOf(stored).managedFields;
      return store.create(key, stored, call.signal);
    });
    isCommitted = true;
    return created;
  } finally {
    await finish(isCommitted);
  }
}

/** A custom resource with the defaults that its strategy removed: every read adds them, the default of `status` among them. */
function asReadBack({ endpoint: { declaration, resource } }: Call, object: KubernetesObject): KubernetesObject {
  return declaration.definition === undefined ? object : resource.codec.normalize(object, declaration.gvk).object;
}

export function writeOptionsDocument(kind: string, options: WriteOptions): Record<string, unknown> {
  return {
    kind,
    apiVersion: "meta.k8s.io/v1",
    ...(options.dryRun && { dryRun: ["All"] }),
    ...options.given,
  };
}
