// Finds what would be deleted together with a session's objects.
import { ignoring } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { ObjectReference } from "../api/lab-client.js";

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

export interface Found {
  readonly resource: GroupVersionResource;
  readonly object: KubeObject;
  /** Of a custom resource. */
  readonly definition?: KubeObject | undefined;
}

export const uidOf = ({ metadata }: KubeObject): string => metadata?.uid ?? "";
export const keyOf = ({ metadata: { name = "", namespace } = {} }: KubeObject): { name: string; namespace?: string } => ({
  name,
  ...(namespace && { namespace }),
});

/** Built-in controllers create these throughout a session, and they look older if the API server's clock was set back. */
const isReplaceable = ({ resource, object }: Found): boolean =>
  ["pods", "replicasets", "jobs"].includes(resource.resource) &&
  !object.metadata?.ownerReferences?.some(({ apiVersion }) => apiVersion?.includes("."));

export interface Doomed {
  /** All that goes with the session's objects: in its namespaces, of its CRDs, or by garbage collection. By UID. */
  readonly doomed: ReadonlyMap<string, Found>;
  /** What garbage collection would take too, although it is older than all of the session's objects. */
  readonly adopted: readonly Found[];
}

export async function findDoomed(client: ApiClient, owned: readonly ObjectReference[], signal: AbortSignal): Promise<Doomed> {
  const uids = new Set(owned.map(({ uid }) => uid));
  const list = (resource: GroupVersionResource, definition?: KubeObject): Promise<Found[]> =>
    client.list(resource, { signal }).then(
      ({ items }) => items.map((object) => ({ resource, object, definition })),
      // A conversion webhook or an aggregated API may stay down. Otherwise cleanup must wait, or it could take an adopted object.
      (error: unknown) => ((builtIns.includes(resource) || resource === definitions) && !isNotFound(error) ? Promise.reject(error) : []),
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
    .map((one) => list(builtIns.includes(one) ? one : { group: one.group, version: one.version, resource: one.resource }));
  const all = (await Promise.all([...others, ...custom])).flat();
  const doomed = new Map<string, Found>();
  const isCollected = ({ metadata: { ownerReferences = [] } = {} }: KubeObject): boolean =>
    ownerReferences.length > 0 && ownerReferences.every(({ uid = "" }) => doomed.has(uid));
  const createdMsOf = ({ object }: Found): number => Date.parse(String(object.metadata?.creationTimestamp));
  const firstMs = Math.min(...all.filter(({ object }) => uids.has(uidOf(object))).map(createdMsOf));
  const isOlder = (one: Found): boolean => !isReplaceable(one) && Number.isFinite(firstMs) && createdMsOf(one) < firstMs;
  for (let size = -1; size < doomed.size;) {
    size = doomed.size;
    for (const one of all)
      if (isOwned(one.object) || isOwned(one.definition) || (isCollected(one.object) && !isOlder(one))) doomed.set(uidOf(one.object), one);
  }
  return { doomed, adopted: all.filter(({ object }) => !doomed.has(uidOf(object)) && isCollected(object)) };
}

/** Its controllers go first, from the top down. They would replace it with another that has the same finalizer. */
export async function deleteWithControllers(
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
