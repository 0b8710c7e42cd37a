// A change in the watch cache, and the selection that decides which watchers receive it.
import type { KubernetesObject } from "@lenj/apimachinery";
import { CachedObject } from "./cached-object.js";

export interface CacheEvent {
  readonly revision: number;
  readonly before: CachedObject | undefined;
  /** The new state; for a deletion the last state with the deletion's revision. */
  readonly after: CachedObject;
  readonly deleted: boolean;
}

/** The change from `before` to `state`, either of which may be absent. Undefined if both are. */
export function eventOf(revision: number, before: CachedObject | undefined, state: CachedObject | undefined): CacheEvent | undefined {
  const after = state ?? (before && tombstone(before, revision));
  return after && { revision, before, after, deleted: state === undefined };
}

/** The state `last` with the revision at which it disappeared. */
export function tombstone(last: CachedObject, revision: number): CachedObject {
  return new CachedObject(last.key, revision, { ...last.object, metadata: { ...last.object.metadata, resourceVersion: String(revision) } });
}

/** Which objects a reader is interested in. */
export interface Selection {
  /** "" or `<namespace>/`. */
  readonly keyPrefix: string;
  /** Set when only one object can match. */
  readonly exactKey: string | undefined;
  /** What every match has in the indexed field of its resource (a pod's node), where the selector says so. */
  readonly index?: string | undefined;
  /** Undefined: everything in the range. */
  readonly matches: ((object: KubernetesObject) => boolean) | undefined;
}
