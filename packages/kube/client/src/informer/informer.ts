// Informer: a copy of one resource kept current by watching, and its event handlers.
//
// Owns:  the object store, the handlers, the position in the resource's history.
// Not:   retry timing and requests (reflector.ts), acting on changes (work queues do).
// I1. Handlers run synchronously and in the order they were added, after the store has the change.
// I2. A handler sees each object first as an add, then updates, then a delete; never an update without the add.
// I3. `hasSynced` turns true once, when the store held a complete state and every handler was notified of it.
// I4. Cached objects are never written to; `freeze` makes the runtime enforce it.
// Upstream: client-go tools/cache SharedIndexInformer.

import type { Logger } from "@lenj/base";
import { abortable } from "@lenj/base";
import type { GroupVersionResource, KubeObject } from "../api-client.js";
import { handlingEvent } from "../cause.js";
import { objectName, qualifiedResource } from "../resources.js";
import { deepFreeze } from "./deep-freeze.js";
import { type IndexFunction, type Lister, ObjectStore } from "./object-store.js";

/**
 * Event handlers run synchronously after the cache is updated. They must be fast and must not modify the objects. An exception is logged
 * and does not affect other handlers.
 */
export interface InformerHandler<T extends KubeObject> {
  /** `isInInitialList`: the object existed before this handler, or before the informer had synced. */
  onAdd?(object: T, isInInitialList: boolean): void;
  /** Called when the resource version changed. An object that was recreated under the same name gives a delete and an add instead. */
  onUpdate?(previous: T, object: T): void;
  /** `object` is the last state known, which may be older than the state at deletion when the watch was broken. */
  onDelete?(object: T): void;
}

/**
 * A cache of one resource, kept current by a watch. It reconnects with backoff (200 ms doubling to 10 s, plus jitter) and relists when its
 * resource version has expired. There is no periodic resync.
 */
export interface Informer<T extends KubeObject> {
  readonly resource: GroupVersionResource;
  readonly lister: Lister<T>;
  /** True once the cache has held a complete state. It stays true during later outages. */
  readonly hasSynced: boolean;
  /** The resource version that the cache has reached; 0 before it has synced, or if the server's versions are not numbers. */
  readonly revision: number;
  /** Calls `onAdd` for every cached object before it returns. The returned function removes the handler. */
  addHandler(handler: InformerHandler<T>): () => void;
  /** Adds an index for `lister.byIndex`, including the objects already cached. Adding a name again has no effect. */
  addIndex(name: string, valuesOf: IndexFunction<T>): void;
  /** Resolves once `hasSynced`; rejects with the signal's reason when aborted first. */
  whenSynced(signal: AbortSignal): Promise<void>;
  /**
   * Lists from the api-server what the cache should hold, with the informer's own client and selectors. The cache is not changed.
   * `namespace` narrows the selection. The informers of an InformerFactory have this method.
   */
  readonly listLive?: ListLive<T> | undefined;
}

type ListLive<T> = (options: { readonly namespace: string | undefined; readonly signal: AbortSignal }) => Promise<readonly T[]>;

export interface InformerSettings<T extends KubeObject> {
  readonly resource: GroupVersionResource;
  readonly logger: Logger;
  /** Applied to every object before it is stored; may return its argument changed. */
  readonly transform?: (object: T) => T;
  /** For tests: a write to a cached object throws. */
  readonly freeze?: boolean;
  readonly listLive?: ListLive<T>;
}

/** The informers of an InformerFactory can always list from the api-server. */
export type FactoryInformer<T extends KubeObject> = Informer<T> & { readonly listLive: ListLive<T> };

export class SharedInformer<T extends KubeObject> implements Informer<T> {
  readonly resource: GroupVersionResource;
  readonly listLive: ListLive<T> | undefined;
  readonly #store = new ObjectStore<T>();
  readonly #handlers = new Set<InformerHandler<T>>();
  readonly #settings: InformerSettings<T>;
  readonly #waiting = new Set<() => void>();
  #hasSynced = false;
  #revision = 0;

  constructor(settings: InformerSettings<T>) {
    this.#settings = settings;
    this.resource = settings.resource;
    this.listLive = settings.listLive;
  }

  get lister(): Lister<T> {
    return this.#store;
  }

  get hasSynced(): boolean {
    return this.#hasSynced;
  }

  get revision(): number {
    return this.#revision;
  }

  /** May go back: a server restored from a backup begins from there. */
  applyRevision(resourceVersion: string | undefined): void {
    this.#revision = Number(resourceVersion) || 0;
  }

  addIndex(name: string, valuesOf: IndexFunction<T>): void {
    this.#store.addIndex(name, valuesOf);
  }

  addHandler(handler: InformerHandler<T>): () => void {
    this.#handlers.add(handler);
    for (const object of this.#store.list()) this.#notify(() => handler.onAdd?.(object, true));
    return () => this.#handlers.delete(handler);
  }

  /** The complete state as of a list, each object as {@link admit} returned it; what is known and not in it was deleted. */
  applyReplace(objects: Iterable<T>): void {
    const gone = new Set(this.#store.keys());
    for (const object of objects) {
      if (gone.size > 0) gone.delete(objectName(object));
      this.#put(object);
    }
    for (const key of gone) this.#applyRemove(key, undefined);
    this.#hasSynced = true;
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  whenSynced(signal: AbortSignal): Promise<void> {
    if (this.#hasSynced) return Promise.resolve();
    return abortable(signal, (onSynced) => {
      this.#waiting.add(onSynced);
      return () => this.#waiting.delete(onSynced);
    });
  }

  applyPut(received: T): void {
    this.#put(this.admit(received));
  }

  #put(object: T): void {
    const previous = this.#store.put(object);
    if (previous === undefined) this.#notifyAll(object, (handler) => handler.onAdd?.(object, !this.#hasSynced));
    else if (previous.metadata?.resourceVersion !== object.metadata?.resourceVersion) this.#notifyReplaced(previous, object);
  }

  applyDelete(received: T): void {
    this.#applyRemove(objectName(received), this.admit(received));
  }

  /** An object of the same name but another uid is another object: its predecessor's deletion was missed. */
  #notifyReplaced(previous: T, object: T): void {
    if (previous.metadata?.uid === object.metadata?.uid) {
      this.#notifyAll(object, (handler) => handler.onUpdate?.(previous, object));
      return;
    }
    this.#notifyAll(undefined, (handler) => handler.onDelete?.(previous));
    this.#notifyAll(object, (handler) => handler.onAdd?.(object, false));
  }

  #applyRemove(key: string, last: T | undefined): void {
    const previous = this.#store.remove(key);
    if (previous !== undefined) this.#notifyAll(last, (handler) => handler.onDelete?.(last ?? previous));
  }

  /** Returns the form in which an object is cached. The reflector applies it early, so that a relist holds no full objects. */
  admit(received: T): T {
    const object = this.#settings.transform?.(received) ?? received;
    return this.#settings.freeze === true ? deepFreeze(object) : object;
  }

  #notifyAll(written: T | undefined, call: (handler: InformerHandler<T>) => void): void {
    handlingEvent(this.#hasSynced ? written?.metadata?.resourceVersion : undefined, () => {
      for (const handler of this.#handlers) this.#notify(() => call(handler));
    });
  }

  /** One handler's bug must not keep the others, or the cache, from continuing. */
  #notify(call: () => void): void {
    try {
      call();
    } catch (error) {
      this.#settings.logger.error("Informer handler failed", { resource: qualifiedResource(this.resource), error });
    }
  }
}
