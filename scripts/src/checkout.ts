// Where things are in this checkout.
import { realpathSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const root: string = fileURLToPath(new URL("../../", import.meta.url));

/** `path` begins with a package's name, as in "store/dist/main.js". */
export const inPackages = (path: string): string => realpathSync(`${root}node_modules/@lenj/${path}`);

/** `groups` is the order of `workspaces` in package.json, from the bottom up. */
export const { groups, packageDirectories } = (await import(new URL("../workspaces.mjs", import.meta.url).href)) as {
  readonly groups: readonly string[];
  packageDirectories(this: void): string[];
};
