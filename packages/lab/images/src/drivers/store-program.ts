// The store's program as files for an image: its bundle, and the packages that load machine code.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { bundledProgram, bundleFilesOf } from "@lenj/base/programs";

/** Left out of bundles, as they load machine code from their own folders. */
const native = ["bcrypt", "classic-level"] as const;
/** Dependencies that only a compiler reads. */
const forCompilers: readonly string[] = ["node-addon-api", "napi-macros"];

/** The program's file, and paths below one folder with their content: enough to run it there. */
export interface ProgramFiles {
  readonly main: string;
  readonly files: ReadonlyMap<string, Buffer>;
}

export function readStoreProgram(): ProgramFiles {
  const program = bundledProgram("store/dist/main.js");
  const files = new Map(bundleFilesOf("store").map((name) => [name, readFileSync(join(dirname(program), name))]));
  for (const name of native) addPackage(name, program, files);
  return { main: basename(program), files };
}

/** With the packages that it depends on; `from`: the file that asks for it. */
function addPackage(name: string, from: string, files: Map<string, Buffer>): void {
  const place = `node_modules/${name}/`;
  if (files.has(`${place}package.json`) || forCompilers.includes(name)) return;
  // With the slash it is no module of Node.js by the same name.
  const places = createRequire(from).resolve.paths(`${name}/`) ?? [];
  const folder = places.map((folders) => join(folders, name, "/")).find((path) => existsSync(`${path}package.json`));
  if (folder === undefined) throw new Error(`Cannot find the package ${name}, which the store's program needs`);
  for (const path of readdirSync(folder, { recursive: true, encoding: "utf8" }).sort())
    if (isNeeded(path)) files.set(`${place}${path}`, readFileSync(join(folder, path)));
  const { dependencies = {} } = JSON.parse(readFileSync(`${folder}package.json`, "utf8")) as { dependencies?: Record<string, string> };
  for (const dependency of Object.keys(dependencies)) addPackage(dependency, `${folder}package.json`, files);
}

function isNeeded(path: string): boolean {
  if (/(?:^|\/)(?:node_modules|test|examples)\//.test(path)) return false;
  if (path.endsWith(".node")) return path.startsWith(`prebuilds/linux-${process.arch}/`) || path.startsWith("build/Release/");
  return /\.(?:c?js|json)$|^LICENSE/.test(path);
}
