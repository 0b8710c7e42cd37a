// Bundles compiled code with everything that it imports. One file starts with a fifth of the work of hundreds.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename } from "node:path";
import { pathToFileURL } from "node:url";
import { type BuildOptions, build, type Metafile } from "esbuild";
import { root } from "../checkout.js";
import { moduleEnd, moduleStart } from "./code-cache.js";
import { separateLibraries, trimLibraries } from "./libraries.js";

/** Compiled files, by the name of their bundle. */
type Entries = Readonly<Record<string, string>>;

/** They load machine code from their own directory. */
export const nativeModules: string[] = ["bcrypt", "classic-level"];

const require = createRequire(root);
const { requireNode } = require(`${root}scripts/node-version.cjs`) as { requireNode: (range: string) => void };
const { engines } = require("./package.json") as { engines: { node: string } };
const versionCheck = `(${requireNode.toString()})(${JSON.stringify(engines.node)});`;

const common = {
  absWorkingDir: root,
  bundle: true,
  platform: "node",
  target: "node20",
  conditions: ["lenj-bundle", "module"],
  external: nativeModules,
  metafile: true,
  // A process keeps the text of its program in memory.
  minifySyntax: true,
  minifyWhitespace: true,
  lineLimit: 160,
  legalComments: "none",
  logLevel: "error",
  logOverride: { "empty-import-meta": "error" },
} as const satisfies BuildOptions;

const cached = {
  ...common,
  format: "cjs",
  outExtension: { ".js": ".code.cjs" },
  // Code from a code cache cannot import modules.
  supported: { "dynamic-import": false },
} as const satisfies BuildOptions;

/** Writes `NAME.js` for each entry, which runs `NAME.code.cjs` with a code cache. */
export async function bundlePrograms(entries: Entries, outdir: string): Promise<Metafile[]> {
  await prepareCodeCache(outdir);
  const libraries: Record<string, string> = {};
  // As the function that Node.js makes of a module, so that the text is not copied at each start.
  const options = { ...cached, outdir, banner: { js: moduleStart }, footer: { js: moduleEnd } };
  const programs = await build({ ...options, entryPoints: entries, plugins: [separateLibraries(libraries), trimLibraries] });
  const separate = await build({ ...options, entryPoints: libraries });
  const outputs = { ...programs.metafile.outputs, ...separate.metafile.outputs };
  const filesOf = (name: string): string[] => {
    const { imports = [] } = Object.entries(outputs).find(([file]) => basename(file) === `${name}.code.cjs`)?.[1] ?? {};
    const needed = imports.map(({ path }) => basename(path, ".js")).filter((library) => Object.hasOwn(libraries, library));
    return [...new Set([`${name}.js`, `${name}.code.cjs`, "code-cache.cjs", "package.json", ...needed.flatMap(filesOf)])];
  };
  writeFileSync(`${outdir}/files.json`, JSON.stringify(Object.fromEntries(Object.keys(entries).map((name) => [name, filesOf(name)]))));
  for (const name of Object.keys({ ...entries, ...libraries })) {
    const text = `#!/usr/bin/env node
${versionCheck}
const cache=require("./code-cache.cjs");
module.exports=cache.runCached(require.resolve("./${name}.code.cjs"),"${idOf(outdir, name)}");
`;
    writeFileSync(`${outdir}/${name}.js`, text, { mode: 0o755 });
  }
  // The loader of ES modules is a twentieth of a small program's start.
  writeFileSync(`${outdir}/package.json`, '{"type":"commonjs"}\n');
  return [programs.metafile, separate.metafile];
}

/** Writes `NAME.js` for `import` and `NAME.cjs` for `require`, with one cached bundle behind both. */
export async function bundleForBoth(entries: Entries, outdir: string): Promise<Metafile[]> {
  await prepareCodeCache(outdir);
  const { metafile } = await build({ ...cached, outdir, entryPoints: entries });
  for (const [name, file] of Object.entries(entries)) {
    const names = Object.keys((await import(pathToFileURL(file).href)) as object);
    writeFileSync(
      `${outdir}/${name}.cjs`,
      `const cache=require("./code-cache.cjs"),code=require.resolve("./${name}.code.cjs");
module.exports=cache.isMainWorld(globalThis)?cache.runCached(code,"${idOf(outdir, name)}"):require(code);
`,
    );
    writeFileSync(`${outdir}/${name}.js`, `import code from "./${name}.cjs";\nexport const {${names.join(",")}}=code;\n`);
  }
  return [metafile];
}

/** Writes ES modules that share their common code. */
export async function bundleModules(entries: Entries, outdir: string): Promise<Metafile[]> {
  const commonJS = `import{createRequire as __createRequire}from"node:module";const require=__createRequire(import.meta.url),
__dirname=require("node:url").fileURLToPath(new URL(".",import.meta.url));`;
  const options = { format: "esm", splitting: true, banner: { js: commonJS } } as const;
  return [(await build({ ...common, ...options, outdir, entryPoints: entries })).metafile];
}

async function prepareCodeCache(outdir: string): Promise<void> {
  const entryPoints = [`${root}scripts/dist/package/code-cache.js`];
  await build({ ...common, format: "cjs", entryPoints, outfile: `${outdir}/code-cache.cjs` });
  for (const file of readdirSync(outdir)) if (file.endsWith(".cache")) rmSync(`${outdir}/${file}`);
}

function idOf(outdir: string, name: string): string {
  const code = readFileSync(`${outdir}/${name}.code.cjs`);
  return createHash("sha256").update(code).digest("hex").slice(0, 12);
}
