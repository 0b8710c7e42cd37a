// Keeps what is served equal to the store: reads everything once, then follows one watch over the whole key space.
//
// Owns:  the watch on the store, and how far it is.
// Not:   the caches and the way into their versions (version-view.ts).
// F1. One watch feeds all views, so they all have been given everything up to the same revision.
// F2. When history was compacted or rolled back, a view is reset to the store's current state and its watchers end.
// F3. The loop has one suspension point a message; between two of them all views have been given the same.
// F4. A resource that is added later is read by itself, and joins the watch without a gap.
// F5. An object that cannot be decoded is in `unreadable`, so that no reader takes it for absent.
// Source: k8s.io/apiserver pkg/storage/cacher (reflector, progress requests).
import { type Clock, delay, type Logger, pause, TaskGroup } from "@lenj/base";
import type { CacheFreshness } from "../core/feed.js";
import { RevisionClock } from "../core/revision-clock.js";
import {
  isStorageError,
  type ListPage,
  type ListRange,
  type ObjectStorage,
  type StorageChange,
  type StorageMessage,
} from "../core/storage.js";
import { StoreHistory } from "./store-history.js";
import { describeUnreadable } from "./unreadable.js";
import type { ReadRecord, VersionView } from "./version-view.js";
import type { WrittenStates } from "./written-states.js";

const pageSize = 500;
/** Readers that wait make the feed ask the store how far it is, this often. Source: cacher progressRequestPeriod. */
const progressIntervalMs = 100;
const retryMs = 1_000;
/** Changes kept while a resource is read; past it the reading begins again. */
const earlyMax = 100_000;

/** One place in the store, which several served resources may share (events, autoscalers, versions of custom resources). */
export interface FedResource {
  /** Below the root, without slashes at its ends. */
  readonly prefix: string;
  readonly views: readonly VersionView[];
  /** What comes back from here; undefined where it has to be read like the rest. */
  readonly written?: WrittenStates | undefined;
  /** The feed keeps it up to date: for each key below the prefix, why its value cannot be decoded. */
  readonly unreadable?: Map<string, string>;
}

interface Place {
  readonly fed: FedResource;
  /** Changes since the first read began; undefined once the views have it. */
  early: StorageChange[] | undefined;
}

export interface StoreFeedOptions {
  readonly storage: ObjectStorage;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Ends with a slash. */
  readonly keyRoot: string;
}

type Found = ReadRecord | { readonly key: string; readonly problem: string };

interface Located {
  readonly place: Place;
  /** Below the prefix. */
  readonly key: string;
}

function ownWrite({ place, key }: Located, { value, revision }: StorageChange): ReadRecord | undefined {
  const state = place.fed.written?.take(key, value, revision);
  return state && { key, revision, object: state.object, state };
}

export class StoreFeed implements CacheFreshness {
  readonly #options: StoreFeedOptions;
  readonly #progress = new RevisionClock();
  readonly #tasks = new TaskGroup();
  readonly #places = new Map<string, Place>();
  #isWarm = false;
  #isAsking = false;
  #reportWarm!: () => void;
  /** Resolves when the caches have been filled for the first time. */
  readonly warm: Promise<void>;
  /** What happened before the caches remember. */
  readonly history: StoreHistory;

  constructor(options: StoreFeedOptions) {
    this.#options = options;
    this.history = new StoreHistory(options);
    this.warm = new Promise((resolve) => {
      this.#reportWarm = resolve;
    });
  }

  get failed(): Promise<Error> {
    return this.#tasks.failed;
  }

  get isWarm(): boolean {
    return this.#isWarm;
  }

  get revision(): number {
    return this.#progress.revision;
  }

