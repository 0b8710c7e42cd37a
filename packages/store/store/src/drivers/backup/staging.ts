// A directory in which a member's data is built before it is moved into place.
//
// S1. A marker file proves that the store created the directory. Without the marker, nothing in it is removed.
import { existsSync, lstatSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { makeDirectory, syncPath } from "@lenj/base/durable";
import { StoreError } from "../../core/errors.js";

const marker = "created-by-lenj-store";

/** Whether `directory` was left by {@link stage}. A crash before the marker was written leaves it empty. */
export function isStaging(directory: string): boolean {
  if (lstatSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return false;
  const entries = readdirSync(directory);
  return entries.length === 0 || entries.includes(marker);
}

/** Creates `directory`, replacing the remains of an earlier attempt, and runs `build`. Removes the directory if `build` fails. */
export async function stage<T>(directory: string, build: () => Promise<T>): Promise<T> {
  if (isStaging(directory)) remove(directory);
  if (existsSync(directory)) throw new StoreError("CONFIG_INVALID", `Cannot use ${directory}: lenj-store did not create it. Move it away`);
  makeDirectory(directory);
  try {
    writeFileSync(`${directory}/${marker}`, "");
    syncPath(directory);
    const result = await build();
    syncPath(directory);
    return result;
  } catch (error) {
    remove(directory);
    throw error;
  }
}

/** Removes the marker from a staging directory that was renamed to its final name. */
export function unmarkStaging(directory: string): void {
  rmSync(`${directory}/${marker}`, { force: true });
}

/** The marker goes last, so that an interrupted removal can be repeated. */
function remove(directory: string): void {
  for (const name of readdirSync(directory)) if (name !== marker) rmSync(`${directory}/${name}`, { recursive: true });
  rmSync(directory, { recursive: true });
}
