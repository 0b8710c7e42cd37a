// What `lenj up` does first with an existing lab: finishes interrupted commands, and removes damaged files that would keep pods from running.
import { repairImages } from "@lenj/images/repair";
import { discardUnsyncedLayers, repairNodeImages } from "../../snapshots/drivers/node-images.js";
import { finishRestore } from "../../snapshots/drivers/restore-backup.js";
import { finishRewind } from "../../snapshots/drivers/rewind.js";
import { findLab, type Lab, readLabPid } from "./lab-state.js";
import { migrateStateDirectory } from "./migrate-directory.js";
import { checkStoreFiles } from "./store-files.js";

/** The lab in `state`, if there is one. `say` gets a line about each repair. */
export async function findRepairedLab(state: string, say: (line: string) => void): Promise<Lab | undefined> {
  const lab = findLab(state);
  if (lab === undefined || lab.config.member !== undefined) return lab;
  for (const line of await repairImages(`${lab.paths.state}/registry`)) say(line);
  if (lab.config.containers === true || readLabPid(lab) !== undefined) return lab;
  migrateStateDirectory(lab.paths);
  const rewind = await finishRewind(lab.paths);
  if (rewind === "finished") say("finished an interrupted rewind: the lab is at its snapshot");
  if (rewind === "discarded") say("discarded an interrupted rewind: the lab is as it was before");
  finishRestore(lab.paths);
  discardUnsyncedLayers(lab);
  for (const line of repairNodeImages(lab.paths.hosts)) say(line);
  // A rewind changes the settings.
  const repaired = findLab(state) ?? lab;
  for (const line of checkStoreFiles(repaired)) say(line);
  return repaired;
}
