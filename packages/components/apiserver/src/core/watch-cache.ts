// Watch cache: the present state and recent history of one stored resource, served to many readers and watchers.
//
// Owns:  the objects in key order, the ring of events, the watchers.
// Not:   reading from the store (see resources/store-feed.ts), encoding, HTTP framing.
// W1. Events enter in strictly increasing revision order.
// W2. A watcher sees each event at most once, in order, and none that is not after its start.
// W3. A watcher that lets its queue fill up is closed; it never blocks the cache.
// W4. Every event after `oldestWatchable` is in the ring; the cache refuses a watch from before it as expired.
// Source: k8s.io/apiserver pkg/storage/cacher.

import { type KubernetesObject, newExpired } from "@lenj/apimachinery";
import { BoundedQueue, type Clock, compareStrings, invariant, type Timer } from "@lenj/base";
import BTreeModule from "sorted-btree";
import { type CacheEvent, eventOf, type Selection, tombstone } from "./cache-event.js";
import { CachedObject } from "./cached-object.js";
import { ObjectIndex } from "./object-index.js";
import { type IndexOf, WatcherGroups } from "./watcher-groups.js";

// The package is CommonJS with a default export inside.
const BTree =
  (BTreeModule as unknown as { default?: typeof BTreeModule.default }).default ?? (BTreeModule as unknown as typeof BTreeModule.default);
/** Where the present state of an object is, as long as the object is there. */
interface Slot {
  state: CachedObject;
}
type Tree = InstanceType<typeof BTree<string, Slot>>;

const stop = { break: true } as const;

/** What a watcher delivers. Bookmarks carry only how far the watch is. */
export type WatchItem =
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED"; readonly state: CachedObject; readonly event: CacheEvent | undefined }
  | { readonly type: "BOOKMARK"; readonly revision: number; readonly endsInitialEvents: boolean };

export type WatcherEnd = "slow" | "reset" | "stopped";

/** Thrown out of a watcher's queue when the cache ended it. */
export class WatcherEnded extends Error {
  override readonly name = "WatcherEnded";
  constructor(readonly code: WatcherEnd) {
    super(`Watch ended: ${code}`);
  }
}

export interface Watcher {
  /** Delivered before anything of the queue. */
  readonly initial: readonly WatchItem[];
  readonly queue: BoundedQueue<WatchItem>;
  /** Offered what comes while the queue's consumer waits; what it takes does not go through the queue. */
  taker?: ((item: WatchItem) => boolean) | undefined;
  /** Queues a bookmark at the cache's present revision. */
  offerBookmark(): void;
  close(): void;
}

export interface WatchCacheOptions {
  readonly clock: Clock;
  /** The indexed field: watchers that pin its value are asked about no other objects. */
  readonly indexOf?: IndexOf | undefined;
  /** A revision up to which `apply` has been called for every change. Default: that of the last change, `reset` or `advance`. */
  readonly progress?: () => number;
  /** Events kept however old they are. Default 100. */
  readonly historyMin?: number;
  /** Events kept at most. Default 20,000. */
  readonly historyMax?: number;
  /** Events younger than this are kept up to `historyMax`. Default 75,000. */
  readonly historyMs?: number;
  /** Events that wait for one watcher at most; past it the watcher is closed as slow. Default 4,000. */
  readonly watcherCapacity?: number;
}

export class WatchCache {
  readonly #clock: Clock;
  readonly #progress: () => number;
  readonly #historyMin: number;
  readonly #historyMax: number;
  readonly #historyMs: number;
  readonly #watcherCapacity: number;
  #slots = new Map<string, Slot>();
  /** The same in key order. */
  #inOrder: Tree = new BTree<string, Slot>(undefined, compareStrings);
  #ring: { event: CacheEvent; atMs: number }[] = [];
  #ringStart = 0;
  #expiry: Timer | undefined;
  #revision = 0;
  #oldestWatchable = 0;
  #isReady = false;
  #isClosed = false;
  readonly #watchers = new Set<CacheWatcher>();
  readonly #groups: WatcherGroups<CacheWatcher>;
  readonly #indexOf: IndexOf | undefined;
  #index: ObjectIndex | undefined;
  readonly #observers = new Set<(before: CachedObject | undefined, after: CachedObject | undefined) => void>();

