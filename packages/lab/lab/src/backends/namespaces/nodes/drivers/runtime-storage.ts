// Prepares the directories that hold the nodes' images and writable layers. Runs in the lab's namespaces.
import { existsSync, mkdirSync, statfsSync } from "node:fs";
import { dirname } from "node:path";
import { makeDirectory, writeDurably } from "@lenj/base/durable";
import { run } from "../../../../host/drivers/run.js";
import { isRootless, readSystemFile } from "../../../../host/drivers/user-namespace.js";
import { namesIn, removeOwnTree } from "../../../../state/drivers/state-directory.js";

/** File systems that cannot hold the upper layer of an overlay, by their numbers in statfs(2). */
const unfitFileSystems: ReadonlyMap<number, string> = new Map([
  [0x794c7630, "overlayfs"],
  [0x6969, "NFS"],
  [0x01021997, "9p"],
  [0x65735546, "FUSE"],
  [0xf15f, "eCryptfs"],
]);

/** The name of the file system at `path`, which need not exist yet, if it cannot hold writable layers. */
export const unfitFileSystemAt = (path: string): string | undefined =>
  existsSync(path) ? unfitFileSystems.get(statfsSync(path).type) : unfitFileSystemAt(dirname(path));

/** Where the state directory cannot hold a node's writable layers, they are kept in memory until the lab stops. */
export async function prepareWritableLayers(nodeDirectory: string): Promise<void> {
  for (const path of ["runtime", "system", "containerd/root"].map((name) => `${nodeDirectory}/${name}`)) {
    if (unfitFileSystemAt(path) === undefined) continue;
    mkdirSync(path, { recursive: true });
    await run("mount", ["-t", "tmpfs", "-o", "mode=755", "lenj-layers", path]);
  }
}

/** Images that were unpacked before the user had subordinate IDs lack their files' owners, so the nodes must pull them again. */
export function discardSingleOwnerImages(hosts: string): void {
  const mark = `${hosts}/images/has-owners`;
  const hasRanges = isRootless() && readSystemFile("/proc/self/uid_map").trim().includes("\n");
  if (!hasRanges || existsSync(mark)) return;
  const nodes = namesIn(hosts).filter((host) => existsSync(`${hosts}/${host}/kubelet`));
  for (const node of nodes) removeOwnTree(`${hosts}/${node}/runtime`);
  // A new lab has only the base of the built-in images, whose files are all root's.
  if (nodes.length > 0) removeOwnTree(dirname(mark));
  makeDirectory(dirname(mark), 0o755);
  writeDurably(mark, "");
}
