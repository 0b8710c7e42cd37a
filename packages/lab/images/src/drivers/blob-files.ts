// Directories of blobs, which a lab's processes and the user's commands change at the same time.
import { createHash } from "node:crypto";
import { closeSync, constants, copyFileSync, existsSync, linkSync, openSync, readdirSync, readSync, rmSync, statSync } from "node:fs";
import { basename } from "node:path";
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

/** Whether a blob's content lacks the digest in its name. False for other files. Reads all of it. */
export function isCorrupt(file: string): boolean {
  const [, algorithm = "sha256", expected] = /^(?:(sha256|sha512)-)?([0-9a-f]{64,128})$/.exec(basename(file)) ?? [];
  if (expected === undefined || !existsSync(file)) return false;
  const [hash, chunk, descriptor] = [createHash(algorithm), Buffer.allocUnsafe(2 ** 20), openSync(file, "r")];
  try {
    for (let count = readSync(descriptor, chunk); count > 0; count = readSync(descriptor, chunk)) hash.update(chunk.subarray(0, count));
  } finally {
    closeSync(descriptor);
  }
  return hash.digest("hex") !== expected;
}

/** Reads the blob only if its size is not the stated one, which may itself be wrong. */
export const isCutShort = (file: string, size: number): boolean => sizeOf(file) !== size && isCorrupt(file);

const filesIn = (directory: string): string[] => namesIn(directory).map((name) => `${directory}/${name}`);

export const hasEmptiedBlob = (directory: string): boolean => filesIn(directory).some((file) => sizeOf(file) === 0 && isCorrupt(file));

export function removeCorrupt(directory: string): void {
  for (const file of filesIn(directory)) if (isCorrupt(file)) removeDurably(file);
}

/** Removes the files that are not in `used` and have not been written for an hour. */
export function removeAbandoned(directory: string, used: ReadonlySet<string>, nowMs: number): void {
  for (const file of filesIn(directory)) {
    const writtenMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? nowMs;
    if (!used.has(file) && nowMs - writtenMs > abandonedAfterMs) rmSync(file, { recursive: true, force: true });
  }
}
