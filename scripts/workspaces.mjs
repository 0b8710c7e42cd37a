// The packages of this checkout.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("..", import.meta.url));

export const manifestOf = (directory) => JSON.parse(readFileSync(`${root}${directory}/package.json`, "utf8"));

/** The directories of packages/, from the bottom up. */
export const groups = manifestOf(".").workspaces.flatMap((pattern) => /^packages\/(.*)\/\*$/.exec(pattern)?.[1] ?? []);

/** Such as "packages/lib/base". */
export const packageDirectories = () =>
  groups
    .flatMap((group) => readdirSync(`${root}packages/${group}`).map((name) => `packages/${group}/${name}`))
    // Others hold only build output.
    .filter((directory) => existsSync(`${root}${directory}/package.json`));
