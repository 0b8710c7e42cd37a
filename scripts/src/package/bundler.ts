// Bundles compiled programs with everything that they import: few files load in half the time of hundreds.
//
// A bundle keeps the checkout's layout (packages/<name>/dist/main.js): what a file looks for beside itself is found there.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, relative, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type BuildOptions, build, type Metafile, type PluginBuild } from "esbuild";
import { wrapped } from "./code-cache.js";
import { separateLibraries, topPlaceholder, trimLibraries } from "./libraries.js";
import { noticesFile, noticesOf } from "./notices.js";
import { withStableSpreads } from "./spreads.js";

const root = fileURLToPath(new URL("../../../", import.meta.url));

/** Where `bundlePrograms` puts them. */
export const programsFolder = `${root}dist/programs/`;

/** They load machine code from their own folder. */
const native: string[] = ["bcrypt", "classic-level"];

/** A process keeps the text of its program in memory. */
const small = {
  minifySyntax: true,
  minifyWhitespace: true,
  lineLimit: 160,
  legalComments: "none",
  logLevel: "error",
  external: native,
} as const satisfies BuildOptions;

const baseOf = '.replace(/^(.*)\\/packages\\/.*$/,"$1/")';
/** How files find the package that they are in. */
const esmBanner = [
  'import{createRequire as __createRequire}from"node:module";import{fileURLToPath as __pathOf}from"node:url";',
  `const require=__createRequire(import.meta.url),__base=import.meta.url${baseOf};`,
].join("\n");
const cjsBanner = `const{fileURLToPath:__pathOf,pathToFileURL:__urlOf}=require("node:url"),__base=__urlOf(__filename).href${baseOf};`;

/** Writes the bundle of `entries` (paths in the checkout) and its licence notices below `folder`; resolves with the packages that it leaves outside. */
export async function bundle(entries: readonly string[], folder: string): Promise<string[]> {
  const built = await build({
    ...small,
    format: "esm",
    splitting: true,
    chunkNames: "packages/chunks/[name]-[hash]",
    banner: { js: esmBanner },
    ...optionsOf(entries, folder),
    plugins: [{ name: "places", setup: (building) => keepPlaces(building, vendored) }],
  });
  for (const file of Object.keys(built.metafile.outputs)) writeFileSync(file, withStableSpreads(readFileSync(file, "utf8")));
  return finishPackage(folder, built);
}

/** As `bundle`, for doors that stand open to `import` and `require` alike: one file behind both, which is compiled once for many runs. */
export async function bundleDoors(entries: readonly string[], folder: string): Promise<string[]> {
  const built = await buildCached(entries, folder, cjsBanner, (building) => keepPlaces(building, vendored));
  for (const entry of entries) {
    const place = `${folder}/${entry.replace(/\.js$/, "")}`;
    const names = Object.keys((await import(pathToFileURL(`${root}${entry}`).href)) as object);
    writeFileSync(
      `${place}.cjs`,
      `const cache=require(${JSON.stringify(`${upFrom(entry)}code-cache.cjs`)}),code=require.resolve("./${nameOf(place)}.code.cjs");
module.exports=cache.isMainWorld(globalThis)?cache.runCached(code,"${idOf(`${place}.code.cjs`)}"):require(code);
`,
    );
    writeFileSync(`${place}.js`, `import code from "./${nameOf(place)}.cjs";\nexport const {${names.join(",")}}=code;\n`);
  }
  return finishPackage(folder, built);
}

/**
 * The checkout's own processes, each one file that is compiled once for many runs. What they look for beside themselves is where it was
 * compiled. `starters` become others by importing their files, which only modules can. `doors` are required for what they export.
 */
export async function bundlePrograms(mains: readonly string[], starters: readonly string[], doors: readonly string[]): Promise<void> {
  const entries = [...mains, ...doors];
  const libraries = new Set<string>();
  const inCheckout = (banner: string): string => banner.replace(baseOf, '.replace(/\\/dist\\/programs\\/.*$/,"/")');
  await buildCached(entries, programsFolder, inCheckout(cjsBanner), (building) => {
    // Only packages need it, for their license notices.
    building.initialOptions.metafile = false;
    separateLibraries(building, libraries);
    trimLibraries(building);
    keepPlaces(building, placeOf, (path, text) => (mains.includes(placeOf(path)) ? inFunction(text) : text));
  });
  await buildCached([...libraries], programsFolder, inCheckout(cjsBanner), (building) => keepPlaces(building, placeOf));
  await build({
    ...small,
    format: "esm",
    banner: { js: inCheckout(esmBanner) },
    ...optionsOf(starters, programsFolder),
    plugins: [{ name: "places", setup: (building) => keepPlaces(building, placeOf) }],
  });
  for (const entry of [...entries, ...libraries]) {
    const place = `${programsFolder}${entry.replace(/\.c?js$/, "")}`;
    writeFileSync(`${place}.code.cjs`, wrapped(readFileSync(`${place}.code.cjs`, "latin1").replaceAll(topPlaceholder, upFrom(entry))));
    const code = `require.resolve("./${nameOf(place)}.code.cjs")`;
    writeFileSync(
      `${place}.js`,
      `module.exports=require("${upFrom(entry)}code-cache.cjs").runProgram(${code},"${idOf(`${place}.code.cjs`)}");\n`,
    );
  }
  // The loader of modules is a twentieth of a small program's start.
  writeFileSync(`${programsFolder}package.json`, '{"type":"commonjs"}\n');
  for (const starter of starters) writeFileSync(`${programsFolder}${dirname(starter)}/package.json`, '{"type":"module"}\n');
}

