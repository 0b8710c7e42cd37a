// Lets controllers finalize a session's objects before the session's controllers, permissions and namespaces are deleted.
import { type Clock, delay, ignoring, messageOf } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { ObjectReference } from "../api/lab-client.js";

const waitMsMax = 30_000;
const pollMs = 250;

/** Besides custom resources, these are searched in a namespace that is about to be deleted. */
const builtIns: readonly GroupVersionResource[] = [
  ...[resources.configMaps, resources.secrets, resources.services, resources.serviceAccounts, resources.persistentVolumeClaims],
  ...[resources.pods, resources.deployments, resources.statefulSets, resources.daemonSets, resources.jobs, resources.ingresses],
];

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };

interface Definition extends KubeObject {
  readonly spec: { group: string; names: { plural: string }; versions: { name: string; served: boolean }[] };
}

interface Found {
  readonly resource: GroupVersionResource;
  readonly object: KubeObject;
  /** Its namespace is about to be deleted, with its workload. */
  readonly isInOwnNamespace?: boolean;
}

const workloads = [resources.deployments, resources.replicaSets, resources.statefulSets, resources.daemonSets, resources.jobs];

const isBuiltIn = (finalizer: string): boolean =>
  /^(foregroundDeletion$|orphan$|((batch|service|resource|customresourcecleanup\.apiextensions)\.)?(kubernetes|k8s)\.io\/)/.test(finalizer);
const awaitedBy = ({ metadata }: KubeObject): string[] => (metadata?.finalizers ?? []).filter((finalizer) => !isBuiltIn(finalizer));
const keyOf = ({ metadata: { name = "", namespace } = {} }: KubeObject): { name: string; namespace?: string } => ({
  name,
  ...(namespace && { namespace }),
});

/** What goes with `owned`: the custom resources, because they may own the others, and all that has a controller's finalizer. */
async function findDependents(client: ApiClient, owned: readonly ObjectReference[], signal: AbortSignal): Promise<Found[]> {
  const uids = new Set(owned.map(({ uid }) => uid));
  const list = (resource: GroupVersionResource): Promise<readonly KubeObject[]> =>
    client.list(resource, { signal }).then(
      ({ items }) => items,
      () => [],
    );
  const namespaces = (await client.list(resources.namespaces, { signal })).items.flatMap(({ metadata }) =>
    uids.has(metadata?.uid ?? "") ? [metadata?.name] : [],
  );
  const isDoomed = ({ metadata }: KubeObject): boolean => uids.has(metadata?.uid ?? "") || namespaces.includes(metadata?.namespace);
  const search = async (resource: GroupVersionResource, isWanted: (object: KubeObject) => boolean): Promise<Found[]> =>
    (await list(resource))
      .filter(isWanted)
      .map((object) => ({ resource, object, isInOwnNamespace: namespaces.includes(object.metadata?.namespace) }));
  const custom = ((await list(definitions)) as Definition[]).map((definition) => {
    const { group, names, versions } = definition.spec;
    const resource = { group, version: versions.find(({ served }) => served)?.name ?? "", resource: names.plural };
    return search(resource, (object) => isDoomed(definition) || isDoomed(object));
  });
  const others = [...(namespaces.length > 0 ? builtIns : []), ...owned.filter(({ resource }) => resource !== "namespaces")]
    .filter((one, index, all) => all.findIndex(({ group, resource }) => group === one.group && resource === one.resource) === index)
    .map(({ group, version, resource }) =>
      search({ group, version, resource }, (object) => isDoomed(object) && awaitedBy(object).length > 0),
    );
  const found = (await Promise.all([...custom, ...others])).flat();
  return [...new Map(found.map((one) => [one.object.metadata?.uid, one])).values()];
}

/** From the top down. They would replace a pod with another that has the same finalizer. */
async function deleteWorkloadsOf(client: ApiClient, object: KubeObject, signal: AbortSignal): Promise<void> {
  const { kind, name = "", uid = "" } = object.metadata?.ownerReferences?.find(({ controller }) => controller) ?? {};
  const resource: GroupVersionResource | undefined = workloads.find((one) => one.resource === `${kind?.toLowerCase()}s`);
  if (resource === undefined) return;
  const key = { ...keyOf(object), name };
  await deleteWorkloadsOf(client, await client.get(resource, key, { signal }), signal).catch(ignoring(isNotFound));
  await client.delete(resource, key, { preconditions: { uid }, propagationPolicy: "Background", signal });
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
    let waiting = await findDependents(client, owned, signal);
    if (waiting.every(({ object }) => awaitedBy(object).length === 0)) return [];
    const pods = waiting.filter(({ resource, isInOwnNamespace }) => isInOwnNamespace && resource.resource === "pods");
    await Promise.allSettled(pods.map(({ object }) => deleteWorkloadsOf(client, object, signal)));
    await Promise.allSettled(
      waiting.map(({ resource, object }) =>
        client.delete(resource, keyOf(object), {
          preconditions: { uid: object.metadata?.uid ?? "" },
          propagationPolicy: "Background",
          signal,
        }),
      ),
    );
    while (waiting.length > 0 && clock.monotonicMs() < deadlineMs) {
      await delay(clock, pollMs, signal);
      waiting = (await Promise.all(waiting.map((one) => refresh(client, one, signal)))).flatMap((one) => one ?? []);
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
