// The one place that names the LevelDB library.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { removeDurably, syncAll } from "@lenj/base/durable";
import { Level } from "level";
import { type LevelDatabaseOptions, operationsPerTurn, type StorageEngine, type WriteOperation, workOf } from "./storage-engine.js";

/** A batch that has grown further is not kept: the engine does not give its memory back before. */
const keptBatchBytesMax = 1024 * 1024;

/** A batch of the engine, as the library's own chained batch fills it. */
interface EngineBatch {
  _put(key: Uint8Array, value: Uint8Array): void;
  _del(key: Uint8Array): void;
  _clear(): void;
  _write(options: { readonly sync: boolean }): Promise<void>;
  close(): Promise<void>;
}

/**
 * The library's database with batches handed straight to its engine. Its public batch() clones, re-encodes and announces every operation
 * for sublevels, hooks and events that nobody here has: a fifth of a busy member's processor time. And an array of operations costs the
 * engine three times what operations one by one do: it looks up each property of each by name.
 */
class PlainLevel extends Level<Uint8Array, Uint8Array> {
  /** The engine's own method, which public batch() calls in the end. Keys and values are bytes already. */
  declare private _chainedBatch: () => EngineBatch;
  /** Used again by the next write: there is one at a time. */
  #batch: EngineBatch | undefined;

  async writePlain(operations: readonly WriteOperation[], options: { readonly sync: boolean }): Promise<void> {
    if (this.status !== "open") throw new Error("Database is not open");
    const batch = this.#batch ?? this._chainedBatch();
    this.#batch = undefined;
    let bytes = 0;
    let work = 0;
    for (const operation of operations) {
      if (work >= operationsPerTurn) {
        work = 0;
        await nextTurn();
      }
      work += workOf(operation);
      if (operation.type === "put") {
        batch._put(operation.key, operation.value);
        bytes += operation.value.length;
      } else batch._del(operation.key);
    }
    await batch._write(options);
    if (bytes > keptBatchBytesMax) return batch.close();
    batch._clear();
    this.#batch = batch;
  }
}

/**
 * LevelDB 1.20 never syncs a database's first manifest (DBImpl::NewDB), so after a power cut CURRENT may name an empty file.
 * Without CURRENT, it writes that manifest again and replays its write-ahead logs. It would delete tables, so there must be none.
 */
function restartCreation(location: string): void {
  const current = `${location}/CURRENT`;
  if (!existsSync(current) || readFileSync(current, "utf8") !== "MANIFEST-000001\n") return;
  if (!readdirSync(location).some((name) => name.endsWith(".ldb"))) removeDurably(current);
}

export async function openLevelEngine(location: string, options: LevelDatabaseOptions): Promise<StorageEngine> {
  restartCreation(location);
  const db = new PlainLevel(location, {
    keyEncoding: "buffer",
    valueEncoding: "buffer",
    writeBufferSize: options.writeBufferBytes,
    cacheSize: options.cacheBytes,
    compression: true,
  });
  await db.open();
  // LevelDB syncs neither the rename that switches CURRENT to the new manifest, nor the name of its directory.
  await syncAll([location, dirname(location)]).catch(async (error: unknown) => {
    await db.close();
    throw error;
  });
  // The library declares what its browser twin has, too; on disk it offers all of this.
  return Object.assign(db, { batch: db.writePlain.bind(db), nextTurn }) as unknown as StorageEngine;
}
