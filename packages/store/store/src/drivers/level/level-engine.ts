// The one place that names the LevelDB library.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { removeDurably, syncAll } from "@lenj/base/durable";
import { type ChainedBatch, Level } from "level";
import { type LevelDatabaseOptions, operationsPerTurn, type StorageEngine, type WriteOperation, workOf } from "./storage-engine.js";

/** A chained batch costs the engine a third of what an array of operations does, and a large one can be filled over several turns. */
async function write(
  batch: ChainedBatch<unknown, Uint8Array, Uint8Array>,
  operations: readonly WriteOperation[],
  options: { readonly sync: boolean },
): Promise<void> {
  let work = 0;
  for (const operation of operations) {
    if (work >= operationsPerTurn) {
      work = 0;
      await nextTurn();
    }
    work += workOf(operation);
    if (operation.type === "put") batch.put(operation.key, operation.value);
    else batch.del(operation.key);
  }
  await batch.write(options);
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
  const db = new Level<Uint8Array, Uint8Array>(location, {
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
  const startBatch = db.batch.bind(db);
  const batch: StorageEngine["batch"] = async (operations, options) => write(startBatch(), operations, options);
  // The library declares what its browser twin has, too; on disk it offers all of this.
  return Object.assign(db, { batch, nextTurn }) as unknown as StorageEngine;
}
