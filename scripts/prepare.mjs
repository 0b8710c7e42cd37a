// Makes the package `lenj` inside a clone that npm packs: `npm install git+https://...` runs this. Elsewhere it does nothing.
// Nobody reads type errors there, so that nothing is compiled but translated, in seconds.
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isInstalled, step, translateAll } from "./setup.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const unpacked = `${root}dist/install`;

// `npx lenj` in a checkout prepares it as well, and is to run what is built there, or to hear that nothing is.
const isRunInCheckout = process.env.npm_command === "exec" && isInstalled();
if (process.env.npm_package_resolved !== undefined && !isRunInCheckout && existsSync(`${root}node_modules/esbuild`)) {
  await translateAll();
  rmSync(unpacked, { recursive: true, force: true });
  step(process.execPath, ["scripts/dist/package.js", unpacked, "lenj", "--unpacked"]);
  // npm also prepares a directory of the user's that is installed by its path. Only npm's own temporary clone may be overwritten.
  if (/[\\/]_cacache[\\/]tmp[\\/]git-clone\w+[\\/]$/.test(root)) replaceSources();
}

/** Gives the clone the files of the tarball. npm has already read `bin`, so that stays. */
function replaceSources() {
  const readManifest = (directory) => JSON.parse(readFileSync(`${directory}/package.json`, "utf8"));
  const files = readdirSync(unpacked);
  const manifest = { ...readManifest(unpacked), bin: readManifest(root).bin, files };
  // The tarball has a dist directory too.
  const aside = `${root}.unpacked`;
  renameSync(unpacked, aside);
  for (const name of files) {
    rmSync(`${root}${name}`, { recursive: true, force: true });
    renameSync(`${aside}/${name}`, `${root}${name}`);
  }
  writeFileSync(`${root}package.json`, `${JSON.stringify(manifest, null, 2)}\n`);
}