/** Writes `<entry>.code.cjs` of each entry, and what runs it. */
async function buildCached(
  entries: readonly string[],
  folder: string,
  banner: string,
  place: (building: PluginBuild) => void,
): Promise<{ readonly metafile: Metafile }> {
  const format = { format: "cjs", outExtension: { ".js": ".cjs" } } as const;
  await build({
    ...small,
    ...format,
    ...optionsOf(["scripts/dist/package/code-cache.js"], folder),
    outbase: `${root}scripts/dist/package`,
  });
  for (const file of readdirSync(folder, { recursive: true, encoding: "utf8" })) if (file.endsWith(".cache")) rmSync(`${folder}/${file}`);
  const built = await build({
    ...small,
    ...format,
    ...optionsOf(entries, folder),
    entryNames: "[dir]/[name].code",
    banner: { js: banner },
    // Code that is compiled for many runs has no loader of its own.
    supported: { "dynamic-import": false },
    plugins: [{ name: "places", setup: place }],
  });
  for (const entry of entries) {
    const file = `${folder}/${entry.replace(/\.c?js$/, ".code.cjs")}`;
    writeFileSync(file, inASCII(withStableSpreads(readFileSync(file, "utf8"))));
  }
  return built;
}

/** A process keeps such a text in as many bytes as it has characters. */
function inASCII(code: string): string {
  return code.replace(/[^\x20-\x7e\s]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function optionsOf(entries: readonly string[], folder: string) {
  return {
    entryPoints: entries.map((entry) => `${root}${entry}`),
    metafile: true,
    bundle: true,
    platform: "node",
    target: "node20",
    outdir: folder,
    outbase: root,
  } as const satisfies BuildOptions;
}

/** Writes the notices, and returns the packages that stay outside the bundle. */
function finishPackage(folder: string, { metafile }: { readonly metafile: Metafile }): string[] {
  writeFileSync(`${folder}/${noticesFile}`, noticesOf(metafile));
  const outside = Object.values(metafile.outputs).flatMap(({ imports }) => imports.filter(({ external }) => external === true));
  return native.filter((name) => outside.some(({ path }) => path === name));
}

/** What a program does on its own, after its imports, in a function that may wait. */
function inFunction(text: string): string {
  const program = text.replace(/^#!.*/, "");
  const imports = /^(?:\s*(?:\/\/.*|\/\*[\s\S]*?\*\/|import\s[^;]*;))*/.exec(program)?.[0] ?? "";
  return `${imports}\n(async()=>{${program.slice(imports.length)}\n})();`;
}

const idOf = (file: string): string => createHash("sha256").update(readFileSync(file)).digest("hex").slice(0, 12);
/** In the checkout, with forward slashes on every system. */
const placeOf = (path: string): string => relative(root, path).replaceAll(sep, "/");
const nameOf = (place: string): string => place.slice(place.lastIndexOf("/") + 1);
const upFrom = (entry: string): string => "../".repeat(entry.split("/").length - 1);

/** A file that looks around itself does so from where it was, not from the chunk that it came into. */
function keepPlaces(
  building: PluginBuild,
  placeOutside: (path: string) => string,
  change: (path: string, text: string) => string = (_, text) => text,
): void {
  building.onLoad({ filter: /[\\/]packages[\\/][^\\/]+[\\/]dist[\\/].*\.js$/ }, ({ path }) => ({
    loader: "js",
    contents: change(path, readFileSync(path, "utf8"))
      // Loaded when it is first needed, which a bundle does by itself.
      .replaceAll("requireNow(", "require(")
      .replaceAll("import.meta.url", `(__base+${JSON.stringify(placeOf(path))})`),
  }));
  building.onLoad({ filter: /[\\/]node_modules[\\/](@grpc[\\/]|grpc-).*\.js$/ }, ({ path }) => ({
    loader: "js",
    contents: readFileSync(path, "utf8").replaceAll("__dirname", `__pathOf(__base+${JSON.stringify(placeOutside(dirname(path)))})`),
  }));
}

/** Where a package lays files of an outside package that are read at run time. */
export function vendored(path: string): string {
  return path.replaceAll(sep, "/").replace(/^.*\/node_modules\//, "packages/vendor/");
}
