// Sub-paths of volumes: a container must not reach outside the volume by a symlink it put there itself.
//
// P1. Links are followed first; what they lead to must lie in the volume, and is opened without following any more.
// P2. What is mounted, or made, is reached through an open handle: nothing on the way can be exchanged meanwhile.
// P3. A mount that shows another file than the sub-path now names is replaced, so a restarted container sees new content.
// Source: pkg/volume/util/subpath.
import { constants } from "node:fs";
import { chmod, type FileHandle, lstat, mkdir, open, readFile, readlink, realpath, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { hasCode, ignoring } from "@lenj/base";
import { decodeLossless } from "@lenj/base/bytes";
import { bindDescriptor, isMountPoint, openPath, unmount } from "./mounts.js";

/** Mounts `volume/subPath` at `target`. A sub-path that does not exist becomes a directory with the volume's own mode. */
export async function mountSubPath(volume: string, subPath: string, target: string): Promise<void> {
  const base = await realpath(volume);
  const wanted = join(base, subPath);
  const found = await realpath(wanted).catch(ignoring(hasCode("ENOENT")));
  const handle = found === undefined ? await makeDirectories(base, relative(base, wanted)) : await openInside(base, found);
  try {
    await bind(handle, target);
  } finally {
    await handle.close();
  }
}

/** Larger files are no lists of variables. */
const volumeFileBytesMax = 1024 * 1024;

/** Text of a file in a volume, to which no link may lead out of it (P1); undefined: there is none. */
export async function readVolumeFile(volume: string, path: string): Promise<string | undefined> {
  const base = await realpath(volume);
  const found = await realpath(join(base, path)).catch(ignoring(hasCode("ENOENT")));
  if (found === undefined) return undefined;
  const handle = await openInside(base, found);
  try {
    const status = await stat(`/proc/self/fd/${handle.fd}`);
    if (!status.isFile() || status.size > volumeFileBytesMax)
      throw new Error(`${JSON.stringify(path)} is not a regular file of at most ${volumeFileBytesMax} bytes`);
    return decodeLossless(await readFile(`/proc/self/fd/${handle.fd}`));
  } finally {
    await handle.close();
  }
}

async function bind(handle: FileHandle, target: string): Promise<void> {
  const source = await stat(`/proc/self/fd/${handle.fd}`);
  if (await isMountPoint(target)) {
    const present = await lstat(target).catch(() => undefined);
    if (present?.dev === source.dev && present.ino === source.ino) return;
    await unmount(target);
  }
  const present = await lstat(target).catch(() => undefined);
  if (present !== undefined && present.isDirectory() !== source.isDirectory()) await rm(target, { recursive: true });
  await mkdir(source.isDirectory() ? target : dirname(target), { recursive: true, mode: 0o750 });
  // A file can carry a mount of anything that is not a directory.
  if (!source.isDirectory()) await writeFile(target, "", { flag: "a", mode: 0o640 });
  await bindDescriptor(handle.fd, target);
}

/** Opens `path`, which has no links in it, and checks that it is where it says (P1). */
async function openInside(base: string, path: string): Promise<FileHandle> {
  const leaves = (): Error => new Error(`subPath ${JSON.stringify(relative(base, path))} leaves the volume`);
  if (path !== base && !path.startsWith(`${base}/`)) throw leaves();
  const handle = await open(path, openPath | constants.O_NOFOLLOW);
  if ((await readlink(`/proc/self/fd/${handle.fd}`)) === path) return handle;
  await handle.close();
  throw leaves();
}

/** Makes the directories of `path` that are missing below `base`, one by one from the handle of the one before (P2). */
async function makeDirectories(base: string, path: string): Promise<FileHandle> {
  const mode = (await stat(base)).mode & 0o7777;
  let parent = await openInside(base, base);
  for (const name of path.split("/").filter((part) => part !== "")) {
    const above = parent;
    try {
      const place = `/proc/self/fd/${above.fd}/${name}`;
      const isNew = await mkdir(place).then(
        () => true,
        (error: NodeJS.ErrnoException) => {
          if (error.code !== "EEXIST") throw error;
          return false;
        },
      );
      parent = isNew
        ? await open(place, openPath | constants.O_NOFOLLOW | constants.O_DIRECTORY)
        : await openInside(base, await realpath(place));
      // Not by mkdir, which applies the umask.
      if (isNew) await chmod(`/proc/self/fd/${parent.fd}`, mode);
    } finally {
      await above.close();
    }
  }
  return parent;
}
