// Lists and watches a resource. Unlike an informer, it does not hide a failure, so its caller knows when the objects are outdated.
import { delay } from "@lenj/base";
import { ApiError, type GroupVersionResource, isExpired, type KubeObject, type SelectOptions } from "@lenj/client";
import type { ReadAccess } from "./access.js";

const pageSize = 500;
const resumeMs = 100;

export interface WatchListener<T> {
  /** The complete state. It comes first, and again if the watch has fallen too far behind. */
  onList(objects: readonly T[]): void;
  onPut(object: T): void;
  onDelete(object: T): void;
}

/** Rejects at the first failure, or when the signal aborts. */
export async function listAndWatch<T extends KubeObject>(
  { client, realClock }: Pick<ReadAccess, "client" | "realClock">,
  resource: GroupVersionResource,
  options: SelectOptions & { readonly signal: AbortSignal },
  listener: WatchListener<T>,
): Promise<never> {
  const list = async (): Promise<string> => {
    const objects: T[] = [];
    for (let next: string | undefined; ;) {
      const page = await client.list<T>(resource, { ...options, limit: pageSize, ...(next && { continue: next }) });
      objects.push(...page.items);
      next = page.continue;
      if (next) continue;
      listener.onList(objects);
      return page.resourceVersion;
    }
  };
  for (let resourceVersion = await list(); ; await delay(realClock, resumeMs, options.signal)) {
    try {
      for await (const event of client.watch<T>(resource, { ...options, resourceVersion, allowBookmarks: true })) {
        if (event.type === "ERROR") throw new ApiError(event.object);
        if (event.type === "DELETED") listener.onDelete(event.object);
        else if (event.type !== "BOOKMARK") listener.onPut(event.object);
        resourceVersion = event.object.metadata?.resourceVersion ?? resourceVersion;
      }
    } catch (error) {
      if (!isExpired(error)) throw error;
      resourceVersion = await list();
    }
  }
}
