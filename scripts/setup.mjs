// Brings a checkout from whatever state to built: dependencies, generated files, compiled packages. Quick when nothing changed.
// Plain JavaScript, because it runs before a compiler is installed.
import "./check-node.mjs";
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { invalidateStaleOutput } from "./stale-output.mjs";
import { sourcesOf, translate } from "./translate.mjs";
import { manifestOf, packageDirectories, root } from "./workspaces.mjs";

const installStamp = `${root}node_modules/.lenj-installed`;
const translatedStamp = `${root}dist/translated`;
const tsc = `${root}node_modules/typescript/bin/tsc`;
const isWindows = process.platform === "win32";
const say = (text) => process.stdout.write(`[setup] ${text}\n`);
const secondsSince = (startedMs) => ((performance.now() - startedMs) / 1000).toFixed(1);

export const isInstalled = () => existsSync(installStamp);

/**
 * Builds everything, or only the packages in `only` ("packages/components/dns") with those they import, and no bundles.
 * Ends the process with the exit code of the step that failed.
 */
export function setUp(only = []) {
  install("all");
  const startedMs = performance.now();
  if (!isCompiled()) say("generating and compiling (half a minute the first time, seconds later)");
  invalidateStaleOutput(`${root}scripts`);
  step(process.execPath, [tsc, "-b", "scripts"]);
  step(process.execPath, [`${root}scripts/dist/generate.js`]);
  const projects = withReferences([
    ...only,
    ...referencesOf(".").filter((project) => only.length === 0 || only.includes(project.replace(/\/src\/.*/, ""))),
  ]);
  for (const folder of packageDirectories()) if (projects.has(folder)) invalidateStaleOutput(`${root}${folder}`);
  step(process.execPath, [tsc, "-b", ...projects]);
  if (only.length === 0) {
    bundle();
    linkPrograms();
  }
  say(`generated and compiled (${secondsSince(startedMs)} s)`);
}

function referencesOf(project) {
  const { references = [] } = JSON.parse(readFileSync(`${root}${project}/tsconfig.json`, "utf8"));
  return references.map(({ path }) => posix.join(project, path));
}

function withReferences(projects) {
  const all = new Set(projects);
  for (const project of all) for (const reference of referencesOf(project)) all.add(reference);
  return all;
}

/** As much as a lab needs: no tests, no declarations, no check of types. A checkout that was compiled once goes on that way. */
export async function setUpToRun() {
  if (isCompiled()) return setUp();
  install("to run");
  if (existsSync(translatedStamp) && readFileSync(translatedStamp, "utf8") === stateOfSources()) return;
  const startedMs = performance.now();
  say("generating and translating (some seconds)");
  await translateAndBundle();
  linkPrograms();
  writeFileSync(translatedStamp, stateOfSources());
  say(`generated and translated (${secondsSince(startedMs)} s)`);
}

export async function translateAndBundle() {
  await translate("scripts");
  const generator = spawn(process.execPath, [`${root}scripts/dist/generate.js`], { cwd: root, stdio: ["ignore", "inherit", "inherit"] });
  const generated = "packages/lib/proto";
  const [[code]] = await Promise.all([
    once(generator, "exit"),
    translate(...packageDirectories().filter((folder) => folder !== generated)),
  ]);
  if (code !== 0) process.exit(code ?? 1);
  await translate(generated);
  rmSync(`${root}dist/programs/made`, { force: true });
  bundle();
}

const isCompiled = () => existsSync(`${root}packages/lib/proto/dist/.tsbuildinfo`);

/** Changes with any file that programs are made of. */
function stateOfSources() {
  const assets = ["proto", "packages/apps/dashboard/src/page"].flatMap((folder) =>
    readdirSync(`${root}${folder}`, { recursive: true }).map((name) => `${root}${folder}/${name}`),
  );
  const files = [installStamp, `${root}buf.gen.yaml`, ...assets, ...["scripts", ...packageDirectories()].flatMap(sourcesOf)];
  return createHash("sha256")
    .update(files.map((file) => `${file} ${statSync(file).mtimeMs}`).join())
    .digest("hex");
}

/** esbuild is a Go program, which by default spends much of a large build on garbage collection. */
const esbuildEnvironment = { GOGC: "off", GOMEMLIMIT: "800MiB" };

