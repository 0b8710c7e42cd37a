// Types for objects that came from the api-server, which has filled in their identity.
import type { metav1 } from "@lenj/proto/k8s";
import type {
  ApiClient,
  GetOptions,
  KubeObject,
  ListOptions,
  ListResult,
  ObjectKey,
  ObjectOf,
  TypedResource,
  WatchEvent,
  WatchOptions,
} from "./api-client.js";

/** The metadata of a persisted object. The generated `ObjectMeta` has only optional fields, because it also describes manifests. */
export interface StoredMeta extends metav1.ObjectMeta {
  name: string;
  uid: string;
  resourceVersion: string;
  creationTimestamp: string;
}

export interface NamespacedMeta extends StoredMeta {
  namespace: string;
}

/** A `T` that was read from the api-server. It is assignable to `T`. */
export type Stored<T extends KubeObject = KubeObject> = T & { metadata: StoredMeta };

/** A stored object of a namespaced resource: its `metadata.namespace` is present too. */
export type Namespaced<T extends KubeObject = KubeObject> = T & { metadata: NamespacedMeta };

/** A resource that the compiler knows to be namespaced. */
export interface NamespacedResource<T extends KubeObject> extends TypedResource<T> {
  /** Exists only for the compiler; always undefined at run time. */
  readonly scope?: "Namespaced";
}

/** What a read of a resource returns: `Namespaced<Pod>` for `resources.pods`, `Stored<Node>` for `resources.nodes`. */
export type StoredOf<Resource extends TypedResource<KubeObject>> = "scope" extends keyof Resource
  ? Namespaced<ObjectOf<Resource>>
  : "objectType" extends keyof Resource
    ? Stored<ObjectOf<Resource>>
    : Stored;

interface StoredReads {
  get<R extends TypedResource<KubeObject>>(resource: R, key: ObjectKey, options?: Omit<GetOptions, "subresource">): Promise<StoredOf<R>>;
  list<R extends TypedResource<KubeObject>>(resource: R, options?: ListOptions): Promise<ListResult<StoredOf<R>>>;
  watch<R extends TypedResource<KubeObject>>(resource: R, options?: WatchOptions): AsyncIterable<WatchEvent<StoredOf<R>>>;
}

/**
 * An ApiClient whose reads and watches return stored objects. `createApiClient` returns one, and the type `ApiClient` is assignable to it.
 * Do not use it for resources that are computed instead of stored, such as metrics: their objects have no UID.
 *
 * @example
 * const client: StoredApiClient = await createApiClient(config);
 * const uid: string = (await client.get(resources.pods, key)).metadata.uid;
 */
export type StoredApiClient = StoredReads & ApiClient;
