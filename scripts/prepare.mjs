// Builds the package `lenj` into dist/install when a package manager packs this directory: for `npm pack`, or to install it from a git URL.
// Nobody reads type errors there, so the sources are only translated, in seconds.
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isInstalled, setUpToRun, step, translateAndBundle } from "./setup.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const unpacked = `${root}dist/install`;

const { npm_command: command, npm_lifecycle_event: event, npm_package_resolved: resolved, npm_config_user_agent: agent } = process.env;

// `npm pack`, pnpm and Yarn 2 or newer run prepack. For a git URL, npm and Yarn 1 run only prepare.
if (event === "prepack") {
  await setUpToRun();
  build();
} else if (isPreparedAsDependency() && existsSync(`${root}node_modules/esbuild`)) {
  await translateAndBundle();
  build();
  // npm also prepares a directory of the user's that is installed by its path. Only npm's own temporary clone may be overwritten.
  if (/[\\/]_cacache[\\/]tmp[\\/]git-clone\w+[\\/]$/.test(root)) replaceSources();
}

function isPreparedAsDependency() {
  // `npx lenj` in a checkout prepares it as well, and is to run what is built there, or to hear that nothing is.
  if (command === "pack" || (command === "exec" && isInstalled())) return false;
  return resolved !== undefined || agent?.startsWith("yarn/1.") === true;
}

function build() {
  rmSync(unpacked, { recursive: true, force: true });
  step(process.execPath, ["scripts/dist/package.js", unpacked, "lenj", "--unpacked"]);
}

/** Gives the clone the files of the tarball. npm has already read `bin`, so that stays. */
function replaceSources() {
  const readManifest = (directory) => JSON.parse(readFileSync(`${directory}/package.json`, "utf8"));
  const files = readdirSync(unpacked);
  const manifest = { ...readManifest(unpacked), bin: readManifest(root).bin, files: [...files, "scripts/bin"] };
  // The tarball has a dist directory too.
  const aside = `${root}.unpacked`;
  renameSync(unpacked, aside);
  for (const name of files) {
    rmSync(`${root}${name}`, { recursive: true, force: true });
    renameSync(`${aside}/${name}`, `${root}${name}`);
  }
  writeFileSync(`${root}package.json`, `${JSON.stringify(manifest, null, 2)}\n`);
}
