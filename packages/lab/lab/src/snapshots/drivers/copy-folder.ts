import { existsSync, mkdirSync } from "node:fs";
import { cp } from "node:fs/promises";
import { run, tryRun } from "../../host/drivers/run.js";
import { asLabRoot, isRoot } from "../../host/drivers/user-namespace.js";

/** Only labs with real nodes have files of other users, and they need `unshare` anyway. */
export const canBeLabRoot = async (): Promise<boolean> =>
  process.platform === "linux" && (await tryRun("unshare", [isRoot() ? "--mount" : "--map-root-user", "true"])).code === 0;

/** With owners, modes and holes; where the file system can, without copying a byte. The caller syncs the copy. */
export async function copyFolder(from: string, to: string): Promise<void> {
  if (!existsSync(from)) return;
  mkdirSync(to, { recursive: true });
  if (!(await canBeLabRoot())) return cp(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });
  // In a user namespace an ordinary user can read their files whatever the mode, as the pods that wrote them can.
  await run(...asLabRoot(["cp", "--archive", "--reflink=auto", "--one-file-system", `${from}/.`, to]));
}
