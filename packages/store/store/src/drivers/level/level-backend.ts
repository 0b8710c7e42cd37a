// The key space's storage: LevelDB behind an overlay of what is not written yet.
//
// Owns:  the database, the pending group and the group being written.
// Not:   when a client is answered (the raft log is durable by then; this is written behind), how the key table is laid out (RevisionTable).
// B1. A group holds whole commands only, and the applied index with them: flushes start between event-loop turns, commands apply in one.
//     Where one takes several, the owner holds the group back.
// B2. One group is written at a time, with fsync. A crash loses whole groups from the end; the log replays them.
// B3. Each group leaves a numbered mark. A gap among the last marks means that the database lost a write in the middle; then it is not used.

import { type Clock, invariant, type Timer } from "@lenj/base";
import {
  allocUninitialized,
  type Bytes,
  compareBytes,
  concatBytes,
  decodeLatin1,
  encodeUTF8,
  readBigUint64,
  writeBigUint64,
} from "@lenj/base/bytes";
import type { Backend, KeySpace, Table } from "@lenj/mvcc";
import { decodeApplied, encodeApplied } from "../../core/command.js";
import { StoreError } from "../../core/errors.js";
import { type DatabaseView, type LevelDatabase, type Row, rowsPerChunk, type WriteOperation } from "./level-database.js";
import { isPageKey, loadPage, pageListPrefix, RevisionTable, revisionPrefix, rowsOfPage } from "./revision-table.js";

/** A group is written this long after its first change, or at once when it has grown to `groupBytesMax`. Upstream: backend commit interval. */
const flushIntervalMs = 100;
/** A smaller group of keys and leases waits for `batchIntervalMs` instead. */
const smallGroupBytes = 64 * 1024;
const groupBytesMax = 4 * 1024 * 1024;
/** Unwritten bytes past which the owner should apply no more until a flush has ended. */
const congestedBytes = 64 * 1024 * 1024;
const marksKept = 64;

const tablePrefix: Readonly<Record<Table, number>> = {
  key: revisionPrefix,
  lease: 0x6c,
  meta: 0x6d,
  members: 0x6e,
  alarm: 0x61,
  auth: 0x75,
};
const markPrefix = 0x67;
const appliedKey = encodeUTF8("applied");

type Overlay = Map<string, { readonly key: Uint8Array; readonly value: Uint8Array | undefined }>;

export class LevelBackend implements Backend {
  #pending: Overlay = new Map();
  #pendingBytes = 0;
  #writing: Overlay | undefined;
  #writingBytes = 0;
  #applied: { readonly index: number; readonly term: number } | undefined;
  #durableIndex = 0;
  #timer: Timer | undefined;
  /** `#timer` waits for longer than `flushIntervalMs`. */
  #isDeferred = false;
  /** The pending group changes more than keys and leases. A member that restarts without a quorum should know its peers and users. */
  #isUrgent = false;
  #flush: Promise<void> | undefined;
  #closed = false;
  #held: { readonly released: Promise<void>; readonly release: () => void } | undefined;

  private constructor(
    readonly database: LevelDatabase,
    private readonly clock: Clock,
    private nextMark: number,
    private readonly revisions: RevisionTable,
  ) {}

  /** The longest that a group waits. The Raft log already holds its changes, so this only bounds what a restart replays. */
  batchIntervalMs: number = flushIntervalMs;
  /** Called when a write failed; the backend takes no more writes to disk then. */
  onFailure: (error: Error) => void = () => {};
  /** Called with the time each write of a group took. */
  onWritten: (tookMs: number) => void = () => {};
  /** Called after each durable group with the applied index it holds. */
  onDurable: (index: number) => void = () => {};

  /** Takes the database over; on failure it is closed. Throws DATA_DAMAGED. */
  static async open(database: LevelDatabase, clock: Clock): Promise<LevelBackend> {
    try {
      return new LevelBackend(database, clock, (await checkMarks(database)) + 1, await RevisionTable.open(database));
    } catch (error) {
      await database.close();
      throw error;
    }
  }

  /** Applied index that is on disk. */
  get durableIndex(): number {
    return this.#durableIndex;
  }