  constructor(options: WatchCacheOptions) {
    this.#clock = options.clock;
    this.#groups = new WatcherGroups(options.indexOf);
    this.#indexOf = options.indexOf;
    this.#progress = options.progress ?? (() => 0);
    this.#historyMin = options.historyMin ?? 100;
    this.#historyMax = options.historyMax ?? 20_000;
    this.#historyMs = options.historyMs ?? 75_000;
    this.#watcherCapacity = options.watcherCapacity ?? 4_000;
  }

  /** Every change up to here is in the cache. */
  get revision(): number {
    return Math.max(this.#revision, this.#progress());
  }

  /** The lowest revision from which `watch` can start. */
  get oldestWatchable(): number {
    return this.#oldestWatchable;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  get size(): number {
    return this.#slots.size;
  }

  get watcherCount(): number {
    return this.#watchers.size;
  }

  /** Replaces everything by what the store holds at `revision`. Present watchers end: they may have missed events. */
  reset(objects: readonly CachedObject[], revision: number): void {
    const former = this.#slots;
    this.#slots = new Map(objects.map((state) => [state.key, { state }]));
    this.#inOrder = new BTree<string, Slot>([...this.#slots], compareStrings);
    this.#index = this.#indexOf && new ObjectIndex(this.#indexOf);
    for (const state of objects) this.#index?.replace(undefined, state);
    this.#ring = [];
    this.#ringStart = 0;
    this.#revision = revision;
    this.#oldestWatchable = revision;
    this.#isReady = true;
    this.#endWatchers("reset");
    if (this.#observers.size === 0) return;
    for (const { state } of former.values()) if (!this.#slots.has(state.key)) this.#tellObservers(state, undefined);
    for (const { state } of this.#inOrder.values()) {
      const before = former.get(state.key)?.state;
      if (before?.revision !== state.revision) this.#tellObservers(before, state);
    }
  }

  /** Takes in one change. `object` is undefined for deletions. Changes at or below the cache's revision are known already. */
  apply(key: string, revision: number, object: KubernetesObject | undefined): void {
    this.applyState(key, revision, object && new CachedObject(key, revision, object));
  }

  /** The same with a state that was made already. */
  applyState(key: string, revision: number, state: CachedObject | undefined): void {
    const slot = this.#slots.get(key);
    const before = slot?.state;
    if (revision <= this.#revision && !(revision === this.#revision && before?.revision !== revision)) return;
    const event = eventOf(revision, before, state);
    if (event === undefined) return;
    const { after } = event;
    if (state === undefined) {
      this.#slots.delete(key);
      this.#inOrder.delete(key);
    } else if (slot !== undefined) slot.state = after;
    else this.#add(key, { state: after });
    this.#index?.replace(before, state === undefined ? undefined : after);
    this.#remember(event);
    this.#revision = Math.max(this.#revision, revision);
    const unfiltered = itemOf(event, everything);
    this.#groups.tell(event, (watcher) => watcher.onEvent(event, unfiltered));
    if (this.#observers.size > 0) this.#tellObservers(before, event.deleted ? undefined : after);
  }

  /** Nothing of this resource changed up to `revision`. */
  advance(revision: number): void {
    if (revision > this.#revision) this.#revision = revision;
  }

  get(key: string): CachedObject | undefined {
    return this.#slots.get(key)?.state;
  }

  /** In key order, from `startKey` on; not many more than `max`. */
  list(selection: Selection, startKey?: string, max = Number.POSITIVE_INFINITY): CachedObject[] {
    const { exactKey, keyPrefix, matches } = selection;
    const found: CachedObject[] = [];
    if (exactKey !== undefined) {
      const state = this.get(exactKey);
      if (state !== undefined && (startKey === undefined || exactKey >= startKey) && (matches === undefined || matches(state.object)))
        found.push(state);
      return found;
    }
    if (selection.index !== undefined && this.#index !== undefined)
      return this.#index
        .of(selection.index)
        .filter(
          (state) => state.key.startsWith(keyPrefix) && state.key >= (startKey ?? "") && (matches === undefined || matches(state.object)),
        );
    const low = startKey !== undefined && startKey > keyPrefix ? startKey : keyPrefix;
    // Keys are ASCII, so U+FFFF is above every key with this prefix.
    this.#inOrder.forRange(low, `${keyPrefix}\uffff`, false, (_key, { state }) => {
      if (matches === undefined || matches(state.object)) found.push(state);
      return found.length > max ? stop : undefined;
    });
    return found;
  }

  /**
   * Starts a watch. `from` is the revision after which events are wanted, or "initial" for all present objects first.
   * Throws StatusError Expired when the history does not reach back to `from`.
   */
  watch(selection: Selection, from: number | "initial", options: { markInitialEventsEnd?: boolean } = {}): Watcher {
    let initial: WatchItem[];
    if (from === "initial") {
      initial = this.list(selection).map((state) => ({ type: "ADDED", state, event: undefined }));
      if (options.markInitialEventsEnd === true) initial.push({ type: "BOOKMARK", revision: this.revision, endsInitialEvents: true });
    } else {
      initial = this.#replay(selection, from);
    }
    const watcher = new CacheWatcher(selection, initial, this.#watcherCapacity, this, (closing) => this.#forget(closing));
    if (this.#isClosed) {
      watcher.queue.fail(new WatcherEnded("stopped"));
      return watcher;
    }
    // A watch from the future stays silent until the cache is there; the handler waits for that before it asks.
    this.#watchers.add(watcher);
    this.#groups.add(watcher);
    return watcher;
  }

  /** Calls back for every object now and for every change from now on; returns the function that ends it. */
  observe(onChange: (before: CachedObject | undefined, after: CachedObject | undefined) => void): () => void {
    for (const { state } of this.#inOrder.values()) onChange(undefined, state);
    this.#observers.add(onChange);
    return () => this.#observers.delete(onChange);
  }

  /** Ends all watchers; the cache goes on. */
  endWatchers(): void {
    this.#endWatchers("stopped");
  }

  /** Ends all watchers with 410 Expired, so that their clients list again instead of resuming. */
  expireWatchers(reason: string): void {
    this.#failWatchers(newExpired(reason));
  }

  /** Ends all watchers and forgets everything: nothing will keep the cache up to date any more. */
  close(): void {
    this.#isClosed = true;
    this.#expiry?.cancel();
    this.#isReady = false;
    this.#endWatchers("stopped");
    this.#observers.clear();
    this.#index = undefined;
    this.#slots = new Map();
    this.#inOrder = new BTree<string, Slot>(undefined, compareStrings);
    this.#ring = [];
    this.#ringStart = 0;
  }

  #add(key: string, slot: Slot): void {
    this.#slots.set(key, slot);
    this.#inOrder.set(key, slot);
  }

  #replay(selection: Selection, from: number): WatchItem[] {
    if (from < this.#oldestWatchable) throw newExpired(`too old resource version: ${from} (${this.#oldestWatchable})`);
    const items: WatchItem[] = [];
    for (let position = this.#ringStart; position < this.#ring.length; position += 1) {
      const { event } = this.#ring[position] as { event: CacheEvent };
      if (event.revision <= from) continue;
      const item = itemOf(event, selection);
      if (item !== undefined) items.push(item);
    }
    return items;
  }

  #remember(event: CacheEvent): void {
    const nowMs = this.#clock.monotonicMs();
    const last = this.#ring.at(-1);
    invariant(
      last === undefined || last.event.revision <= event.revision,
      () => `W1: event ${event.revision} after ${last?.event.revision}`,
    );
    this.#ring.push({ event, atMs: nowMs });
    this.#expire(nowMs);
  }

  /** Also runs without a new event, so that a resource which has gone quiet does not keep a burst's objects. */
  #expire(nowMs: number): void {
    for (;;) {
      const count = this.#ring.length - this.#ringStart;
      const oldest = this.#ring[this.#ringStart];
      if (count <= this.#historyMin || oldest === undefined) break;
      if (count <= this.#historyMax && nowMs - oldest.atMs < this.#historyMs) break;
      this.#oldestWatchable = oldest.event.revision;
      this.#ring[this.#ringStart] = undefined as never;
      this.#ringStart += 1;
    }
    if (this.#ringStart > 1_024 && this.#ringStart * 2 > this.#ring.length) {
      this.#ring = this.#ring.slice(this.#ringStart);
      this.#ringStart = 0;
    }
    if (this.#ring.length - this.#ringStart <= this.#historyMin) return;
    this.#expiry ??= this.#clock.after(this.#historyMs, () => {
      this.#expiry = undefined;
      this.#expire(this.#clock.monotonicMs());
    });
  }

  #tellObservers(before: CachedObject | undefined, after: CachedObject | undefined): void {
    for (const observer of this.#observers) observer(before, after);
  }

  #endWatchers(why: WatcherEnd): void {
    this.#failWatchers(new WatcherEnded(why));
  }

  #failWatchers(error: Error): void {
    for (const watcher of [...this.#watchers]) {
      watcher.queue.fail(error);
      this.#forget(watcher);
    }
  }

  #forget(watcher: CacheWatcher): void {
    this.#watchers.delete(watcher);
    this.#groups.delete(watcher);
  }
}

class CacheWatcher implements Watcher {
  readonly queue: BoundedQueue<WatchItem>;
  taker: ((item: WatchItem) => boolean) | undefined;
  readonly #cache: WatchCache;
  readonly #onClose: (watcher: CacheWatcher) => void;

  constructor(
    readonly selection: Selection,
    readonly initial: readonly WatchItem[],
    capacity: number,
    cache: WatchCache,
    onClose: (watcher: CacheWatcher) => void,
  ) {
    this.queue = new BoundedQueue(capacity);
    this.#cache = cache;
    this.#onClose = onClose;
  }

  /** `unfiltered`: how the event looks to those who take every object of their keys; most do, and share it. */
  onEvent(event: CacheEvent, unfiltered: WatchItem | undefined): void {
    const { selection } = this;
    const item = selection.matches === undefined && hasKey(selection, event.after.key) ? unfiltered : itemOf(event, selection);
    if (item === undefined) return;
    if (this.taker !== undefined && this.queue.isAwaited && this.taker(item)) return;
    if (this.queue.offer(item)) return;
    this.queue.fail(new WatcherEnded("slow"));
    this.#onClose(this);
  }

  offerBookmark(): void {
    // A full queue has news to deliver; the bookmark can wait for the next time.
    this.queue.offer({ type: "BOOKMARK", revision: this.#cache.revision, endsInitialEvents: false });
  }

  close(): void {
    this.queue.close();
    this.#onClose(this);
  }
}

const everything: Selection = { keyPrefix: "", exactKey: undefined, matches: undefined };

const hasKey = ({ exactKey, keyPrefix }: Selection, key: string): boolean =>
  exactKey !== undefined ? key === exactKey : key.startsWith(keyPrefix);

/** How `event` looks through `selection`: objects entering it are added, objects leaving it deleted. */
export function itemOf(event: CacheEvent, selection: Selection): WatchItem | undefined {
  if (!hasKey(selection, event.after.key)) return undefined;
  const { matches } = selection;
  const wasIn = event.before !== undefined && (matches === undefined || matches(event.before.object));
  const isIn = !event.deleted && (matches === undefined || matches(event.after.object));
  if (isIn) return { type: wasIn ? "MODIFIED" : "ADDED", state: event.after, event };
  if (!wasIn) return undefined;
  if (event.deleted) return { type: "DELETED", state: event.after, event };
  // Left the selection: the watcher gets the last state that it could see, at the revision of the change.
  return { type: "DELETED", state: tombstone(event.before as CachedObject, event.revision), event };
}
