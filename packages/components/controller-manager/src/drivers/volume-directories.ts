// Folders for volumes, below one that all nodes see at the same path.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { diskFileOf } from "@lenj/api/volume-matching";
import { publishTree, syncAll } from "@lenj/base/durable";
import type { VolumeFolders } from "../controller-context.js";

const run = promisify(execFile);

export function openVolumeFolders(root: string): VolumeFolders {
  const diskOf = (name: string): string => diskFileOf(join(root, name));
  return {
    hasDisk: (name) => existsSync(diskOf(name)),
    create: async (name) => {
      const path = join(root, name);
      await mkdir(path, { recursive: true });
      // Containers run as any user.
      await chmod(path, 0o777);
      // The PersistentVolume that names it is durable too.
      await syncAll([path, root]);
      return path;
    },
    copy: async (from, name) => {
      const path = join(root, name);
      if (existsSync(path)) return path;
      // Half a copy never has the name.
      const partial = join(root, `.${name}`);
      await rm(partial, { recursive: true, force: true });
      // Keeps owners, rights and links, which Node.js does not, and shares blocks where the disk can.
      await run("cp", ["-a", "--", join(root, from), partial]);
      if (existsSync(diskOf(from))) {
        // What pods wrote may be in memory yet, on a mount that only their node sees.
        await run("sync");
        await run("cp", ["-a", "--", diskOf(from), diskOf(name)]);
        await syncAll([diskOf(name)]);
      }
      await publishTree(partial, path);
      return path;
    },
    remove: async (name) => {
      for (const path of [diskOf(name), `${diskOf(name)}.new`, join(root, name)]) await rm(path, { recursive: true, force: true });
    },
  };
}
