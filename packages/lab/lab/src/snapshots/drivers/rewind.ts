// Takes a lab back to a snapshot.
//
// R1. The new state is built in hosts.rewound and synced while the lab still runs, so a damaged snapshot or a full disk changes nothing.
// R2. Renaming hosts to hosts.before commits the rewind. `finishRewind` does the rest, also after a crash.
// R3. The revision continues past every one that a client may have seen, also after earlier rewinds, so watchers relist.
import { chmodSync, existsSync } from "node:fs";
import { makeDirectory, readStateFile, removeDurably, renameDurably, syncTree } from "@lenj/base/durable";
import { copyImages } from "@lenj/images/copy";
import { repairImages } from "@lenj/images/repair";
import { type Lab, writeLab } from "../../state/drivers/lab-state.js";
import { namesIn, removeOwnTree } from "../../state/drivers/state-directory.js";
import { migrateConfig } from "../../state/migrate-config.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { withAccessOf } from "../../topology/host-access.js";
import { copyFolder } from "./copy-folder.js";
import { checkSnapshot, snapshotDirectory } from "./snapshots.js";
import { reserveRevisions, restoreMembers } from "./store-members.js";

/** In the new hosts directory: the settings and images that have yet to be applied. */
const pending = ".rewind";

/** Restores the configuration that the lab had then, too. `stop` is called only when everything is prepared. */
export async function rewindState({ config, paths }: Lab, name: string, stop: () => Promise<void>): Promise<void> {
  const then = { ...withAccessOf(config, (await checkSnapshot(paths, name)).config), id: config.id, ports: config.ports };
  const snapshot = snapshotDirectory(paths, name);
  const rewound = `${paths.hosts}.rewound`;
  // A damaged registry could not take the snapshot's images.
  await repairImages(`${paths.state}/registry`);
  await finishRewind(paths);
  makeDirectory(paths.hosts);
  try {
    await layOut(snapshot, then, { target: rewound, bump: await reserveRevisions(`${snapshot}/store.db`, paths) });
    // Static pod manifests are the user's files, and in no snapshot.
    for (const host of namesIn(paths.hosts)) await copyFolder(`${paths.hosts}/${host}/manifests`, `${rewound}/${host}/manifests`);
    writeLab({ config: then, paths: { ...paths, state: `${rewound}/${pending}` } });
    await copyImages(`${snapshot}/registry`, `${rewound}/${pending}/registry`);
    await syncTree(rewound);
    await stop();
    renameDurably(paths.hosts, `${paths.hosts}.before`);
  } finally {
    await finishRewind(paths);
  }
}

/** R2. Discards a rewind that was not committed. Returns which of the two it did, if a rewind was under way. */
export async function finishRewind(paths: LabPaths): Promise<"finished" | "discarded" | undefined> {
  const { hosts, state } = paths;
  if (!existsSync(hosts) && existsSync(`${hosts}.rewound`)) {
    // Unpacked images are the same at any time.
    if (existsSync(`${hosts}.before/images`)) renameDurably(`${hosts}.before/images`, `${hosts}.rewound/images`);
    renameDurably(`${hosts}.rewound`, hosts);
  }
  const config = readStateFile<LabConfig>(`${hosts}/${pending}/lab.json`, "");
  if (config !== undefined) {
    await copyImages(`${hosts}/${pending}/registry`, `${state}/registry`);
    writeLab({ config: migrateConfig(config), paths });
    removeDurably(`${hosts}/${pending}/lab.json`);
  }
  const outcome = existsSync(`${hosts}.rewound`) ? "discarded" : existsSync(`${hosts}.before`) ? "finished" : undefined;
  for (const rest of [`${hosts}/${pending}`, `${hosts}.rewound`, `${hosts}.before`]) removeOwnTree(rest);
  return outcome;
}

/** Creates a hosts directory from a snapshot. */
export async function layOut(
  snapshot: string,
  config: LabConfig,
  { target, bump }: { readonly target: string; readonly bump: number },
): Promise<void> {
  await restoreMembers(`${snapshot}/store.db`, config, { target, bump });
  await copyFolder(`${snapshot}/hosts`, target);
  // The copy has the mode of its source.
  chmodSync(target, 0o700);
}
