// A lock between processes.
//
// L1. The kernel releases the lock of a process that is killed, so no lock is ever stale.
// L2. The lock belongs to a file, so it holds across network, mount, PID and user namespaces.
// L3. Only the file's owner can open it, and a file that another user has put in its place is refused.
// L4. The holder removes the file before it releases the lock. A process that gets the lock of a removed file starts again.
import { spawn } from "node:child_process";
import { closeSync, constants, fstatSync, openSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { pollUntil } from "../async/poll.js";
import { attempt, hasCode, messageOf } from "../errors.js";
import { removeDurably } from "./durable.js";
import { outcomeOf } from "./streams.js";
import { SystemClock } from "./system-clock.js";

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDWR } = constants;
/** macOS, the BSDs (O_EXLOCK) and Windows (libuv's UV_FS_O_EXLOCK) lock a file as they open it. */
const lockingFlags = process.platform === "linux" ? 0 : process.platform === "win32" ? 0x1000_0000 : 0x20 | O_NONBLOCK;

/** Waits until no other caller, in any process, holds the lock at `path`. Its directory must exist. */
export async function withLock<T>(path: string, work: () => Promise<T> | T): Promise<T> {
  const file = (await pollUntil(() => takeLock(path), { clock: new SystemClock(), intervalMs: 10 })) as number;
  try {
    return await work();
  } finally {
    // Windows cannot remove a locked file, so it stays there.
    attempt(() => removeDurably(path));
    closeSync(file);
  }
}

async function takeLock(path: string): Promise<number | undefined> {
  let file: number | undefined;
  try {
    file = openSync(path, O_CREAT | O_RDWR | O_NOFOLLOW | lockingFlags, 0o600);
    const { uid, ino } = fstatSync(file);
    // Some shared file systems show one owner for all files.
    if (uid !== process.geteuid?.() && uid !== statSync(dirname(path)).uid) throw new Error(`it belongs to user ${uid}`);
    if (process.platform === "linux") await flock(file);
    if (process.platform === "win32" || statSync(path, { throwIfNoEntry: false })?.ino === ino) return file;
    closeSync(file);
  } catch (error) {
    if (file !== undefined) closeSync(file);
    if (!hasCode("EAGAIN", "EBUSY")(error)) throw new Error(`Cannot lock ${path}: ${messageOf(error)}`, { cause: error });
  }
  return undefined;
}

/** Node.js has no flock(2). The lock is on the open file that the command shares, so it outlasts the command. */
async function flock(file: number): Promise<void> {
  const env = { PATH: `${process.env["PATH"]}:/usr/bin:/bin` };
  const { code, stderr } = await outcomeOf(spawn("flock", ["-x", "0"], { stdio: [file, "ignore", "pipe"], env }));
  if (code !== 0) throw new Error(stderr.trim() || "flock was interrupted");
}
