// Reads and writes the objects of one served version: encoding, conditional writes with retry, reads from the cache.
//
// Owns:  the way from an object to its record and back, and the retry of writes that lost a race.
// Not:   rules of the resource (see registry/), filling the cache (see store-feed.ts).
// O1. A write is based on one state and succeeds only if that state is still stored.
// O2. A refusal that was decided on cached state is decided again on stored state before anyone hears of it.
// O3. A write that would leave the record as it is is not sent to the store.
// O4. Writes that have lost two races for a key take turns, so that n of them need about 3n attempts.
// Source: k8s.io/apiserver pkg/storage/etcd3/store.go GuaranteedUpdate.
import {
  type KubernetesObject,
  metadataOf,
  newAlreadyExists,
  newNotFound,
  type ResourceDeclaration,
  type StatusError,
  type StoragePlacement,
  semanticEqual,
} from "@lenj/apimachinery";
import { KeyedLock, unlessAborted } from "@lenj/base";
import type { Selection } from "../core/cache-event.js";
import type { CachedObject } from "../core/cached-object.js";
import type { CacheFreshness } from "../core/feed.js";
import { isStorageError, type ListPage, type ObjectStorage, type StoredRecord } from "../core/storage.js";
import type { WatchCache } from "../core/watch-cache.js";
import type { TimeSlicer } from "../request/time-slicer.js";
import type { PastEvents } from "./past-events.js";
import { describeUnreadable, newUnreadable } from "./unreadable.js";
import type { VersionForm } from "./version-form.js";
import type { WrittenStates } from "./written-states.js";
import { stamp } from "./written-states.js";

export interface ObjectStoreOptions {
  readonly declaration: ResourceDeclaration;
  readonly form: VersionForm;
  readonly storage: ObjectStorage;
  readonly cache: WatchCache;
  /** The events that `cache` does not reach back to. */
  readonly past: PastEvents;
  readonly slicer: TimeSlicer;
  /** How far `cache` is. */
  readonly freshness: CacheFreshness;
  /** Ends with a slash: "/registry/". */
  readonly keyRoot: string;
  /** Where the feed finds what was written here; undefined where it has to read that as it reads others'. */
  readonly written?: WrittenStates | undefined;
  /** The keys that `cache` lacks, or has an earlier state of, because their values cannot be decoded; and why. */
  readonly unreadable?: ReadonlyMap<string, string>;
}

/** What becomes of an object: it is left as it is, replaced, or taken away (leaving `remove` as its last state). */
export type Change = { readonly keep: true } | { readonly write: KubernetesObject } | { readonly remove: KubernetesObject };

/** Decides from the present state. Throwing ends the write. May run several times, each time on a newer state. */
export type Mutation = (current: CachedObject) => Change | Promise<Change>;

export interface ChangeResult {
  readonly state: CachedObject;
  readonly change: "kept" | "written" | "removed";
}

export class ObjectStore {
  readonly cache: WatchCache;
  readonly past: PastEvents;
  readonly freshness: CacheFreshness;
  readonly storage: ObjectStorage;
  /** `/registry/<prefix>/`. */
  readonly keyPrefix: string;
  readonly #declaration: ResourceDeclaration;
  readonly #placement: StoragePlacement;
  readonly #slicer: TimeSlicer;
  readonly #form: VersionForm;
  readonly #written: WrittenStates | undefined;
  readonly #unreadable: ReadonlyMap<string, string>;
  readonly #turns = new KeyedLock();

  constructor(options: ObjectStoreOptions) {
    this.cache = options.cache;
    this.past = options.past;
    this.freshness = options.freshness;
    this.storage = options.storage;
    this.#declaration = options.declaration;
    this.#placement = options.declaration.storage as StoragePlacement;
    this.#slicer = options.slicer;
    this.#form = options.form;
    this.#written = options.written;
    this.#unreadable = options.unreadable ?? new Map();
    this.keyPrefix = `${options.keyRoot}${this.#placement.prefix}/`;
  }

  get groupResource(): { group: string; resource: string } {
    const { gvk, plural } = this.#declaration;
    return { group: gvk.group, resource: plural };
  }

  keyOf(namespace: string, name: string): string {
    return this.#declaration.scope === "Namespaced" ? `${namespace}/${name}` : name;
  }

