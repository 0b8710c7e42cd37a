// The nodes' /var/local-path-provisioner, reached from the host.
//
// LD1. No symbolic link that a pod could have made is followed: on the host, it would lead out of the node.
import { existsSync } from "node:fs";
import { chmod, lstat, mkdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { syncAll } from "@lenj/base/durable";
import type { LocalPaths } from "../controller-context.js";
import { LOCAL_PATH_ROOT } from "../controllers/local-path/plan.js";

/** The arguments are the values of --local-path-node-root and --local-path-mount. */
export function openLocalPaths(nodeRoot: string, mounts: readonly string[]): LocalPaths {
  /** The directories that lead to the volume's, and its own. None on a fake node, which has no files. */
  async function resolve(node: string, name: string): Promise<string[]> {
    const mount = mounts.findLast((one) => one.startsWith(`${node}=`))?.slice(node.length + 1);
    if (mount === "") throw new Error(`${LOCAL_PATH_ROOT} is a read-only file system on node ${node}`);
    const base = mount ?? nodeRoot.replace("{node}", node);
    if (mount === undefined && !existsSync(base)) return [];
    const parts = (mount === undefined ? `${LOCAL_PATH_ROOT}/${name}`.slice(1) : name).split("/");
    const paths = parts.map((_, index) => join(base, ...parts.slice(0, index + 1)));
    for (const path of paths)
      if ((await lstat(path).catch(() => undefined))?.isSymbolicLink())
        throw new Error(`${LOCAL_PATH_ROOT}/${name} on node ${node} has a symbolic link in its path`);
    return paths;
  }

  return {
    create: async (node, name) => {
      const paths = await resolve(node, name);
      const path = paths.at(-1);
      if (path === undefined) return;
      await mkdir(path, { recursive: true });
      // Containers run as any user.
      await chmod(path, 0o777);
      // The PersistentVolume that names it is durable too.
      await syncAll([path, ...paths.map(dirname)]);
    },
    remove: async (node, name) => {
      const path = (await resolve(node, name)).at(-1);
      if (path !== undefined) await rm(path, { recursive: true, force: true });
    },
  };
}
