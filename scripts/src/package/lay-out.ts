// Writes the files of one npm package into a directory.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename } from "node:path";
import { lenjVersion } from "@lenj/base/installation";
import { bundleFilesOf } from "@lenj/base/programs";
import { inPackages, root } from "../checkout.js";
import { bundleForBoth, bundleModules, nativeModules } from "./bundler.js";
import { copyDeclarations, declarationsOf } from "./declarations.js";
import { noticesFile, noticesOf } from "./notices.js";
import { buildPlayground, playgroundPage } from "./playground.js";
import type { Recipe } from "./recipes.js";

const require = createRequire(root);

export async function layOut(recipe: Recipe, stage: string): Promise<void> {
  const { name, description, keywords, bin, files = [] } = recipe;
  const copy = (from: string, to: string): void => cpSync(from, `${stage}/${to}`, { recursive: true, filter: isShipped });
  for (const file of [...files, "LICENSE"]) copy(`${root}${file}`, file);
  if (name === "lenj") await buildPlayground(`${stage}/${playgroundPage}`);
  else copy(inPackages(`${basename(name)}/README.md`), "README.md");
  if (bin !== undefined) {
    for (const file of new Set(Object.values(bin).flatMap(bundleFilesOf))) copy(`${root}dist/programs/${file}`, `dist/programs/${file}`);
    copy(`${root}dist/programs/${noticesFile}`, noticesFile);
  }
  const { license, engines } = require("./package.json") as Record<string, unknown>;
  const manifest = {
    name,
    version: lenjVersion(),
    description,
    keywords: ["kubernetes", ...keywords],
    license,
    type: "module",
    engines,
    publishConfig: { access: "public" },
    ...(bin === undefined ? await layOutLibrary(recipe, stage) : commandsOf(bin)),
  };
  writeFileSync(`${stage}/package.json`, `${JSON.stringify(manifest, null, 2)}\n`);
}

/** A code cache is valid only for one Node.js and one CPU, so each installation writes its own. */
const isShipped = (path: string): boolean =>
  !/\.test\.[jt]s$|[\\/]dist[\\/]programs[\\/](?:made|.*\.cache.*)$|[\\/]java[\\/]target$/.test(path);

function commandsOf(bin: Readonly<Record<string, string>>): object {
  const versionOf = (name: string): unknown => JSON.parse(readFileSync(`${root}node_modules/${name}/package.json`, "utf8")).version;
  return {
    bin: Object.fromEntries(Object.entries(bin).map(([command, bundle]) => [command, `dist/programs/${bundle}.js`])),
    exports: { "./package.json": "./package.json" },
    dependencies: Object.fromEntries(nativeModules.map((name) => [name, versionOf(name)])),
  };
}

async function layOutLibrary({ name, exports = [], hasRequire = false }: Recipe, stage: string): Promise<object> {
  const entries = exports.map((entry) => ({
    entry,
    bundle: entry === "." ? "index" : basename(entry),
    file: require.resolve(name + entry.slice(1)),
  }));
  const files = Object.fromEntries(entries.map(({ bundle, file }) => [bundle, file]));
  const metafiles = await (hasRequire ? bundleForBoth : bundleModules)(files, `${stage}/dist/lib`);
  writeFileSync(`${stage}/${noticesFile}`, noticesOf(...metafiles));
  copyDeclarations(Object.values(files), stage);
  const conditions = entries.map(({ entry, bundle, file }) => {
    const code = `./dist/lib/${bundle}`;
    return [entry, { types: `./${declarationsOf(file)}`, ...(hasRequire && { require: `${code}.cjs` }), default: `${code}.js` }] as const;
  });
  const main = conditions[0]?.[1];
  return {
    // For tools that do not read `exports`.
    main: main?.require ?? main?.default,
    types: main?.types,
    exports: { ...Object.fromEntries(conditions), "./package.json": "./package.json" },
  };
}
