// Makes the package `lenj` inside a clone that npm packs: `npm install git+https://...` runs this. Elsewhere it does nothing.
// Nobody reads type errors there, so that nothing is compiled but translated, in seconds.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { isInstalled, step, translateAll } from "./setup.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));

// `npx lenj` in a checkout prepares it as well, and is to run what is built there, or to hear that nothing is.
const isRunInCheckout = process.env.npm_command === "exec" && isInstalled();
if (process.env.npm_package_resolved !== undefined && !isRunInCheckout && existsSync(`${root}node_modules/esbuild`)) {
  await translateAll();
  const folder = mkdtempSync(`${tmpdir()}/lenj-prepare-`);
  try {
    step(process.execPath, ["scripts/dist/package.js", folder, "lenj"]);
    mkdirSync(`${root}dist/install`, { recursive: true });
    step("tar", ["-xzf", `${folder}/${readdirSync(folder)[0]}`, "--strip-components=1", "-C", "dist/install"]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
