// `lenj restore`: restarts the lab from an etcd backup.
import { resolve } from "node:path";
import { restoreBackup } from "@lenj/lab/backends";
import { readOwnLab } from "@lenj/lab/drivers";
import { down } from "./down.js";
import { readSwitches, up } from "./up.js";

export async function restore(file: string, state: string): Promise<void> {
  const lab = readOwnLab(state);
  if (lab.config.containers === true) throw new Error("The compose backend does not support `lenj restore`. Use `lenj snapshot save`.");
  readSwitches(); // An unknown value leaves the lab running.
  const prepare = async (): Promise<void> => {
    await restoreBackup(readOwnLab(state), resolve(file), () => down({ state, purge: false })).catch((error: Error) => {
      throw new Error(`Cannot restore ${file}: ${error.message.split("Error: ").at(-1)}`, { cause: error });
    });
    process.stdout.write(`Restored ${file}\n`);
  };
  await up({ state, prepare, isEgressSuspended: !lab.config.hasEgress });
}