  /** Throws StatusError if the cache cannot show all of a selection. */
  checkReadable({ keyPrefix, exactKey }: Pick<Selection, "keyPrefix" | "exactKey">): void {
    for (const [key, problem] of this.#unreadable)
      if (exactKey === undefined ? key.startsWith(keyPrefix) : key === exactKey) throw newUnreadable(this.keyPrefix + key, problem);
  }

  /** The present state as the store has it (linearizable). */
  async get(key: string, signal?: AbortSignal): Promise<CachedObject | undefined> {
    const { record } = await this.storage.get(this.keyPrefix + key, { signal });
    return record === undefined ? undefined : this.#decode(record, signal);
  }

  /** A page of the store's keys, decoded; keys are below the resource's prefix. */
  async listAt(
    range: { keyPrefix: string; startKey?: string | undefined; limit?: number | undefined; revision?: number | undefined },
    signal?: AbortSignal,
  ): Promise<Omit<ListPage, "records"> & { states: CachedObject[] }> {
    const page = await this.storage.list(
      {
        prefix: this.keyPrefix + range.keyPrefix,
        startKey: range.startKey === undefined ? undefined : this.keyPrefix + range.startKey,
        limit: range.limit,
        revision: range.revision,
      },
      { signal },
    );
    return { revision: page.revision, more: page.more, count: page.count, states: await this.#decodeAll(page.records, signal) };
  }

  /** The object as a read would return it after a write, with the resourceVersion that it has now. Nothing is stored. */
  async rehearse(object: KubernetesObject, signal?: AbortSignal): Promise<KubernetesObject> {
    const { object: read } = await this.#form.write(object, signal);
    const { resourceVersion } = metadataOf(object);
    return resourceVersion ? { ...read, metadata: { ...read.metadata, resourceVersion } } : read;
  }

  /** Throws StatusError AlreadyExists. The object's resourceVersion is set to that of the write. `isOutdated`: the next write is not skipped. */
  async create(key: string, object: KubernetesObject, signal?: AbortSignal, isOutdated = false): Promise<CachedObject> {
    const { ttlSeconds } = this.#placement;
    const written = await this.#slicer.stage(object, () => this.#form.write(object, signal));
    const write = this.#written?.expect(key, written.value, written.object, isOutdated);
    const outcome = await this.storage.create(this.keyPrefix + key, written.value, { signal, ttlSeconds });
    if (!outcome.done) throw newAlreadyExists(this.groupResource, metadataOf(object).name ?? "");
    return write?.stateAt(outcome.revision) ?? stamp(key, written.object, outcome.revision);
  }

  /** Changes an object by what `mutate` decides. Throws NotFound, or what `mutate` throws. `known` is tried in place of the cached state. */
  async update(key: string, mutate: Mutation, signal?: AbortSignal, known?: CachedObject): Promise<ChangeResult> {
    return this.#guarded(key, known ?? this.cache.get(key), signal, async (current) => {
      const change = await mutate(current);
      if ("remove" in change) {
        const outcome = await this.storage.delete(this.keyPrefix + key, current.revision, { signal });
        if (!outcome.done) return { lost: outcome.current };
        return {
          done: {
            state: stamp(key, change.remove === current.object ? copyShell(current.object) : change.remove, outcome.revision),
            change: "removed",
          },
        };
      }
      const kept = { done: { state: current, change: "kept" } } as const;
      if ("keep" in change) return kept;
      const { isSameRecord } = this.#form;
      const isCurrent = !current.isOutdated && this.storage.hasNewKey?.(this.keyPrefix + key, current.revision) !== true;
      const isLikeCurrent = (object: KubernetesObject): Promise<boolean> | boolean =>
        isCurrent && this.#slicer.stage(change, () => isUnchanged(object, current.object));
      if (isSameRecord === undefined && (await isLikeCurrent(change.write))) return kept;
      const { ttlSeconds } = this.#placement;
      const { value, object } = await this.#slicer.stage(change, () => this.#form.write(change.write, signal));
      if (isSameRecord !== undefined && (await isLikeCurrent(object))) {
        const { record } = await this.storage.get(this.keyPrefix + key, { signal });
        if (record?.revision !== current.revision) return { lost: record };
        if (isSameRecord(record.value, value)) return kept;
      }
      const write = this.#written?.expect(key, value, object);
      const outcome = await this.storage.replace(this.keyPrefix + key, value, current.revision, { signal, ttlSeconds });
      if (!outcome.done) return { lost: outcome.current };
      return { done: { state: write?.stateAt(outcome.revision) ?? stamp(key, object, outcome.revision), change: "written" } };
    });
  }

