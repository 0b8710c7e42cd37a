// The read side that authorization, admission and bootstrap get: objects from the caches.
import type { GroupResource, KubeObject, ObjectReader } from "../auth/ports.js";
import type { ObjectStore } from "./object-store.js";
import type { ServedResources } from "./served-resources.js";

export class CacheReader implements ObjectReader {
  readonly #resources: () => ServedResources;

  constructor(resources: () => ServedResources) {
    this.#resources = resources;
  }

  get<T extends KubeObject>(resource: GroupResource, namespace: string | undefined, name: string): T | undefined {
    const store = this.#storeOf(resource);
    return store?.cache.get(store.keyOf(namespace ?? "", name))?.object as T | undefined;
  }

  list<T extends KubeObject>(resource: GroupResource, namespace?: string): readonly T[] {
    const keyPrefix = namespace === undefined ? "" : `${namespace}/`;
    const states = this.#storeOf(resource)?.cache.list({ keyPrefix, exactKey: undefined, matches: undefined }) ?? [];
    return states.map((state) => state.object as T);
  }

  async getFresh<T extends KubeObject>(
    resource: GroupResource,
    namespace: string | undefined,
    name: string,
    signal?: AbortSignal,
  ): Promise<T | undefined> {
    const store = this.#storeOf(resource);
    return (await store?.get(store.keyOf(namespace ?? "", name), signal))?.object as T | undefined;
  }

  observe<T extends KubeObject>(resource: GroupResource, onChange: (before: T | undefined, after: T | undefined) => void): () => void {
    const store = this.#storeOf(resource);
    if (store === undefined) return () => {};
    return store.cache.observe((before, after) => onChange(before?.object as T | undefined, after?.object as T | undefined));
  }

  /** In the preferred version. */
  #storeOf({ group, resource }: GroupResource): ObjectStore | undefined {
    return this.#resources().preferred(group, resource)?.store;
  }
}