  get isCongested(): boolean {
    return this.#pendingBytes + this.#writingBytes > congestedBytes;
  }

  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    if (table === "key") return this.revisions.get(key);
    const full = fullKey(table, key);
    if (this.#pending.size > 0 || this.#writing !== undefined) {
      const name = decodeLatin1(full);
      const found = this.#pending.get(name) ?? this.#writing?.get(name);
      if (found !== undefined) return found.value;
    }
    return this.database.get(full);
  }

  put(table: Table, key: Uint8Array, value: Uint8Array): void {
    this.#stage(table, key, value);
  }

  delete(table: Table, key: Uint8Array): void {
    this.#stage(table, key, undefined);
  }

  /** Notes that everything through `index` has been applied; travels with the next group. */
  setApplied(index: number, term: number): void {
    this.#applied = { index, term };
    this.#schedule();
  }

  hold(): void {
    if (this.#held !== undefined) return;
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    this.#held = { released, release };
  }

  release(): void {
    this.#held?.release();
    this.#held = undefined;
    this.#schedule();
  }

  /** Stored rows of a table, key without prefix. Only what is durable: call flush() before. */
  async *rows(table: Table, view?: DatabaseView): AsyncGenerator<readonly (readonly [key: Bytes, value: Bytes])[], void, undefined> {
    const prefix = tablePrefix[table];
    for await (const chunk of this.database.rows(Uint8Array.of(prefix), Uint8Array.of(prefix + 1), view)) {
      const rows: Row[] = [];
      for (const [key, value] of chunk) {
        if (isPageKey(key)) rows.push(...rowsOfPage(value));
        else rows.push([key.subarray(1), value]);
      }
      yield rows;
    }
  }

  /** Gives `space` the rows of the key table, as {@link rows} has them, without making a view of each. */
  async loadRevisions(space: Pick<KeySpace, "load" | "loadFrom">): Promise<void> {
    for await (const chunk of this.database.rows(Uint8Array.of(revisionPrefix), Uint8Array.of(revisionPrefix + 1))) {
      for (const [key, value] of chunk) {
        if (isPageKey(key)) loadPage(value, space);
        else space.load(key.subarray(1), value);
      }
    }
  }

  /** What is durable now, for {@link rows}; see LevelDatabase.view. */
  view(): DatabaseView {
    return this.database.view();
  }

  /** What is applied in a view. */
  async appliedIn(view: DatabaseView): Promise<{ readonly index: number; readonly term: number }> {
    const key = fullKey("meta", appliedKey);
    for await (const rows of this.database.rows(key, successorOf(key), view)) {
      for (const [, value] of rows) return decodeApplied(value);
    }
    return { index: 0, term: 0 };
  }

  /** Every stored row of the state after a key, keys with prefix, for snapshots. Only what is durable: call flush() before. */
  async *allRows({
    view,
    after = new Uint8Array(0),
  }: {
    readonly view?: DatabaseView;
    readonly after?: Uint8Array;
  } = {}): AsyncGenerator<readonly (readonly [key: Bytes, value: Bytes])[], void, undefined> {
    const begin = after.length === 0 ? after : successorOf(after);
    for await (const chunk of this.database.rows(begin, Uint8Array.of(0xff), view)) {
      const rows = chunk.flatMap(([key, value]): Row[] => {
        if (!isPageKey(key)) return key[0] === markPrefix || key[0] === pageListPrefix ? [] : [[key, value]];
        return rowsOfPage(value)
          .map(([revision, row]): Row => [fullKey("key", revision), row])
          .filter(([full]) => compareBytes(full, after) > 0);
      });
      for (let from = 0; from < rows.length; from += rowsPerChunk) yield rows.slice(from, from + rowsPerChunk);
    }
  }

  /** Resolves when everything staged before the call is durable. */
  async flush(): Promise<void> {
    while (this.#flush !== undefined || this.#held !== undefined) await (this.#flush ?? this.#held?.released);
    if (this.#hasPending) {
      this.#startFlush();
      await this.#flush;
    }
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    if (this.#held !== undefined) this.#forgetPending();
    await this.flush();
    this.#closed = true;
    this.#timer?.cancel();
    await this.database.close();
  }

  get #hasPending(): boolean {
    return this.#pending.size > 0 || !this.revisions.pending.isEmpty || this.#applied !== undefined;
  }

  #forgetPending(): void {
    this.revisions.forgetPending();
    this.#pending = new Map();
    this.#pendingBytes = 0;
    this.#applied = undefined;
    this.release();
  }

  #stage(table: Table, key: Uint8Array, value: Uint8Array | undefined): void {
    invariant(!this.#closed, () => "backend is closed");
    if (table !== "key") {
      const full = fullKey(table, key);
      this.#pending.set(decodeLatin1(full), { key: full, value });
    } else if (value === undefined) this.revisions.pending.drop(key);
    else this.revisions.pending.put(key, value);
    this.#pendingBytes += key.length + (value?.length ?? 0);
    if (table !== "key" && table !== "lease") this.#isUrgent = true;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#closed || this.#held !== undefined) return;
    const mayWait = !this.#isUrgent && this.#pendingBytes < smallGroupBytes;
    if (this.#timer !== undefined && (mayWait || !this.#isDeferred)) return;
    const waitMs = mayWait ? this.batchIntervalMs : Math.min(this.batchIntervalMs, flushIntervalMs);
    this.#isDeferred = waitMs > flushIntervalMs;
    this.#timer?.cancel();
    this.#timer = this.clock.after(this.#pendingBytes >= groupBytesMax ? 0 : waitMs, () => {
      this.#timer = undefined;
      if (this.#flush === undefined && this.#held === undefined) this.#startFlush();
    });
  }

  #startFlush(): void {
    const group = this.#pending;
    const applied = this.#applied;
    if (!this.#hasPending) return;
    this.#isUrgent = false;
    this.#writing = group;
    this.#writingBytes = this.#pendingBytes;
    this.#pending = new Map();
    this.#pendingBytes = 0;
    this.#applied = undefined;
    const operations: WriteOperation[] = [];
    for (const { key, value } of group.values()) operations.push(value === undefined ? { type: "del", key } : { type: "put", key, value });
    if (applied !== undefined)
      operations.push({ type: "put", key: fullKey("meta", appliedKey), value: encodeApplied(applied.index, applied.term) });
    operations.push({ type: "put", key: markKey(this.nextMark), value: new Uint8Array(0) });
    if (this.nextMark > marksKept) operations.push({ type: "del", key: markKey(this.nextMark - marksKept) });
    this.nextMark += 1;
    const startedMs = this.clock.monotonicMs();
    this.#flush = this.database.write(chained(this.revisions.beginWrite(), operations)).then(
      () => {
        this.onWritten(this.clock.monotonicMs() - startedMs);
        this.#onWritten(applied?.index);
      },
      (error: unknown) => {
        this.#flush = undefined;
        this.#closed = true;
        this.onFailure(error instanceof Error ? error : new Error(String(error)));
      },
    );
  }

  #onWritten(appliedIndex: number | undefined): void {
    this.#flush = undefined;
    this.revisions.onWritten();
    this.#writing = undefined;
    this.#writingBytes = 0;
    if (appliedIndex !== undefined) this.#durableIndex = appliedIndex;
    if (this.#hasPending) this.#schedule();
    this.onDurable(this.#durableIndex);
  }
}

