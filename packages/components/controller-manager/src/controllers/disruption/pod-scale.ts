// How many pods the owners of some pods want together. Source: pkg/controller/disruption getExpectedScale.
import { type ApiClient, type Informer, isNotFound, type KubeObject, qualifiedResource, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { appsv1, autoscalingv1, corev1, metav1 } from "@lenj/proto/k8s";
import type { ControllerContext } from "../../controller-context.js";

/** Kinds of owners hardly ever come and go. */
const CATALOG_AGE_MAX_MS = 30_000;
/** Of a reference's API version, only the group counts. */
const CACHED_KINDS = /^(apps\/.* StatefulSet|(apps|extensions)\/.* (Deployment|ReplicaSet)|[^/]* ReplicationController)$/;

interface Scaled extends KubeObject {
  readonly spec?: { readonly replicas?: number | undefined } | undefined;
}

export interface PodScale {
  readonly scale: { readonly replicas: number } | { readonly error: string };
  readonly unmanagedPods: readonly corev1.Pod[];
}

/** Reads the owners known to every cluster from caches, and others, or those that the caches lack, by their scale subresource. */
export class ScaleReader {
  readonly caches: readonly Informer<KubeObject>[];
  readonly #client: ApiClient;
  readonly #catalog: ControllerContext["catalog"];
  readonly #byKind: ReadonlyMap<string, Informer<Scaled>>;

  constructor({ client, informers, catalog }: Pick<ControllerContext, "client" | "informers" | "catalog">) {
    this.#client = client;
    this.#catalog = catalog;
    this.#byKind = new Map<string, Informer<Scaled>>([
      ["ReplicationController", informers.informer<corev1.ReplicationController>(resources.replicationControllers)],
      ["Deployment", informers.informer<appsv1.Deployment>(resources.deployments)],
      ["ReplicaSet", informers.informer<appsv1.ReplicaSet>(resources.replicaSets)],
      ["StatefulSet", informers.informer<appsv1.StatefulSet>(resources.statefulSets)],
    ]);
    this.caches = [...this.#byKind.values()];
  }

  async read(pods: readonly corev1.Pod[], signal: AbortSignal): Promise<PodScale> {
    const unmanagedPods = pods.filter((pod) => controllerOf(pod) === undefined);
    const replicasByUID = new Map<string, number>();
    const seen = new Set<string>();
    for (const pod of pods) {
      const owner = controllerOf(pod);
      if (owner === undefined || seen.has(owner.uid)) continue;
      seen.add(owner.uid);
      const found = await this.#find(owner, pod.metadata?.namespace ?? "", signal);
      if (typeof found === "string") return { unmanagedPods, scale: { error: found } };
      if (found === undefined) return { unmanagedPods, scale: { error: `found no controllers for pod "${pod.metadata?.name ?? ""}"` } };
      replicasByUID.set(found.uid, found.replicas);
    }
    return { unmanagedPods, scale: { replicas: [...replicasByUID.values()].reduce((sum, replicas) => sum + replicas, 0) } };
  }

  /** A text says why the owner has no scale; undefined: it is gone. */
  async #find(
    owner: metav1.OwnerReference,
    namespace: string,
    signal: AbortSignal,
  ): Promise<{ readonly uid: string; readonly replicas: number } | string | undefined> {
    return this.#findCached(owner, namespace) ?? (await this.#readScale(owner, namespace, signal));
  }

  #findCached(owner: metav1.OwnerReference, namespace: string): { readonly uid: string; readonly replicas: number } | undefined {
    const cache = CACHED_KINDS.test(`${owner.apiVersion} ${owner.kind}`) ? this.#byKind.get(owner.kind) : undefined;
    const object = cache?.lister.get(namespace, owner.name);
    if (object?.metadata?.uid !== owner.uid) return undefined;
    // A Deployment says how many pods its ReplicaSets have together.
    const above = owner.kind === "ReplicaSet" ? controllerOf(object) : undefined;
    return above?.kind === "Deployment" ? this.#findCached(above, namespace) : { uid: owner.uid, replicas: object.spec?.replicas ?? 1 };
  }

  async #readScale(owner: metav1.OwnerReference, namespace: string, signal: AbortSignal) {
    const entry = (await this.#catalog.read({ maxAgeMs: CATALOG_AGE_MAX_MS, signal })).findServed(owner.apiVersion, owner.kind);
    if (entry === undefined) return `no matches for kind "${owner.kind}" in version "${owner.apiVersion}"`;
    const { group, version, resource } = entry;
    if (!entry.subresources.includes("scale")) return `${qualifiedResource(entry)} does not implement the scale subresource`;
    try {
      const scale = await this.#client.get<autoscalingv1.Scale>(
        { group, version, resource },
        { namespace, name: owner.name },
        { subresource: "scale", signal },
      );
      return scale.metadata?.uid === owner.uid ? { uid: owner.uid, replicas: scale.spec?.replicas ?? 0 } : undefined;
    } catch (error) {
      if (isNotFound(error)) return undefined;
      if (signal.aborted) throw error;
      return (error as Error).message;
    }
  }
}
