// Directories that live as long as their pod, on disk or in memory.
import { chmod, chown, mkdir, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { wholeUnits } from "../../../cgroups/core/amount.js";
import { planEmptyDir } from "../../core/empty-dir.js";
import type { VolumePlugin, VolumeRequest } from "../../plugin.js";
import { isMountPoint, mountTmpfs } from "../mounts.js";

export const emptyDirPlugin: VolumePlugin = {
  async find({ volume, directory }) {
    const isThere =
      volume.emptyDir?.medium === "Memory" ? await isMountPoint(directory) : (await stat(directory).catch(() => undefined))?.isDirectory();
    return isThere === true ? { path: directory } : undefined;
  },

  async setUp({ volume, facts, directory }: VolumeRequest) {
    const plan = planEmptyDir(volume.emptyDir ?? {}, facts.pod, wholeUnits(facts.allocatable["memory"]));
    if (plan.medium === "memory") {
      await mkdir(directory, { recursive: true });
      await mountTmpfs(directory, plan);
      return { path: directory };
    }
    // It appears with its owner and mode or not at all: a directory that is there is never touched again.
    const draft = join(dirname(directory), "..", "..", `new-${basename(directory)}`);
    await rm(draft, { recursive: true, force: true });
    await mkdir(draft);
    if (plan.gid !== undefined) await chown(draft, 0, plan.gid);
    await chmod(draft, plan.mode);
    await rename(draft, directory);
    return { path: directory };
  },
};
