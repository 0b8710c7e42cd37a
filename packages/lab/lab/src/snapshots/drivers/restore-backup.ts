// Replaces the store of a stopped lab with an etcd backup. Volumes and nodes stay as they are.
//
// B1. All members are restored beside the current ones first. One rename commits the restore, and `finishRestore` completes it.
// B2. Each member's previous data stays as store-N.old until the next restore, replacement or rewind.
import { existsSync } from "node:fs";
import { publishTree, renameDurably } from "@lenj/base/durable";
import type { Lab } from "../../state/drivers/lab-state.js";
import { namesIn, removeOwnTree } from "../../state/drivers/state-directory.js";
import type { LabPaths } from "../../topology/config.js";
import { finishRewind } from "./rewind.js";
import { checkOwnStore, reserveRevisions, restoreMembers } from "./store-members.js";

/** `stop` is called only after the backup has been read, so a bad file leaves the lab running. */
export async function restoreBackup({ config, paths }: Lab, file: string, stop: () => Promise<void>): Promise<void> {
  checkOwnStore(config);
  await finishRewind(paths);
  finishRestore(paths);
  try {
    await restoreMembers(file, config, { target: `${paths.hosts}/.restoring`, bump: await reserveRevisions(file, paths) });
    await stop();
    await publishTree(`${paths.hosts}/.restoring`, `${paths.hosts}/.restored`);
  } finally {
    finishRestore(paths);
  }
}

/** Also called at each start, for a restore that crashed. */
export function finishRestore({ hosts }: LabPaths): void {
  for (const member of namesIn(`${hosts}/.restored`)) {
    if (existsSync(`${hosts}/${member}`)) {
      removeOwnTree(`${hosts}/${member}.old`);
      renameDurably(`${hosts}/${member}`, `${hosts}/${member}.old`);
    }
    renameDurably(`${hosts}/.restored/${member}`, `${hosts}/${member}`);
  }
  for (const rest of [".restoring", ".restored"]) removeOwnTree(`${hosts}/${rest}`);
}
