// Prepared claims on the disk: a file each.
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ClaimStore, PreparedClaim } from "../../devices/pod-devices.js";

export function openClaimStore(directory: string): ClaimStore {
  return {
    async all() {
      // Asked for each pod that ends, mostly on nodes that never had a claim.
      if (!existsSync(directory)) return [];
      const names = (await readdir(directory)).filter((name) => name.endsWith(".json"));
      return Promise.all(names.map(async (name) => JSON.parse(await readFile(join(directory, name), "utf8")) as PreparedClaim));
    },
    async write(claim) {
      await mkdir(directory, { recursive: true, mode: 0o750 });
      const draft = join(directory, `.${claim.uid}`);
      await writeFile(draft, JSON.stringify(claim), { mode: 0o640 });
      await rename(draft, join(directory, `${claim.uid}.json`));
    },
    remove: (uid) => rm(join(directory, `${uid}.json`), { force: true }),
  };
}
