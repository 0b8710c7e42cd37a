// Tracks, for each key, the controller's writes that its caches may not reflect yet.
//
// W1. Nothing is planned for a key until the caches reflect its last writes, so a stale cache never causes duplicate work.
// W2. Caches that stay behind for five minutes are trusted again: an event must have been lost.
// W3. After a create or update that got no response, the cache must catch up with a fresh list. The informer makes that list, because a
//     controller's own role often allows only writes.
// W4. No wait is endless. If that list keeps failing, the cache is trusted as in W2; if it is forbidden, after five seconds.
// W5. A write that removes the last finalizer is answered with the old resource version, so it is tracked by UID too.
// Resource versions increase across all resources, so one number per resource is enough. A deletion has none and is tracked by UID.
import type { Clock } from "@lenj/base";
import {
  type ApiClient,
  type GroupVersionResource,
  type Informer,
  isForbidden,
  type KubeObject,
  objectName,
  qualifiedResource,
} from "@lenj/client";

const TRUST_AFTER_MS = 300_000;
/** A role may allow watch but not list. A working watch has delivered the write after this time. */
const TRUST_IF_FORBIDDEN_AFTER_MS = 5_000;

interface Writes {
  readonly revisions: Map<string, number>;
  readonly deletions: Map<string, { readonly resource: string; readonly key: string; readonly isFinalized: boolean }>;
  sinceMs: number;
}

interface Collection {
  readonly resource: GroupVersionResource;
  readonly namespace: string | undefined;
  readonly sinceMs: number;
}

export class WriteHorizon {
  readonly #caches: ReadonlyMap<string, Informer<KubeObject>>;
  readonly #clock: Clock;
  readonly #byName = new Map<string, Writes>();
  readonly #unconfirmed = new Map<string, Collection[]>();

  constructor(caches: readonly Informer<KubeObject>[], clock: Clock) {
    this.#caches = new Map(caches.map((cache) => [qualifiedResource(cache.resource), cache]));
    this.#clock = clock;
  }

  /** `written` is the api-server's response. */
  onWritten(name: string, resource: GroupVersionResource, written: KubeObject): void {
    const id = qualifiedResource(resource);
    const revision = Number(written.metadata?.resourceVersion) || 0;
    if (!this.#caches.has(id)) return;
    const { revisions } = this.#of(name);
    revisions.set(id, Math.max(revisions.get(id) ?? 0, revision));
    const { deletionTimestamp, finalizers = [] } = written.metadata ?? {};
    if (deletionTimestamp !== undefined && finalizers.length === 0) this.onDeleted(name, resource, written, true);
  }

  /** `isFinalized`: it has no finalizers any more. */
  onDeleted(name: string, resource: GroupVersionResource, deleted: KubeObject, isFinalized = false): void {
    const id = qualifiedResource(resource);
    if (this.#caches.has(id))
      this.#of(name).deletions.set(deleted.metadata?.uid ?? "", { resource: id, key: objectName(deleted), isFinalized });
  }

  onUnconfirmed(name: string, resource: GroupVersionResource, sent: KubeObject): void {
    if (!this.#caches.has(qualifiedResource(resource))) return;
    const namespace = sent.metadata?.namespace;
    const known = this.#unconfirmed.get(name) ?? [];
    if (known.some((collection) => collection.resource === resource && collection.namespace === namespace)) return;
    this.#unconfirmed.set(name, [...known, { resource, namespace, sinceMs: this.#clock.monotonicMs() }]);
  }

  hasUnconfirmed(name: string): boolean {
    return this.#unconfirmed.has(name);
  }

  /** W3 and W4. Rejects if the key must be retried. `client` lists for an informer that cannot. */
  async resolveUnconfirmed(name: string, client: ApiClient, signal: AbortSignal): Promise<void> {
    for (const { resource, namespace, sinceMs } of this.#unconfirmed.get(name) ?? []) {
      try {
        const items =
          (await this.#caches.get(qualifiedResource(resource))?.listLive?.({ namespace, signal })) ??
          (await client.list(resource, { ...(namespace !== undefined && { namespace }), signal })).items;
        for (const item of items) this.onWritten(name, resource, item);
      } catch (error) {
        if (this.#clock.monotonicMs() - sinceMs < (isForbidden(error) ? TRUST_IF_FORBIDDEN_AFTER_MS : TRUST_AFTER_MS)) throw error;
      }
    }
    this.#unconfirmed.delete(name);
  }

  /** True when everything written for `name` is in the caches; it is forgotten then. */
  isReached(name: string): boolean {
    const writes = this.#byName.get(name);
    if (writes === undefined) return true;
    const isBehind =
      [...writes.revisions].some(([id, revision]) => (this.#caches.get(id)?.revision ?? revision) < revision) ||
      [...writes.deletions].some(([uid, { resource, key, isFinalized }]) => {
        const cached = this.#caches.get(resource)?.lister.getByKey(key)?.metadata;
        return cached?.uid === uid && (cached.deletionTimestamp === undefined || (isFinalized && (cached.finalizers ?? []).length > 0));
      });
    if (isBehind && this.#clock.monotonicMs() - writes.sinceMs < TRUST_AFTER_MS) return false;
    this.#byName.delete(name);
    return true;
  }

  #of(name: string): Writes {
    const writes = this.#byName.get(name) ?? { revisions: new Map(), deletions: new Map(), sinceMs: 0 };
    writes.sinceMs = this.#clock.monotonicMs();
    this.#byName.set(name, writes);
    return writes;
  }
}
