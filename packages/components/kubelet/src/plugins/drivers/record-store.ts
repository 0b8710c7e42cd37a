// Records in memory, with a file each on the disk.
import { existsSync, readdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectory, readStateFile, writeAllDurably } from "@lenj/base/durable";
import type { RecordStore } from "../../devices/prepared-claims.js";

export function openRecordStore<T extends { readonly uid: string }>(directory: string): RecordStore<T> {
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith(".json")) : [];
  const stored = names.flatMap((name) => readStateFile<T>(join(directory, name), "Delete it, and the pods that use its devices.") ?? []);
  const records = new Map(stored.map((record) => [record.uid, record]));
  const pathOf = (uid: string): string => join(directory, `${encodeURIComponent(uid)}.json`);
  return {
    all: () => [...records.values()],
    async write(record) {
      makeDirectory(directory, 0o750);
      await writeAllDurably([{ path: pathOf(record.uid), content: JSON.stringify(record), mode: 0o640 }]);
      records.set(record.uid, record);
    },
    async remove(uid) {
      await rm(pathOf(uid), { force: true });
      records.delete(uid);
    },
  };
}
