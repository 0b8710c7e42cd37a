// Which labs there are for this user: those with a name, and those that were brought up in a directory of their own.
//
// Owns:  one link for each lab, in the user's directory for state. A lab whose state is gone is forgotten at the next look.

import { existsSync, lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, normalize } from "node:path";
import { attempt } from "@lenj/base";
import { makeDirectory, removeDurably, syncPath, writeDurably } from "@lenj/base/durable";
import { hasStoreData, namesIn } from "./state-directory.js";

/** Windows requires a privilege for them, so a file holds the path there. */
const hasSymlinks = process.platform !== "win32";
export const userStateDirectory = (): string => `${process.env["XDG_STATE_HOME"] || `${homedir()}/.local/state`}/lenj`;

/** Where the state of a named lab is. Throws Error for what is no name. */
export function stateOfName(name: string): string {
  if (!/^([a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?|kind-[a-z0-9.-]{1,200})$/.test(name))
    throw new Error(`Cannot name a lab ${JSON.stringify(name)}: must be up to 40 lowercase letters, digits and dashes`);
  return `${userStateDirectory()}/named/${name}`;
}

/** The lab of a kind cluster has the name of its context. */
export const stateOfKindCluster = (name: string): string => stateOfName(`kind-${name}`);

/** The names of the clusters whose labs may be there. */
export const kindClusterNames = (): string[] =>
  namesIn(`${userStateDirectory()}/named`).flatMap((name) => /^kind-(.+)/.exec(name)?.[1] ?? []);

/** The name of a lab by its state directory; undefined for one without. */
export function nameOfState(state: string): string | undefined {
  const named = normalize(`${userStateDirectory()}/named/`);
  return state.startsWith(named) ? state.slice(named.length) : undefined;
}

/** The name of a lab's context, cluster and user that no other lab has. */
export const contextNameOf = (id: string, state: string): string => `lenj-${nameOfState(state) ?? id.slice(0, 6)}`;

/** For `lenj list`. A home that cannot be written to has no list, and labs all the same. */
export function rememberLab(id: string, state: string): void {
  try {
    const entry = `${userStateDirectory()}/known/${id}`;
    makeDirectory(dirname(entry));
    if (!hasSymlinks) return writeDurably(entry, state);
    if (lstatSync(entry, { throwIfNoEntry: false }) !== undefined && readlinkSync(entry) === state) return;
    rmSync(entry, { force: true });
    symlinkSync(state, entry);
    syncPath(dirname(entry));
  } catch {
    // See above.
  }
}

const stateOfId = (id: string): string =>
  hasSymlinks ? readlinkSync(`${userStateDirectory()}/known/${id}`) : readFileSync(`${userStateDirectory()}/known/${id}`, "utf8");

/** Where the lab with this ID was last started, if it is still there and that is not `state`. */
export function findOriginal(id: string, state: string): string | undefined {
  // It was moved or deleted.
  return attempt(() => {
    const known = realpathSync(stateOfId(id));
    return known !== state && (JSON.parse(readFileSync(`${known}/lab.json`, "utf8")) as { id: string }).id === id ? known : undefined;
  });
}

export const knownIdOf = (state: string): string | undefined =>
  namesIn(`${userStateDirectory()}/known`).find((id) => stateOfId(id) === state);

/** State directories of all labs that are still there, in the order of their names. */
export function knownLabs(): string[] {
  const known = `${userStateDirectory()}/known`;
  if (!existsSync(known)) return [];
  return readdirSync(known)
    .flatMap((id) => {
      const state = stateOfId(id);
      if (existsSync(`${state}/lab.json`) || hasStoreData(state)) return [state];
      rmSync(`${known}/${id}`, { force: true });
      return [];
    })
    .sort();
}

/** For `lenj down --purge`. */
export const forgetLab = (id: string): void => removeDurably(`${userStateDirectory()}/known/${id}`);
