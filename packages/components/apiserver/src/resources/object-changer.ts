// Changes of stored objects by the server itself: no admission, no rules of the kind.

import { newNotFound } from "@lenj/apimachinery";
import type { ObjectChanger } from "../admission/ports.js";
import type { GroupResource, KubeObject } from "../auth/ports.js";
import type { ServedResources } from "./served-resources.js";

export function createObjectChanger(resources: () => ServedResources): ObjectChanger {
  return {
    change: async <T extends KubeObject>(
      resource: GroupResource,
      namespace: string,
      name: string,
      next: (stored: T) => T,
    ): Promise<void> => {
      const store = resources().preferred(resource.group, resource.resource)?.store;
      if (store === undefined) throw newNotFound(resource, name);
      await store.update(store.keyOf(namespace, name), ({ object }) => {
        const changed = next(object as T);
        if (changed === object) return { keep: true };
        // The store sets the new version in the metadata, and the old object belongs to the cache.
        return { write: { ...changed, metadata: { ...changed.metadata } } };
      });
    },
  };
}