  async #decode(record: StoredRecord, signal: AbortSignal | undefined): Promise<CachedObject> {
    const [state] = await this.#decodeAll([record], signal);
    return state as CachedObject;
  }

  /** What the cache knows in the same revision is taken from there. */
  async #decodeAll(records: readonly StoredRecord[], signal: AbortSignal | undefined): Promise<CachedObject[]> {
    const keys = records.map(({ key }) => key.slice(this.keyPrefix.length));
    const known = records.map(({ revision }, position) => {
      const state = this.cache.get(keys[position] as string);
      return state?.revision === revision ? state : undefined;
    });
    const unknown = records.filter((_, position) => known[position] === undefined).map((record) => this.#read(record));
    const served = unknown.length === 0 ? [] : await this.#form.toServed(unknown, signal);
    let next = 0;
    return records.map(({ revision }, position) => {
      const state = known[position];
      if (state !== undefined) return state;
      const isOutdated = this.#form.isOutdated?.(unknown[next] as KubernetesObject) === true;
      return stamp(keys[position] as string, served[next++] as KubernetesObject, revision, isOutdated);
    });
  }

  #read({ key, value }: StoredRecord): KubernetesObject {
    try {
      return this.#form.read(value);
    } catch (error) {
      throw newUnreadable(key, describeUnreadable(value, error));
    }
  }

  async #guarded(
    key: string,
    first: CachedObject | undefined,
    signal: AbortSignal | undefined,
    attempt: (current: CachedObject) => Promise<{ done: ChangeResult } | { lost: StoredRecord | undefined }>,
    hasTurn = false,
  ): Promise<ChangeResult> {
    let current = first;
    let isFresh = false;
    const refresh = async (): Promise<CachedObject> => {
      isFresh = true;
      const stored = await this.get(key, signal);
      if (stored === undefined) throw this.#notFound(key);
      return stored;
    };
    current ??= await refresh();
    for (let losses = 0; ;) {
      signal?.throwIfAborted();
      let result: Awaited<ReturnType<typeof attempt>>;
      try {
        result = await attempt(current);
      } catch (error) {
        if (isFresh || isStorageError(error)) throw error;
        const seen = current.revision;
        current = await refresh();
        if (current.revision === seen) throw error;
        continue;
      }
      if ("done" in result) {
        if (result.done.change !== "kept" || isFresh) return result.done;
        const seen = current.revision;
        current = await refresh();
        if (current.revision === seen) return result.done;
        continue;
      }
      if (result.lost === undefined) throw this.#notFound(key);
      if (++losses === 2 && !hasTurn) {
        const turn = this.#turns.run(key, () => this.#guarded(key, undefined, signal, attempt, true));
        return signal === undefined ? turn : unlessAborted(turn, signal);
      }
      current = await this.#decode(result.lost, signal);
      isFresh = true;
    }
  }

  #notFound(key: string): StatusError {
    return newNotFound(this.groupResource, key.slice(key.lastIndexOf("/") + 1));
  }
}

function copyShell(object: KubernetesObject): KubernetesObject {
  return { ...object, metadata: { ...object.metadata } };
}

function isUnchanged(next: KubernetesObject, current: KubernetesObject): boolean {
  // Kind and version are the resource's, whether the object names them or not.
  const { apiVersion: _nextVersion, kind: _nextKind, metadata: nextMeta, ...nextRest } = next;
  const { apiVersion: _currentVersion, kind: _currentKind, metadata: currentMeta, ...currentRest } = current;
  if (!semanticEqual(nextRest, currentRest)) return false;
  const { resourceVersion: _next, ...nextOther } = nextMeta ?? {};
  const { resourceVersion: _current, ...currentOther } = currentMeta ?? {};
  return semanticEqual(nextOther, currentOther);
}
