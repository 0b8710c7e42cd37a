// Mounts in this mount namespace, using the host's mount and umount commands.
import { constants, existsSync, readFileSync, realpathSync } from "node:fs";
import { open } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Mount, parseMountInfo } from "@lenj/base";
import { runCommand } from "../../drivers/run-command.js";

/** O_PATH of linux, which node's constants lack: a handle without read access, enough to mount and unmount. */
export const openPath = 0o10000000;

/** A reading that has not begun: all who ask before it does share it. Each pod adds lines, and all of them may go at once. */
let nextReading: Promise<Mount[]> | undefined;

function readMounts(): Promise<Mount[]> {
  nextReading ??= nextTurn().then(() => {
    nextReading = undefined;
    return parseMountInfo(readFileSync("/proc/self/mountinfo", "utf8"));
  });
  return nextReading;
}

/** As the kernel names it: the kubelet's directory may be relative, or lie behind a link. What is mounted at `path` itself is not touched. */
function canonical(path: string): string {
  const parent = dirname(path);
  return existsSync(parent) ? join(realpathSync.native(parent), basename(path)) : path;
}

/** Mount points at or below `path`, deepest first, and of several on one path the topmost first. */
export async function mountsBelow(given: string): Promise<string[]> {
  const path = canonical(given);
  return (await readMounts())
    .map(({ point }) => point)
    .filter((point) => point === path || point.startsWith(`${path}/`))
    .reverse()
    .sort((left, right) => right.length - left.length);
}

/** The other mount points that show the same as `path`. */
export async function twinsOf(given: string): Promise<string[]> {
  const path = canonical(given);
  const mounts = await readMounts();
  const own = mounts.findLast(({ point }) => point === path);
  return mounts
    .filter(({ point, device, root }) => device === own?.device && root === own.root && point !== path)
    .map(({ point }) => point);
}

export async function isMountPoint(path: string): Promise<boolean> {
  return (await mountsBelow(path)).includes(canonical(path));
}

/** Linux refuses the option before 6.4, and in a user namespace. */
let allowsNoSwap = true;

/** `sizeBytes` 0 or absent: the kernel's own bound, half of the host's memory. */
export async function mountTmpfs(
  path: string,
  options: { readonly mode: number; readonly gid?: number | undefined; readonly sizeBytes?: number },
): Promise<void> {
  const { mode, gid, sizeBytes = 0 } = options;
  const settings = [
    `mode=${mode.toString(8)}`,
    ...(gid === undefined ? [] : [`gid=${gid}`]),
    ...(sizeBytes > 0 ? [`size=${sizeBytes}`] : []),
  ];
  const mount = (...more: string[]): Promise<void> =>
    runCommand("mount", ["-t", "tmpfs", "-o", [...settings, ...more].join(","), "tmpfs", path]);
  if (allowsNoSwap)
    try {
      return await mount("noswap");
    } catch {
      // If this fails too, the option was not the cause.
    }
  await mount();
  allowsNoSwap = false;
}

/** Binds the open file or directory `fd` to `target`: what it names cannot be exchanged meanwhile. */
export function bindDescriptor(fd: number, target: string): Promise<void> {
  return runCommand("mount", ["--no-canonicalize", "--bind", "/proc/self/fd/3", target], { fd });
}

/** Unmounts the topmost mount at `point`, however busy or broken it is. */
export async function unmount(point: string): Promise<void> {
  try {
    await runCommand("umount", ["--no-canonicalize", point]);
  } catch {
    // umount inspects the mount first, and fails if it is a dangling symlink or its file system is gone.
    // A file descriptor on the mount avoids that inspection. It also keeps the mount busy, so the unmount must be lazy.
    const handle = await open(point, openPath | constants.O_NOFOLLOW);
    try {
      await runCommand("umount", ["--no-canonicalize", "--no-mtab", "--internal-only", "--lazy", "/proc/self/fd/3"], { fd: handle.fd });
    } finally {
      await handle.close();
    }
  }
}

/** Unmounts everything at or below `path`; rejects when something stays mounted. */
export async function unmountBelow(path: string): Promise<void> {
  const points = await mountsBelow(path);
  if (points.length === 0) return;
  for (const point of points) await unmount(point).catch(() => undefined);
  const left = await mountsBelow(path);
  if (left.length > 0) throw new Error(`Cannot unmount ${left.join(", ")}`);
}
