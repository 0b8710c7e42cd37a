// Lets controllers finalize a session's objects before the session's controllers, permissions and namespaces are deleted.
import { type Clock, delay, ignoring, messageOf } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { ObjectReference } from "../api/lab-client.js";

const waitMsMax = 30_000;
const pollMs = 250;
const admissionLagMs = 3_000;

/** Besides custom resources and the kinds of the owned objects, these are searched. */
const builtIns: readonly GroupVersionResource[] = [
  ...[resources.configMaps, resources.secrets, resources.services, resources.serviceAccounts, resources.persistentVolumeClaims],
  ...[resources.pods, resources.deployments, resources.statefulSets, resources.daemonSets, resources.jobs, resources.ingresses],
  ...[resources.replicaSets, resources.replicationControllers, resources.cronJobs],
];

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };

interface Definition extends KubeObject {
  readonly spec: { group: string; names: { plural: string }; versions: { name: string; served: boolean }[] };
}

interface Found {
  readonly resource: GroupVersionResource;
  readonly object: KubeObject;
  /** Of a custom resource. */
  readonly definition?: KubeObject | undefined;
}

const uidOf = ({ metadata }: KubeObject): string => metadata?.uid ?? "";
const isBuiltIn = (finalizer: string): boolean =>
  /^(foregroundDeletion$|orphan$|((batch|service|resource|customresourcecleanup\.apiextensions)\.)?(kubernetes|k8s)\.io\/)/.test(finalizer);
const awaitedBy = ({ metadata }: KubeObject): string[] => (metadata?.finalizers ?? []).filter((finalizer) => !isBuiltIn(finalizer));
const keyOf = ({ metadata: { name = "", namespace } = {} }: KubeObject): { name: string; namespace?: string } => ({
  name,
  ...(namespace && { namespace }),
});

/** All that goes with `owned`: in its namespaces, of its CRDs, or by garbage collection. By UID. */
async function findDoomed(client: ApiClient, owned: readonly ObjectReference[], signal: AbortSignal): Promise<Map<string, Found>> {
  const uids = new Set(owned.map(({ uid }) => uid));
  const list = (resource: GroupVersionResource, definition?: KubeObject): Promise<Found[]> =>
    client.list(resource, { signal }).then(
      ({ items }) => items.map((object) => ({ resource, object, definition })),
      () => [],
    );
  const namespaces = (await client.list(resources.namespaces, { signal })).items.flatMap((one) =>
    uids.has(uidOf(one)) ? [one.metadata?.name] : [],
  );
  const isOwned = (object?: KubeObject): boolean =>
    object !== undefined && (uids.has(uidOf(object)) || namespaces.includes(object.metadata?.namespace));
  const custom = (await list(definitions)).map(({ object }) => {
    const { group, names, versions } = (object as Definition).spec;
    return list({ group, version: versions.find(({ served }) => served)?.name ?? "", resource: names.plural }, object);
  });
  const others = [...builtIns, ...owned.filter(({ resource }) => resource !== "namespaces")]
    .filter((one, index, all) => all.findIndex(({ group, resource }) => group === one.group && resource === one.resource) === index)
    .map(({ group, version, resource }) => list({ group, version, resource }));
  const all = (await Promise.all([...others, ...custom])).flat();
  const doomed = new Map<string, Found>();
  const isCollected = ({ metadata: { ownerReferences = [] } = {} }: KubeObject): boolean =>
    ownerReferences.length > 0 && ownerReferences.every(({ uid = "" }) => doomed.has(uid));
  for (let size = -1; size < doomed.size; ) {
    size = doomed.size;
    for (const one of all)
      if (isOwned(one.object) || isOwned(one.definition) || isCollected(one.object)) doomed.set(uidOf(one.object), one);
  }
  return doomed;
}

/** Its controllers go first, from the top down. They would replace it with another that has the same finalizer. */
async function deleteWithControllers(
  client: ApiClient,
  found: Found,
  doomed: ReadonlyMap<string, Found>,
  signal: AbortSignal,
): Promise<void> {
  const chain = new Set([found]);
  for (const { object } of chain)
    chain.add(doomed.get(object.metadata?.ownerReferences?.find(({ controller }) => controller)?.uid ?? "") ?? found);
  for (const { resource, object } of [...chain].reverse())
    await client
      .delete(resource, keyOf(object), { preconditions: { uid: uidOf(object) }, propagationPolicy: "Background", signal })
      .catch(ignoring(isNotFound));
}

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
  const deadlineMs = clock.monotonicMs() + waitMsMax;
  const timer = clock.after(2 * waitMsMax, () => controller.abort());
  try {
    const doomed = await findDoomed(client, owned, signal);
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
  } finally {
    timer.cancel();
  }
}
