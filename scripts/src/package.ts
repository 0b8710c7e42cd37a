// `npm run package [directory] [names]`: makes the packages that people install, as tarballs in dist/ or the directory given. Clients for
// other languages are made when they are named: `npm run package dist go python`. With `--unpacked`, the files of one named package are
// written instead of its tarball.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { lenjVersion } from "@lenj/base/installation";
import { root } from "./checkout.js";
import { languages } from "./package/languages.js";
import { layOut } from "./package/lay-out.js";
import { type Recipe, recipes } from "./package/recipes.js";

const [folder = `${root}dist`, ...wanted] = process.argv.slice(2);
const known = [...recipes.map(({ name }) => name), ...Object.keys(languages)];
const unknown = wanted.find((name) => !known.includes(name) && name !== "--unpacked");
if (unknown !== undefined) {
  process.stderr.write(`Unknown package "${unknown}". After the output directory, name any of: ${known.join(", ")}\n`);
  process.exit(2);
}
const target = resolve(folder);
mkdirSync(target, { recursive: true });
for (const recipe of recipes)
  if (wanted.length === 0 || wanted.includes(recipe.name)) await (wanted.includes("--unpacked") ? layOut(recipe, target) : make(recipe));
for (const [language, { make, probe, needs }] of Object.entries(languages)) {
  if (!wanted.includes(language)) continue;
  if (spawnSync(probe[0], probe.slice(1)).status === 0) report(make(target, lenjVersion()));
  else {
    process.stderr.write(`Cannot build the ${language} client: it needs ${needs}.\n`);
    process.exitCode = 1;
  }
}

function report(file: string): void {
  process.stdout.write(`${file} ${(statSync(file).size / 1e6).toFixed(1)} MB\n`);
}

async function make(recipe: Recipe): Promise<void> {
  const stage = mkdtempSync(`${tmpdir()}/lenj-package-`);
  try {
    await layOut(recipe, stage);
    // On Windows, npm is a batch file, which only a shell runs.
    const env = { ...process.env, npm_config_pack_destination: target };
    const packed = spawnSync("npm pack --silent", { shell: true, env, cwd: stage, encoding: "utf8" });
    if (packed.status !== 0) throw new Error(`npm pack of ${recipe.name} failed: ${packed.stderr}`);
    report(`${target}/${packed.stdout.trim()}`);
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}
