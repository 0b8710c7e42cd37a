// Which labs there are for this user: those with a name, and those that were brought up in a directory of their own.
//
// Owns:  one link for each lab, in the user's directory for state. A lab whose state is gone is forgotten at the next look.

import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { normalize } from "node:path";

/** Windows requires a privilege for them, so a file holds the path there. */
const hasSymlinks = process.platform !== "win32";
const directory = (): string => `${process.env["XDG_STATE_HOME"] || `${homedir()}/.local/state`}/lenj`;

/** Where the state of a named lab is. Throws Error for what is no name. */
export function stateOfName(name: string): string {
  if (!/^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/.test(name))
    throw new Error(`Cannot name a lab ${JSON.stringify(name)}: must be up to 40 lowercase letters, digits and dashes`);
  return `${directory()}/named/${name}`;
}

/** The name of a lab by its state directory; undefined for one without. */
export function nameOfState(state: string): string | undefined {
  const named = normalize(`${directory()}/named/`);
  return state.startsWith(named) ? state.slice(named.length) : undefined;
}

/** The name of a lab's context, cluster and user that no other lab has. */
export const contextNameOf = (id: string, state: string): string => `lenj-${nameOfState(state) ?? id.slice(0, 6)}`;

/** For `lenj list`. A home that cannot be written to has no list, and labs all the same. */
export function rememberLab(id: string, state: string): void {
  try {
    mkdirSync(`${directory()}/known`, { recursive: true, mode: 0o700 });
    rmSync(`${directory()}/known/${id}`, { force: true });
    if (hasSymlinks) symlinkSync(state, `${directory()}/known/${id}`);
    else writeFileSync(`${directory()}/known/${id}`, state);
  } catch {
    // See above.
  }
}

/** State directorys of all labs that are still there, in the order of their names. */
export function knownLabs(): string[] {
  const known = `${directory()}/known`;
  if (!existsSync(known)) return [];
  return readdirSync(known)
    .flatMap((id) => {
      const state = hasSymlinks ? readlinkSync(`${known}/${id}`) : readFileSync(`${known}/${id}`, "utf8");
      if (existsSync(`${state}/lab.json`)) return [state];
      rmSync(`${known}/${id}`, { force: true });
      return [];
    })
    .sort();
}

/** For `lenj down --purge`. */
export const forgetLab = (id: string): void => rmSync(`${directory()}/known/${id}`, { force: true });