/** Applied index and term of a stored state; undefined for an empty one. */
export function readApplied(backend: LevelBackend): Uint8Array | undefined {
  return backend.get("meta", appliedKey);
}

/** The applied mark as a row, for states that are written as a whole. */
export function appliedRow(index: number, term: number): { readonly key: Uint8Array; readonly value: Uint8Array } {
  return { key: fullKey("meta", appliedKey), value: encodeApplied(index, term) };
}

function fullKey(table: Table, key: Uint8Array): Bytes {
  const full = allocUninitialized(key.length + 1);
  full[0] = tablePrefix[table];
  full.set(key, 1);
  return full;
}

function* chained<Item>(...parts: readonly Iterable<Item>[]): Generator<Item, void, undefined> {
  for (const part of parts) yield* part;
}

/** The next key in order. */
const successorOf = (key: Uint8Array): Bytes => concatBytes([key, Uint8Array.of(0)]);

function markKey(mark: number): Bytes {
  const key = allocUninitialized(9);
  key[0] = markPrefix;
  writeBigUint64(key, BigInt(mark), 1);
  return key;
}

/** Returns the number of the last group. Throws DATA_DAMAGED when one before it is missing. */
async function checkMarks(database: LevelDatabase): Promise<number> {
  let last = 0;
  for await (const chunk of database.rows(Uint8Array.of(markPrefix), Uint8Array.of(markPrefix + 1))) {
    for (const [key] of chunk) {
      const mark = Number(readBigUint64(key, 1));
      if (last !== 0 && mark !== last + 1) {
        throw new StoreError("DATA_DAMAGED", `Cannot use ${database.location}: group ${last + 1} of its writes is missing`);
      }
      last = mark;
    }
  }
  return last;
}
