// The worker runs the product's own code, so nothing that it imports may need Node.js.

import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { lenjPath } from "@lenj/base/installation";
import { build } from "esbuild";

const root = lenjPath();
const worker = "packages/apps/playground/dist/drivers/worker.js";
const nodeGlobals = ["Buffer", "process", "setImmediate", "clearImmediate", "global", "__dirname", "__filename", "import.meta.url"];
const directory = mkdtempSync(join(tmpdir(), "lenj-portability-"));

afterAll(() => rmSync(directory, { recursive: true, force: true }));

function writeSample(name: string, code: string): string {
  writeFileSync(join(directory, name), code);
  return join(directory, name);
}

/** The bundled code by file, with references to Node.js' globals marked. Rejects if a file imports a module of Node.js. */
async function bundle(entry: string): Promise<[file: string, code: string][]> {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [entry],
    bundle: true,
    platform: "browser",
    format: "esm",
    define: Object.fromEntries(nodeGlobals.map((name) => [name, `NODE_ONLY_${name}`])),
    logLevel: "silent",
    write: false,
  });
  // esbuild puts a comment with the path before the code of each file.
  const [, ...parts] = (outputFiles[0]?.text ?? "").split(/^\/\/ (?=\S+\.[cm]?js$)/m);
  return parts.map((part) => [part.slice(0, part.indexOf("\n")), part]);
}

async function findNodeGlobals(entry: string): Promise<string[]> {
  return (await bundle(entry)).flatMap(([file, code]) =>
    [...new Set(code.match(/\bNODE_ONLY_\w+|\b__require\b/g))]
      // Libraries test for a global before they use it.
      .filter((name) => !(file.includes("node_modules/") && code.includes(`typeof ${name}`)))
      .map((name) => `${file}: ${name.replace(/^(NODE_ONLY|_)_/, "")}`),
  );
}

/** In a browser, a value of type Buffer is a Uint8Array. This compiles `files` with a Buffer whose own methods cannot be called. */
function findBufferMethods(files: readonly string[]): string[] {
  cpSync(join(root, "node_modules/@types/node"), join(directory, "types/node"), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
  for (const name of ["buffer.d.ts", "buffer.buffer.d.ts"]) {
    const path = join(directory, "types/node", name);
    const methods = /^ {12}(toString|toJSON|slice|equals|compare|copy|(read|write|swap)\w*)\(/gm;
    writeFileSync(path, readFileSync(path, "utf8").replace(methods, '$&this: "NODE_ONLY", '));
  }
  const compilerOptions = { noEmit: true, strict: true, skipLibCheck: true, module: "nodenext", typeRoots: ["types"], types: ["node"] };
  const project = writeSample("tsconfig.json", JSON.stringify({ compilerOptions, files }));
  const { stdout } = spawnSync(process.execPath, ["node_modules/typescript/bin/tsc", "--singleThreaded", "-p", project], {
    cwd: root,
    encoding: "utf8",
  });
  return stdout
    .split(/\n(?! )/)
    .filter((error) => error.includes("NODE_ONLY"))
    .map((error) => resolve(root, error.slice(0, error.indexOf(": error"))))
    .filter((place) => files.some((file) => place.startsWith(file)));
}

it("uses no module or global of Node.js", async () => {
  expect(await findNodeGlobals(worker)).toEqual([]);
}, 120_000);

it("names a file that does", async () => {
  await expect(bundle(writeSample("imports.js", 'import "node:fs";'))).rejects.toThrow(/imports\.js.*node:fs/);
  const sample = writeSample("globals.js", "export const run = (process) => setImmediate(() => Buffer.from(require(process.name)));");
  const found = await findNodeGlobals(sample);
  expect(found.map((line) => line.split("/globals.js: ")[1])).toEqual(["setImmediate", "Buffer", "require"]);
});

it("calls no method that only Buffer has", async () => {
  const compiled = (await bundle(worker)).map(([file]) => file).filter((file) => file.startsWith("packages/"));
  const sources = [...new Set(compiled)].map((file) => root + file.replace("/dist/", "/src/").replace(/js$/, "ts"));
  expect(sources).toContain(`${root}packages/store/store/src/replica/replica.ts`);
  const sample = writeSample("methods.ts", "export const text = (key: Buffer) => key.toString();");
  expect(findBufferMethods([...sources, sample])).toEqual([`${sample}(1,38)`]);
}, 300_000);
