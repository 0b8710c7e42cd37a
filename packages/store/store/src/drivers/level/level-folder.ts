import { existsSync, readdirSync, readFileSync } from "node:fs";
import { StoreError } from "../../core/errors.js";
import { completeFolder, dropIncoming, hasIncoming, installIncoming } from "../peer/snapshot-files.js";
import { isStateUnusable, noteRefilled } from "../quarantine.js";
import { quarantineFile } from "../quarantine-file.js";
import { findJournalDamage } from "./journal-damage.js";
import { LevelDatabase } from "./level-database.js";
import type { DataFolder } from "./open-data.js";

/** A member's databases on disk. */
export function levelFolder(folder: string): DataFolder {
  const places = { state: `${folder}/state`, log: `${folder}/log`, incoming: completeFolder(folder) };
  const mark = quarantineFile(folder);
  // The newest values have a cache of their own. This one holds blocks for the next few reads, and never shrinks.
  const cacheBytes = { state: 2 * 1024 * 1024, log: 1024 * 1024, incoming: 1024 * 1024 };
  return {
    isQuarantined: () => isStateUnusable(mark),
    hasIncoming: () => hasIncoming(folder),
    installIncoming: () => {
      installIncoming(folder, places.state);
      noteRefilled(mark);
    },
    dropIncoming: () => dropIncoming(folder),
    open: async (name) => {
      // The raft log replays what the state has lost at its end, and a gap in the state shows when it is loaded.
      if (name === "log") checkJournals(places.log);
      return await LevelDatabase.open(places[name], { writeBufferBytes: 4 * 1024 * 1024, cacheBytes: cacheBytes[name] });
    },
  };
}

function checkJournals(database: string): void {
  for (const name of existsSync(database) ? readdirSync(database) : []) {
    const offset = /^\d+\.log$/.test(name) ? findJournalDamage(readFileSync(`${database}/${name}`)) : undefined;
    if (offset !== undefined) throw new StoreError("DATA_DAMAGED", `Cannot read ${database}/${name}: checksum mismatch at byte ${offset}`);
  }
}