const bundle = () => step(process.execPath, [`${root}scripts/dist/bundle.js`], { env: { ...esbuildEnvironment, ...process.env } });

/** "to run" leaves out compiler, linters and tests: two thirds of the packages. */
function install(extent) {
  const whole = createHash("sha256").update(outsidePackages()).update(process.version).digest("hex");
  const wanted = extent === "all" ? whole : `${whole} to run`;
  if (!isInstalled() || ![whole, wanted].includes(readFileSync(installStamp, "utf8"))) {
    // What is there stays where it fits: a changed dependency takes seconds then, and not minutes.
    const isFirst = !existsSync(`${root}node_modules/.package-lock.json`);
    say(`installing dependencies${isFirst ? " with npm ci" : ""}`);
    const part = extent === "all" || existsSync(`${root}node_modules/jest`) ? "--include=dev" : "--omit=dev";
    const options = [part, "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund", "--loglevel=error"];
    npm([...(isFirst ? ["ci"] : ["install", "--no-save"]), ...options]);
    // Install scripts take seconds, and matter only on a platform for which a package has no prebuilt binary.
    if (!hasNativeModules()) npm(["rebuild", "--loglevel=error"]);
    writeFileSync(installStamp, wanted);
  }
  linkPackages();
  removeUngroupedOutput();
}

function hasNativeModules() {
  const script = 'require("classic-level"); require("bcrypt"); require("esbuild").transform("")';
  return spawnSync(process.execPath, ["-e", script], { cwd: root, stdio: "ignore" }).status === 0;
}

/** What npm has to install: everything in the lockfile but our own packages, which are linked. */
function outsidePackages() {
  const { packages } = JSON.parse(readFileSync(`${root}package-lock.json`, "utf8"));
  return JSON.stringify(Object.entries(packages).filter(([path, { link }]) => path.includes("node_modules/") && !link));
}

/** A new workspace package needs no installation. */
function linkPackages() {
  for (const folder of packageDirectories()) {
    const link = `${root}node_modules/${manifestOf(folder).name}`;
    if (existsSync(`${link}/package.json`)) continue;
    mkdirSync(dirname(link), { recursive: true });
    rmSync(link, { force: true });
    // On Windows, a junction needs no privilege. Other systems ignore the type.
    symlinkSync(`../../${folder}`, link, "junction");
  }
}

/** No build writes to packages/NAME/dist, so what an earlier one left there would run old code. */
function removeUngroupedOutput() {
  for (const directory of packageDirectories().map((path) => `${root}packages/${posix.basename(path)}`)) {
    for (const output of ["dist", "assets", "src/gen"]) rmSync(`${directory}/${output}`, { recursive: true, force: true });
    for (const path of [`${directory}/src`, directory]) if (existsSync(path) && readdirSync(path).length === 0) rmdirSync(path);
  }
}

/** Puts `lenj` and the components on the PATH of `npx` and of npm scripts. */
function linkPrograms() {
  for (const name of Object.keys(manifestOf(".").bin)) {
    const [link, program] = [
      `${root}node_modules/.bin/${name}`,
      `../../dist/programs/${name === "lenj" ? "cli" : name.slice("lenj-".length)}.js`,
    ];
    if (isWindows) writeFileSync(`${link}.cmd`, `@node "%~dp0${program}" %*\r\n`);
    if (isWindows || (existsSync(link) && readlinkSync(link) === program)) continue;
    rmSync(link, { force: true });
    symlinkSync(program, link);
  }
}

/** On Windows, npm is a batch file, which only a shell runs. `args` are not quoted. */
const npm = (args) => step(`npm ${args.join(" ")}`, [], { shell: true });

export function step(command, args, options = {}) {
  const result = spawnSync(command, args, { cwd: root, stdio: ["ignore", "inherit", "inherit"], ...options });
  if (result.error !== undefined) {
    process.stderr.write(`${command}: ${result.error.message}\n`);
    process.exit(1);
  }
  if (result.status !== 0) process.exit(result.status ?? 1);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  if (process.argv.includes("--to-run")) await setUpToRun();
  else setUp(process.argv.slice(2));
}
