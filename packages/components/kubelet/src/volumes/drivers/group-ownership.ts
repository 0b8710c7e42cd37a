// Gives all that is in a volume to a pod's group. Upstream: pkg/volume/volume_linux.go.
import { chmod, chown, constants, lchown, lstat, open, opendir } from "node:fs/promises";
import { openPath } from "./mounts.js";

const readWrite = 0o660;
const enter = 0o110;
/** What is made in the directory belongs to its group. */
const setGID = 0o2000;

/** `always` false: only where the volume's own directory is not the group's yet. It is changed last, so that a kill leaves work to be seen. */
export async function giveToGroup(path: string, group: number, always: boolean): Promise<void> {
  if (!always) {
    const { gid, mode } = await lstat(path);
    const wanted = readWrite | enter | setGID;
    if (gid === group && (mode & wanted) === wanted) return;
  }
  await giveTree(path, group);
}

/** Whatever is changed or entered is held open: a container that runs meanwhile may put a link in its place, which leads anywhere. */
async function giveTree(path: string, group: number): Promise<void> {
  const handle = await open(path, openPath | constants.O_NOFOLLOW);
  try {
    const status = await handle.stat();
    // A link has no mode.
    if (status.isSymbolicLink()) return await lchown(path, -1, group).catch(unchangeable);
    const held = `/proc/self/fd/${handle.fd}`;
    if (status.isDirectory())
      for await (const entry of await opendir(held)) await giveTree(`${held}/${entry.name}`, group).catch(passOver("ENOENT"));
    await chown(held, -1, group).catch(unchangeable);
    await chmod(held, (status.mode & 0o7777) | readWrite | (status.isDirectory() ? enter | setGID : 0)).catch(unchangeable);
  } finally {
    await handle.close();
  }
}

const passOver =
  (...codes: readonly string[]) =>
  (error: NodeJS.ErrnoException): void => {
    if (!codes.includes(error.code ?? "")) throw error;
  };

/** Servers that do not trust root, directories of snapshots, file systems without owners: the pod starts with them as they are. */
const unchangeable = passOver("EPERM", "EACCES", "EROFS", "EINVAL", "ENOTSUP", "ENOSYS");
