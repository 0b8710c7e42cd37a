// Removing what may not be there. Node.js's own rm() finds its way by errors, each of which costs more than the system calls.
import { lstatSync, readdirSync, rmdirSync, rmSync, unlinkSync } from "node:fs";

export function removeFile(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return;
  try {
    unlinkSync(path);
  } catch {
    rmSync(path, { force: true });
  }
}

/** Follows no link. */
export function removeTree(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  try {
    if (found.isDirectory()) removeFolder(path);
    else unlinkSync(path);
  } catch {
    // Names that are no UTF-8, what somebody else removes too, and the words for what cannot be done.
    rmSync(path, { recursive: true, force: true });
  }
}

function removeFolder(path: string): void {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeFolder(`${path}/${entry.name}`);
    else unlinkSync(`${path}/${entry.name}`);
  }
  rmdirSync(path);
}
