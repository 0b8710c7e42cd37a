// The programs that are measured: the bundles that labs and installations run, which `npm run bench` has built.
import { existsSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { standaloneStoreFlags } from "@lenj/base/programs";

let directory = lenjPath("dist/programs");

/** Others, such as those of another checkout. Throws where there are none. */
export function usePrograms(path: string): void {
  directory = path;
  if (!existsSync(`${path}/scheduler.js`)) throw new Error(`--programs: there is no scheduler.js in ${path}`);
}

export function ownProgram(name: string): string {
  const path = `${directory}/${name}.js`;
  if (!existsSync(path)) throw new Error(`there is no ${name}.js in ${directory}: run npm run build`);
  return path;
}

/** What Node.js is given to run a store, as the store's README recommends. */
export const storeArgs = (): string[] => [...standaloneStoreFlags, ownProgram("store")];
