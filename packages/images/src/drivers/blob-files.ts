// Directories of blobs, which a lab's processes and the user's commands change at the same time.
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";

/** A younger file that no image uses may belong to a push or a pull that is still running. */
const abandonedAfterMs = 3_600_000;

export const namesIn = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory).sort() : []);

/** Removes the files that are not in `used` and have not been written for an hour. */
export function removeAbandoned(directory: string, used: ReadonlySet<string>, nowMs: number): void {
  for (const file of namesIn(directory).map((name) => `${directory}/${name}`)) {
    const writtenMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? nowMs;
    if (!used.has(file) && nowMs - writtenMs > abandonedAfterMs) rmSync(file, { force: true });
  }
}
