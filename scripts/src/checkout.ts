// Where things are in this checkout.
import { realpathSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const root: string = fileURLToPath(new URL("../../", import.meta.url));

/** `path` begins with a package's name, as in "store/dist/main.js". */
export const inPackages = (path: string): string => realpathSync(`${root}node_modules/@lenj/${path}`);
