// `npm run package [folder] [names]`: makes the packages that people install, as tarballs in dist/ or the folder given. Clients for other
// languages are made when they are named: `npm run package dist go python`. With `--unpacked`, the files of one named package
// are written instead of its tarball.
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle, bundleDoors, vendored } from "./package/bundler.js";
import { copyDeclarations } from "./package/declarations.js";
import { languages } from "./package/languages.js";
import { bundleDashboard, dashboardSite } from "./package/pages.js";
import { buildPlayground, playgroundPage } from "./package/playground.js";
import { labPrograms, mainOf, processes, starters } from "./package/programs.js";

const root = fileURLToPath(new URL("../../", import.meta.url));

interface Recipe {
  readonly name: string;
  readonly description: string;
  readonly keywords: readonly string[];
  /** Commands, and the programs behind them. */
  readonly bin?: Readonly<Record<string, string>>;
  /** Doors for importers: each a compiled file with declarations. */
  readonly exports?: Readonly<Record<string, string>>;
  /** Doors that are also there for `require`: test frameworks load tests so by default. */
  readonly hasRequire?: boolean;
  /** Programs that others start. */
  readonly programs?: readonly string[];
  /** Files and folders of the checkout that are read at run time, or by people. */
  readonly assets: readonly string[];
}

const recipes: readonly Recipe[] = [
  {
    name: "lenj",
    description: "Kubernetes clusters on one host: separate processes, real containers and fault injection",
    keywords: ["cluster", "fault-injection", "chaos-engineering", "envtest"],
    bin: { lenj: mainOf("cli"), ...Object.fromEntries(processes.map((name) => [`lenj-${name}`, mainOf(name)])) },
    programs: [...labPrograms, ...starters, "packages/apiserver/dist/bin/yaml-thread.js"],
    assets: [
      dashboardSite,
      "packages/cli/package.json",
      "packages/envtest/assets",
      "packages/experiments/dist/report/plots.js",
      "packages/experiments/src/report/page.css",
      ...["dist/uPlot.iife.min.js", "dist/uPlot.min.css", "LICENSE"].map((file) => `node_modules/uplot/${file}`),
      "packages/images/assets",
      "packages/lab/src/backends/namespaces/nodes/drivers/node-init.sh",
      ...["proto", "examples", "docs", "README.md"],
      // Never deploy/state, which holds keys.
      ...readdirSync(`${root}deploy`)
        .filter((name) => /^(Dockerfile|docker-compose\.yml|README\.md|healthy\.mjs|(node|store|run|rewind)\.sh)$/.test(name))
        .map((name) => `deploy/${name}`),
    ],
  },
  {
    name: "@lenj/cluster",
    description: "A whole Kubernetes cluster inside a test, with a virtual clock",
    keywords: ["testing", "operator", "controller", "simulation"],
    exports: { ".": "packages/cluster/dist/index.js" },
    hasRequire: true,
    assets: ["packages/cluster/README.md"],
  },
  {
    name: "@lenj/client",
    description: "Client for the Kubernetes API over REST and gRPC, with informers",
    keywords: ["client", "informer", "grpc"],
    exports: { ".": "packages/client/dist/index.js", "./testing": "packages/client/dist/testing/index.js" },
    assets: ["packages/client/README.md"],
  },
  {
    name: "@lenj/sdk",
    description: "Typed Kubernetes calls with manifests, and labs with fault injection as a jest or vitest fixture",
    keywords: ["client", "testing", "fault-injection"],
    exports: { ".": "packages/sdk/dist/index.js" },
    hasRequire: true,
    assets: ["packages/sdk/README.md"],
  },
  {
    name: "@lenj/store",
    description: "A replicated key-value store with etcd's API",
    keywords: ["etcd", "raft", "key-value"],
    bin: { "lenj-store": mainOf("store") },
    assets: ["packages/store/README.md"],
  },
];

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
  if (spawnSync(probe[0], probe.slice(1)).status === 0) report(make(target, readManifest(root).version));
  else {
    process.stderr.write(`Cannot build the ${language} client: it needs ${needs}.\n`);
    process.exitCode = 1;
  }
}

function report(file: string): void {
  process.stdout.write(`${file} ${(statSync(file).size / 1e6).toFixed(1)} MB\n`);
}

async function layOut(recipe: Recipe, stage: string): Promise<void> {
  const { bin = {}, exports: doors = {}, hasRequire = false, programs = [], assets } = recipe;
  const outside = hasRequire
    ? await bundleDoors(Object.values(doors), stage)
    : await bundle([...new Set([...Object.values(bin), ...Object.values(doors), ...programs])], stage);
  if (assets.includes(dashboardSite)) await bundleDashboard();
  if (recipe.name === "lenj") await buildPlayground(`${stage}/${playgroundPage}`);
  copyDeclarations(Object.values(doors).map(declarationsOf), stage);
  for (const asset of [...assets, "LICENSE"])
    cpSync(`${root}${asset}`, `${stage}/${placeOf(asset)}`, { recursive: true, filter: isNeeded });
  writeFileSync(`${stage}/package.json`, `${JSON.stringify(manifestOf(recipe, outside), null, 2)}\n`);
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

/** Tests and what compilers leave for each other stay behind. */
function isNeeded(path: string): boolean {
  return !/\.test\.[jt]s$|[\\/]dist[\\/].*\.(?:map|d\.ts)$/.test(path);
}

function manifestOf({ name, description, keywords, bin, exports: doors = {}, hasRequire }: Recipe, outside: readonly string[]): object {
  const { version, license, engines } = readManifest(root);
  const main = doors["."];
  const entries = Object.entries(doors).map(([door, file]) => [
    door,
    { types: `./${declarationsOf(file)}`, ...(hasRequire === true && { require: `./${commonJSOf(file)}` }), default: `./${file}` },
  ]);
  return {
    name,
    version,
    description,
    keywords: ["kubernetes", ...keywords],
    license,
    type: "module",
    engines,
    ...(bin !== undefined && { bin }),
    // For tools that do not read `exports`.
    ...(main !== undefined && { main: `./${hasRequire === true ? commonJSOf(main) : main}`, types: `./${declarationsOf(main)}` }),
    exports: { ...Object.fromEntries(entries), "./package.json": "./package.json" },
    publishConfig: { access: "public" },
    dependencies: Object.fromEntries(outside.map((dependency) => [dependency, readManifest(`${root}node_modules/${dependency}/`).version])),
  };
}

function readManifest(folder: string): { readonly version: string; readonly license: string; readonly engines: object } {
  return JSON.parse(readFileSync(`${folder}package.json`, "utf8")) as ReturnType<typeof readManifest>;
}

function commonJSOf(file: string): string {
  return file.replace(/\.js$/, ".cjs");
}

function declarationsOf(file: string): string {
  return file.replace(/\.js$/, ".d.ts");
}

/** A package of one part shows that part's README. */
function placeOf(asset: string): string {
  if (asset.startsWith("node_modules/")) return vendored(`/${asset}`);
  return asset.replace(/^packages\/[^/]+\/README\.md$/, "README.md");
}
