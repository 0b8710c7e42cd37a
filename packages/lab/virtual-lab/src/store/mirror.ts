// A read-only copy of the committed state, outside the simulation.
//
// M1. It has every revision that any member has applied, and no other.
// M2. It keeps the current value of each key, and between `historyMax` and twice as many changes.
import { newBadRequest } from "@lenj/apimachinery";
import {
  type ListPage,
  type ListRange,
  type ObjectStorage,
  type StorageChange,
  StorageError,
  type StorageMessage,
  type StoredRecord,
} from "@lenj/apiserver/core";
import { attempt, BoundedQueue } from "@lenj/base";
import { decodeUTF8 } from "@lenj/base/bytes";

const historyMax = 500;
export const keyRoot = "/registry/";

export type MirroredChange = StorageChange & { readonly previous: StoredRecord | undefined };

const refuse = (): Promise<never> => Promise.reject(newBadRequest("the observer is read-only"));
const compacted = (): Error => new StorageError("COMPACTED", "required revision has been compacted");

export class Mirror implements ObjectStorage {
  revision = 1;
  /** They run inside the simulation. */
  readonly listeners = new Set<(change: MirroredChange) => void>();
  readonly create = refuse;
  readonly replace = refuse;
  readonly delete = refuse;
  #records = new Map<string, StoredRecord>();
  #history: MirroredChange[] = [];
  #compacted = 0;
  readonly #decoded = new WeakMap<StoredRecord, unknown>();
  readonly #watches = new Set<BoundedQueue<StorageMessage>>();

  /** Every member reports what it applies. The first report of a revision counts. */
  onApplied(applied: readonly StorageChange[]): void {
    const changes: MirroredChange[] = [];
    for (const { type, ...record } of applied) {
      changes.push({ type, ...record, previous: this.#records.get(record.key) });
      setRecord(this.#records, record.key, type === "put" ? record : undefined);
      this.revision = record.revision;
    }
    if (this.#history.length > 2 * historyMax)
      this.#compacted = this.#history.splice(0, this.#history.length - historyMax).at(-1)?.revision ?? 0;
    for (const change of changes) {
      this.#history.push(change);
      for (const listener of this.listeners) listener(change);
    }
    this.#publish(changes);
  }

  /** A member that starts with revisions that nobody has applied was restored from a backup. */
  reset(records: readonly StoredRecord[], revision: number): void {
    this.#records = new Map(records.map((record) => [record.key, record]));
    this.#history = [];
    this.revision = this.#compacted = revision;
    for (const queue of this.#watches) queue.fail(compacted());
  }

  /** `path`: the key without its root, such as "minions/node-1". */
  object<T>(path: string): T | undefined {
    const record = this.#records.get(keyRoot + path);
    if (record !== undefined && !this.#decoded.has(record)) this.#decoded.set(record, decodeObject(record));
    return record && (this.#decoded.get(record) as T | undefined);
  }

  async get(key: string): ReturnType<ObjectStorage["get"]> {
    return { record: this.#records.get(key), revision: this.revision };
  }

  async list({ prefix, startKey = prefix, limit, revision = this.revision }: ListRange): Promise<ListPage> {
    if (revision < this.#compacted) throw compacted();
    if (revision > this.revision) throw new StorageError("FUTURE_REVISION", "required revision is a future revision");
    const state = new Map(this.#records);
    for (const { key, previous } of this.#since(revision).reverse()) setRecord(state, key, previous);
    const all = [...state.values()].filter(({ key }) => key.startsWith(prefix) && key >= startKey).sort((a, b) => (a.key < b.key ? -1 : 1));
    const records = all.slice(0, limit || all.length);
    return { records, revision, more: records.length < all.length, count: all.length };
  }

  async currentRevision(): Promise<number> {
    return this.revision;
  }

  async *watch(prefix: string, afterRevision: number, signal: AbortSignal): AsyncIterable<StorageMessage> {
    signal.throwIfAborted();
    if (afterRevision < this.#compacted) throw compacted();
    const queue = new BoundedQueue<StorageMessage>(historyMax);
    queue.offer({ revision: this.revision, changes: this.#since(afterRevision) });
    const onAbort = (): void => queue.fail(signal.reason);
    signal.addEventListener("abort", onAbort);
    this.#watches.add(queue);
    try {
      for await (const { revision, changes } of queue) yield { revision, changes: changes.filter(({ key }) => key.startsWith(prefix)) };
    } finally {
      signal.removeEventListener("abort", onAbort);
      this.#watches.delete(queue);
    }
  }

  requestProgress(): void {
    this.#publish([]);
  }

  #since(revision: number): MirroredChange[] {
    return this.#history.filter((change) => change.revision > revision);
  }

  #publish(changes: readonly StorageChange[]): void {
    for (const queue of this.#watches) if (!queue.offer({ revision: this.revision, changes })) queue.fail(compacted());
  }
}

/** Undefined if the value is not JSON: users can write anything with etcdctl. */
export function decodeObject<T>(record: StoredRecord | undefined): T | undefined {
  return attempt(() => record && ((JSON.parse(decodeUTF8(record.value)) as T | null) ?? undefined));
}

function setRecord(records: Map<string, StoredRecord>, key: string, record: StoredRecord | undefined): void {
  if (record === undefined) records.delete(key);
  else records.set(key, record);
}