  /** Starts to feed a resource, in place of one with the same prefix. */
  add(fed: FedResource): void {
    const place: Place = { fed, early: [] };
    this.#places.set(fed.prefix, place);
    // Before the start and while everything is read, it is read with the rest.
    if (this.#isWarm) this.read(fed);
  }

  remove(fed: FedResource): void {
    if (this.#places.get(fed.prefix)?.fed === fed) this.#places.delete(fed.prefix);
  }

  /** Reads one resource anew. */
  read(fed: FedResource): void {
    const place = this.#places.get(fed.prefix);
    if (place?.fed !== fed) return;
    place.early = [];
    this.#tasks.run(`reading ${fed.prefix}`, (signal) => this.#readOne(place, signal));
  }

  start(): void {
    this.#tasks.run("store feed", (signal) => this.#run(signal));
  }

  async waitFor(revision: number, options: { timeoutMs: number; signal?: AbortSignal | undefined }): Promise<boolean> {
    if (revision <= this.#progress.revision) return true;
    const reached = this.#progress.waitFor(revision, { clock: this.#options.clock, timeoutMs: options.timeoutMs, signal: options.signal });
    if (!this.#isAsking) this.#tasks.run("progress requests", (signal) => this.#askForProgress(signal));
    return reached;
  }

  /** Events mostly arrive within a millisecond; only what changed outside our keys needs the question. */
  async #askForProgress(signal: AbortSignal): Promise<void> {
    this.#isAsking = true;
    try {
      while (this.#progress.isAwaited) {
        await delay(this.#options.clock, progressIntervalMs / 10, signal);
        if (!this.#progress.isAwaited) return;
        this.#options.storage.requestProgress();
        await delay(this.#options.clock, progressIntervalMs, signal);
      }
    } finally {
      this.#isAsking = false;
    }
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    let from: number | undefined;
    while (!signal.aborted) {
      try {
        from ??= await this.#fill(signal);
        const { keyRoot, storage } = this.#options;
        for await (const message of storage.watch(keyRoot, from, signal)) {
          this.#take(message);
          from = Math.max(from, message.revision);
        }
      } catch (error) {
        if (signal.aborted) return;
        if (isStorageError(error, "COMPACTED")) {
          logger.warn("Cannot resume the store watch, reading everything again", { revision: from ?? 0, reason: error.message });
          from = undefined;
          continue;
        }
        logger.warn("Store watch failed, trying again", { error, retryMs });
        await pause(clock, retryMs, signal);
      }
    }
  }

  /** Reads the whole key space at one revision into the views. Returns that revision. */
  async #fill(signal: AbortSignal): Promise<number> {
    const places = [...this.#places.values()];
    const found = new Map<Place, Found[]>(places.map((place) => [place, []]));
    const revision = await this.#scan("", signal, (place, record) => found.get(place)?.push(record));
    if (this.#isWarm) this.history.expireBefore(revision);
    if (this.#isWarm && revision <= this.revision) this.#rewind(revision);
    for (const [place, records] of found) this.#deliver(place, records, revision);
    this.#progress.advance(revision);
    if (!this.#isWarm)
      this.#options.logger.info("Caches are synced", {
        revision,
        objects: [...found.values()].reduce((sum, records) => sum + records.length, 0),
      });
    this.#isWarm = true;
    // What was added meanwhile may have been read in part.
    for (const place of this.#places.values()) if (!found.has(place)) this.read(place.fed);
    this.#reportWarm();
    return revision;
  }

  /** The store was rolled back. A client that resumed its watch would wait for a revision of the lost history. */
  #rewind(revision: number): void {
    const reason = `the store was rolled back from resource version ${this.revision} to ${revision}`;
    this.#progress.rewind(revision);
    for (const { fed } of this.#places.values()) for (const view of fed.views) view.cache.expireWatchers(reason);
  }

  /** Like the whole, for one resource. A failure is tried again until somebody else has read it or nobody wants it. */
  async #readOne(place: Place, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    const early = place.early;
    const isWanted = (): boolean => place.early === early && this.#places.get(place.fed.prefix) === place;
    while (isWanted() && !signal.aborted) {
      try {
        const records: Found[] = [];
        const revision = await this.#scan(`${place.fed.prefix}/`, signal, (at, record) => at === place && records.push(record));
        if (isWanted()) this.#deliver(place, records, revision);
      } catch (error) {
        if (signal.aborted) return;
        logger.warn("Cannot read stored objects, trying again", { resource: place.fed.prefix, error, retryMs });
        await pause(clock, retryMs, signal);
      }
    }
  }

  /** Calls `take` for every object below `prefix` at one revision, and returns that revision. */
  async #scan(prefix: string, signal: AbortSignal, take: (place: Place, record: Found) => void): Promise<number> {
    const { keyRoot } = this.#options;
    let revision: number | undefined;
    let startKey: string | undefined;
    for (;;) {
      const page = await this.#readPage({ prefix: keyRoot + prefix, startKey, limit: pageSize, revision }, signal);
      revision ??= page.revision;
      for (const stored of page.records) {
        const at = this.#locate(stored.key);
        if (at !== undefined) take(at.place, this.#read(at, stored));
      }
      const last = page.records.at(-1);
      if (!page.more || last === undefined) return revision;
      startKey = `${last.key}\u0000`;
    }
  }

  /** After the first page, a failure repeats only that page, as long as the store has its revision. */
  async #readPage(range: ListRange, signal: AbortSignal): Promise<ListPage> {
    const { clock, logger, storage } = this.#options;
    for (;;) {
      try {
        return await storage.list(range, { signal });
      } catch (error) {
        const isGone = isStorageError(error, "COMPACTED") || isStorageError(error, "FUTURE_REVISION");
        if (range.revision === undefined || isGone || signal.aborted) throw error;
        logger.warn("Cannot read a page of stored objects, trying again", { error, retryMs });
        await delay(clock, retryMs, signal);
      }
    }
  }

  #deliver(place: Place, found: readonly Found[], revision: number): void {
    place.fed.unreadable?.clear();
    for (const one of found) if ("problem" in one) place.fed.unreadable?.set(one.key, one.problem);
    const records = found.filter((one): one is ReadRecord => !("problem" in one));
    for (const view of place.fed.views) view.reset(records, revision);
    const early = place.early ?? [];
    place.early = undefined;
    for (const change of early) if (change.revision > revision) this.#apply(change);
  }

  #take(message: StorageMessage): void {
    for (const change of message.changes) this.#apply(change);
    this.#progress.advance(message.revision);
  }

  #apply(change: StorageChange): void {
    const at = this.#locate(change.key);
    if (at === undefined) return;
    if (at.place.early !== undefined) {
      if (at.place.early.push(change) > earlyMax) this.read(at.place.fed);
      return;
    }
    const { revision } = change;
    const record =
      change.type === "delete" ? { key: at.key, revision, object: undefined } : (ownWrite(at, change) ?? this.#read(at, change));
    if ("problem" in record) return void at.place.fed.unreadable?.set(record.key, record.problem);
    at.place.fed.unreadable?.delete(record.key);
    for (const view of at.place.fed.views) view.take(record);
  }

  /** One broken object must not stop the whole server. */
  #read({ place, key }: Located, { value, revision }: { value: Uint8Array; revision: number }): Found {
    try {
      // All versions of a resource read alike.
      return { key, revision, object: place.fed.views[0]?.form.read(value) };
    } catch (error) {
      this.#options.logger.error("Cannot decode stored object", { key, revision, resource: place.fed.prefix, error });
      return { key, problem: describeUnreadable(value, error) };
    }
  }

  /** Prefixes have one to three segments; the longest that is known wins. */
  #locate(key: string): Located | undefined {
    const path = key.slice(this.#options.keyRoot.length);
    let best: Located | undefined;
    let end = path.indexOf("/");
    for (let depth = 0; depth < 3 && end >= 0; depth += 1) {
      const place = this.#places.get(path.slice(0, end));
      if (place !== undefined) best = { place, key: path.slice(end + 1) };
      end = path.indexOf("/", end + 1);
    }
    return best;
  }

  close(): Promise<void> {
    this.history.close();
    return this.#tasks.close();
  }
}
