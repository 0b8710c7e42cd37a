// Edits a kubeconfig that other programs use too.
import { randomUUID } from "node:crypto";
import { closeSync, existsSync, openSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { hasCode } from "@lenj/base";
import { followLinks, makeDirectory, removeDurably, syncPath, writeDurably } from "@lenj/base/durable";
import { readUserText } from "@lenj/lab/drivers";

export class LockedError extends Error {}

/** Replaces the file atomically, holding the lock file that kubectl uses too. Like kubectl, it does not wait for that. */
export function changeKubeconfig(path: string, edit: (text: string) => string): void {
  makeDirectory(dirname(path));
  if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) throw new Error(`Cannot change ${path}: it is not a regular file`);
  const file = followLinks(path);
  // kubectl locks the path as it was given, even if that is a symbolic link.
  const lock = `${path}.lock`;
  try {
    // biome-ignore lint/plugin: a lock
    closeSync(openSync(lock, "wx"));
  } catch (error) {
    if (!hasCode("EEXIST")(error)) throw error;
    throw new LockedError(`Cannot change ${path}: another process has locked it. If none is running, remove ${lock}.`, { cause: error });
  }
  try {
    const text = existsSync(file) ? readUserText(file) : "";
    let changed: string;
    try {
      changed = edit(text);
    } catch (error) {
      throw new Error(`Cannot change ${file}: ${(error as Error).message}`, { cause: error });
    }
    if (changed !== text) writeDurably(file, changed, { draftSuffix: `.lenj-${randomUUID()}` });
    // Another program may have written it without a sync. Windows cannot sync a read-only file.
    else if (((statSync(file, { throwIfNoEntry: false })?.mode ?? 0) & 0o200) !== 0) syncPath(file);
  } finally {
    // A lock that came back after a power cut would block kubectl and `lenj up`.
    removeDurably(lock);
  }
}
