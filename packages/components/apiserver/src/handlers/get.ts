import { newNotFound } from "@lenj/apimachinery";
import type { CachedObject } from "../core/cached-object.js";
import { requireListRevision, requireRevision } from "../core/list-options.js";
import { checkKeyName } from "../registry/preconditions.js";
import type { ObjectStore } from "../resources/object-store.js";
import { storeOf } from "../resources/served-resources.js";
import { type Call, groupResourceOf, staleRevisionOf } from "./call.js";
import { getComputed } from "./computed.js";
import { decorated } from "./decorated.js";
import type { HandlerContext } from "./handler-context.js";
import { freshnessTimeoutMs, tooLargeResourceVersion } from "./list.js";

/**
 * The object named by the call. Without resourceVersion as the store has it now (linearizable); with "0" as the cache has it;
 * with N from the cache once it has N. Throws NotFound.
 */
export async function getObject(context: HandlerContext, call: Call, resourceVersion = ""): Promise<CachedObject> {
  if (call.endpoint.declaration.storage === undefined) return getComputed(context, call);
  checkKeyName(call);
  const store = storeOf(call.endpoint.resource);
  // Upstream has no watch cache for what expires, and its store words this as for a list.
  if (resourceVersion !== "" && call.endpoint.declaration.storage.ttlSeconds !== undefined) requireListRevision(resourceVersion);
  const key = store.keyOf(call.namespace, call.name);
  const revision = staleRevisionOf(call, resourceVersion);
  let found: CachedObject | undefined;
  if (revision !== undefined)
    found = (await store.listAt({ keyPrefix: key, limit: 1, revision }, call.signal)).states.find((state) => state.key === key);
  else found = store.cache.isReady ? await getFromCache(store, key, call, resourceVersion) : await store.get(key, call.signal);
  if (found === undefined) throw newNotFound(groupResourceOf(call), call.name);
  return decorated(call, found);
}

/** One question to the store, how far it is, serves all reads that begin together. */
async function getFromCache(store: ObjectStore, key: string, { signal }: Call, resourceVersion: string): Promise<CachedObject | undefined> {
  const isNewest = resourceVersion === "";
  const revision = isNewest ? await store.storage.currentRevision({ signal }) : requireRevision(resourceVersion);
  if (await store.freshness.waitFor(revision, { timeoutMs: freshnessTimeoutMs, signal })) {
    store.checkReadable({ keyPrefix: "", exactKey: key });
    return store.cache.get(key);
  }
  // The caches are late: the store answers by itself.
  if (isNewest) return store.get(key, signal);
  throw tooLargeResourceVersion(store, revision);
}
