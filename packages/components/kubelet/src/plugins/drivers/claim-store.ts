// Prepared claims on the disk: a file each.
import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectory, readStateFile, writeAllDurably } from "@lenj/base/durable";
import type { ClaimStore, PreparedClaim } from "../../devices/pod-devices.js";

export function openClaimStore(directory: string): ClaimStore {
  return {
    async all() {
      // Asked for each pod that ends, mostly on nodes that never had a claim.
      if (!existsSync(directory)) return [];
      const names = (await readdir(directory)).filter((name) => name.endsWith(".json"));
      return names.flatMap(
        (name) => readStateFile<PreparedClaim>(join(directory, name), "Delete it, and the claim is prepared again.") ?? [],
      );
    },
    async write(claim) {
      makeDirectory(directory, 0o750);
      await writeAllDurably([{ path: join(directory, `${claim.uid}.json`), content: JSON.stringify(claim), mode: 0o640 }]);
    },
    remove: (uid) => rm(join(directory, `${uid}.json`), { force: true }),
  };
}
