// Finds the lab of a directory when no option names one, as git finds its repository.
import { existsSync, lstatSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

export const defaultState = ".lenj";

/**
 * The state directory in the nearest parent, if `directory` has none. The search ends at the top of a git work tree.
 * Another user's lab is never chosen: its settings name binaries that Lenj would run.
 */
export function findParentState(directory: string): string | undefined {
  if (existsSync(join(directory, defaultState))) return undefined;
  for (let below = directory; dirname(below) !== below && !existsSync(join(below, ".git")); below = dirname(below)) {
    const state = join(dirname(below), defaultState);
    if (existsSync(join(state, "lab.json"))) return isOwn(state) ? state : undefined;
  }
  return undefined;
}

/** Windows has no user IDs. */
const isOwn = (path: string): boolean => [lstatSync(path), statSync(path)].every(({ uid }) => uid === (process.getuid?.() ?? uid));
