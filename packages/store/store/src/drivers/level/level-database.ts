// Rows with checksums, on LevelDB or on a simulated engine.
//
// D1. One batch at a time: un-awaited batches run on a thread pool and could be reordered.
// D2. Every batch is written with `sync`: LevelDB closes a full log file without fsync when it swaps memtables, so that a later synced
//     batch would not make earlier unsynced ones durable.
// D3. Every row carries a CRC of key and value, checked on each read: LevelDB reads without verifying its own checksums.
// D4. What cannot be read for damage (a row's CRC, LevelDB's own complaints, a table file that is gone) is DATA_DAMAGED, and the owner is told.
// D5. A failed write is final: LevelDB refuses everything after a background error. The owner stops the process.
import { allocUninitialized, asBytes, type Bytes, encodeHex, readUint32, writeUint32 } from "@lenj/base/bytes";
import { crc32 } from "@lenj/base/crc32";
import { openLevelEngine } from "#level-engine";
import { isStoreError, StoreError } from "../../core/errors.js";
import {
  type DatabaseView,
  type LevelDatabaseOptions,
  operationsPerTurn,
  type StorageEngine,
  type WriteOperation,
  workOf,
} from "./storage-engine.js";

export type { DatabaseView, EngineIterator, EngineRange, StorageEngine, WriteOperation } from "./storage-engine.js";

const crcBytes = 4;
export const rowsPerChunk = 1_000;

export type Row = readonly [key: Bytes, value: Bytes];
export class LevelDatabase {
  /** Told of every read that found damage, before the reader is. */
  onDamaged: (error: StoreError) => void = () => {};

  constructor(
    private readonly db: StorageEngine,
    readonly location: string,
  ) {}

  static async open(location: string, options: LevelDatabaseOptions): Promise<LevelDatabase> {
    try {
      return new LevelDatabase(await openLevelEngine(location, options), location);
    } catch (error) {
      throw damageFrom((error as Error).cause ?? error, location);
    }
  }

  /** The checked value, or undefined. Throws DATA_DAMAGED. */
  get(key: Uint8Array): Bytes | undefined {
    try {
      const stored = this.db.getSync(key);
      return stored === undefined ? undefined : unseal(key, stored, this.location);
    } catch (error) {
      throw this.#noted(error);
    }
  }

  async write(operations: Iterable<WriteOperation>): Promise<void> {
    const sealed: WriteOperation[] = [];
    let work = 0;
    for (const operation of operations) {
      if (work >= operationsPerTurn) {
        work = 0;
        await this.db.nextTurn?.();
      }
      const { type, key } = operation;
      work += workOf(operation);
      sealed.push(type === "put" ? { type, key, value: seal(key, operation.value) } : operation);
    }
    await this.db.batch(sealed, { sync: true });
  }

  /**
   * Rows in [gte, lt) in key order, in chunks, from `view`, or else from a consistent view taken when iteration starts. Throws
   * DATA_DAMAGED.
   */
  async *rows(gte: Uint8Array, lt: Uint8Array, view?: DatabaseView): AsyncGenerator<readonly Row[], void, undefined> {
    const snapshot = view === undefined ? {} : { snapshot: view };
    const iterator = this.db.iterator({ gte, lt, highWaterMarkBytes: 256 * 1024, fillCache: false, ...snapshot });
    try {
      let next = iterator.nextv(rowsPerChunk);
      for (;;) {
        const chunk = await next;
        if (chunk.length === 0) return;
        // Read while these are looked at. Who stops before the end does not hear of its failure.
        next = iterator.nextv(rowsPerChunk);
        next.catch(() => {});
        yield chunk.map(([key, value]) => [asBytes(key), unseal(key, value, this.location)] as const);
      }
    } catch (error) {
      throw this.#noted(error);
    } finally {
      await iterator.close();
    }
  }

  /** What is written now, for any number of later reads. The caller closes it; while it is open, nothing that it shows is given back. */
  view(): DatabaseView {
    return this.db.snapshot();
  }

  /** Bytes on disk in [start, end), roughly. */
  approximateSize(start: Uint8Array, end: Uint8Array): Promise<number> {
    return this.db.approximateSize(start, end);
  }

  /** Rewrites [start, end) without what was deleted. Blocks this database's compactions, not its reads and writes. */
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void> {
    return this.db.compactRange(start, end);
  }

  close(): Promise<void> {
    return this.db.close();
  }

  #noted(error: unknown): unknown {
    const noted = damageFrom(error, this.location);
    if (isStoreError(noted, "DATA_DAMAGED")) this.onDamaged(noted);
    return noted;
  }
}

/** LevelDB's complaints about its files as DATA_DAMAGED; any other error unchanged. */
export function damageFrom(error: unknown, location: string): unknown {
  const { code, message } = error as { readonly code?: unknown; readonly message?: string };
  const isDamage = code === "LEVEL_CORRUPTION" || (code === "LEVEL_IO_ERROR" && message?.includes("No such file") === true);
  return isDamage ? new StoreError("DATA_DAMAGED", `Cannot read ${location}: ${message}`, { cause: error }) : error;
}

function checksum(key: Uint8Array, value: Uint8Array): number {
  return crc32(value, crc32(key));
}

function seal(key: Uint8Array, value: Uint8Array): Bytes {
  const sealed = allocUninitialized(value.length + crcBytes);
  sealed.set(value, 0);
  writeUint32(sealed, checksum(key, value), value.length);
  return sealed;
}

function unseal(key: Uint8Array, stored: Uint8Array, location: string): Bytes {
  const sealed = asBytes(stored);
  const end = sealed.length - crcBytes;
  const value = sealed.subarray(0, Math.max(0, end));
  if (end < 0 || readUint32(sealed, end) !== checksum(key, value)) {
    throw new StoreError("DATA_DAMAGED", `Cannot read row ${encodeHex(key)} of ${location}: checksum does not match`);
  }
  return value;
}
