// Lets controllers finalize a session's objects before the session's controllers, permissions and namespaces are deleted.
import { type Clock, delay, messageOf } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ApiClient, isNotFound, type KubeObject } from "@lenj/client";
import type { ObjectReference } from "../api/lab-client.js";
import { protectAdopted } from "./adopted-objects.js";
import { type Doomed, deleteWithControllers, type Found, findDoomed, keyOf } from "./doomed-objects.js";

const waitMsMax = 30_000;
const pollMs = 250;
const admissionLagMs = 3_000;

const isBuiltIn = (finalizer: string): boolean =>
  /^(foregroundDeletion$|orphan$|((batch|service|resource|customresourcecleanup\.apiextensions)\.)?(kubernetes|k8s)\.io\/)/.test(finalizer);
const awaitedBy = ({ metadata }: KubeObject): string[] => (metadata?.finalizers ?? []).filter((finalizer) => !isBuiltIn(finalizer));
/** Undefined if it is gone, or waits for no controller. */
async function refresh(client: ApiClient, { resource, object }: Found, signal: AbortSignal): Promise<Found | undefined> {
  const now = await client.get(resource, keyOf(object), { signal }).catch((error: unknown) => (isNotFound(error) ? undefined : object));
  return now !== undefined && now.metadata?.uid === object.metadata?.uid && awaitedBy(now).length > 0
    ? { resource, object: now }
    : undefined;
}

/** Removes the finalizers that remain after 30 seconds, and returns a sentence for each such object. Rejects if the API is down. */
export async function finalizeObjects(client: ApiClient, owned: readonly ObjectReference[], clock: Clock): Promise<string[]> {
  const controller = new AbortController();
  const { signal } = controller;
  allowListeners(signal);
  const timer = clock.after(2 * waitMsMax, () => controller.abort());
  try {
    const found = await findDoomed(client, owned, signal);
    const release = await protectAdopted(client, found, clock, signal);
    return [...(await awaitFinalizers(client, found, clock, signal)), ...(await release())];
  } finally {
    timer.cancel();
  }
}

async function awaitFinalizers(client: ApiClient, { doomed }: Doomed, clock: Clock, signal: AbortSignal): Promise<string[]> {
  const deadlineMs = clock.monotonicMs() + waitMsMax;
  // Custom resources may stand for the others without owning them.
  let waiting = [...doomed.values()].filter(({ object, definition }) => definition !== undefined || awaitedBy(object).length > 0);
  if (waiting.every(({ object }) => awaitedBy(object).length === 0)) return [];
  const guards = [...doomed.values()].filter(({ resource }) => resource.group === "admissionregistration.k8s.io");
  const deleteAll = (some: readonly Found[]): Promise<unknown> =>
    Promise.allSettled(some.map((one) => deleteWithControllers(client, one, doomed, signal)));
  await deleteAll(waiting);
  while (waiting.length > 0 && clock.monotonicMs() < deadlineMs) {
    await delay(clock, pollMs, signal);
    waiting = (await Promise.all(waiting.map((one) => refresh(client, one, signal)))).flatMap((one) => one ?? []);
    // The session's own policies and webhooks may refuse a deletion, or later the removal of a finalizer.
    const refused = waiting.filter(({ object }) => !object.metadata?.deletionTimestamp);
    if (refused.length > 0 || clock.monotonicMs() > deadlineMs - admissionLagMs) await deleteAll([...guards.splice(0), ...refused]);
  }
  // No controller was asked to finalize an object whose deletion failed.
  const stuck = waiting.filter(({ object }) => object.metadata?.deletionTimestamp);
  return await Promise.all(
    stuck.map(async ({ resource, object }) => {
      const { uid, name, finalizers = [] } = object.metadata ?? {};
      const body = { metadata: { uid, finalizers: finalizers.filter(isBuiltIn) } };
      const what = `the finalizer ${awaitedBy(object).join(", ")} of ${resource.resource}/${name}`;
      return await client.patch(resource, keyOf(object), { type: "merge", body }, { signal }).then(
        () => `removed ${what}, which no controller did within ${waitMsMax / 1_000} s`,
        (error: unknown) => `cannot remove ${what}: ${messageOf(error)}`,
      );
    }),
  );
}
