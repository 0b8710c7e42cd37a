// Directories of blobs, which a lab's processes and the user's commands change at the same time.
import { createHash } from "node:crypto";
import { constants, copyFileSync, createReadStream, existsSync, linkSync, readdirSync, rmSync, statSync } from "node:fs";
import { publishFile, removeDurably } from "@lenj/base/durable";

/** A younger file that no image uses may belong to a push or a pull that is still running. */
const abandonedAfterMs = 3_600_000;

export const namesIn = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory).sort() : []);

export const sizeOf = (file: string): number | undefined => statSync(file, { throwIfNoEntry: false })?.size;

/** Blobs never change, so directories can share them. The caller syncs the directory of `to`. */
export function shareBlob(from: string, to: string): void {
  if (sizeOf(to) === sizeOf(from) || !existsSync(from)) return;
  rmSync(to, { force: true });
  try {
    linkSync(from, to);
  } catch {
    // biome-ignore lint/plugin: a draft, which is published next
    copyFileSync(from, `${to}.copy`, constants.COPYFILE_FICLONE);
    publishFile(`${to}.copy`, to);
  }
}

/** Removes the blobs whose content does not have the digest in their name, and returns their paths. Reads all of them, or only empty ones. */
export async function removeCorrupt(directory: string, which: "all" | "empty"): Promise<string[]> {
  const removed: string[] = [];
  for (const name of namesIn(directory)) {
    const [, algorithm = "sha256", expected] = /^(?:(sha256|sha512)-)?([0-9a-f]{64,128})$/.exec(name) ?? [];
    const file = `${directory}/${name}`;
    if (expected === undefined || (which === "empty" && sizeOf(file) !== 0)) continue;
    const hash = createHash(algorithm);
    for await (const chunk of createReadStream(file, { highWaterMark: 1024 * 1024 })) hash.update(chunk as Buffer);
    if (hash.digest("hex") === expected) continue;
    removeDurably(file);
    removed.push(file);
  }
  return removed;
}

/** Removes the files that are not in `used` and have not been written for an hour. */
export function removeAbandoned(directory: string, used: ReadonlySet<string>, nowMs: number): void {
  for (const file of namesIn(directory).map((name) => `${directory}/${name}`)) {
    const writtenMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? nowMs;
    if (!used.has(file) && nowMs - writtenMs > abandonedAfterMs) rmSync(file, { force: true });
  }
}
