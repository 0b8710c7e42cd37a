// Keeps code that few runs need out of the programs' bundles, because a process holds the whole text of its bundle in memory.
import { createRequire } from "node:module";
import { relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import type { PluginBuild } from "esbuild";

const root = fileURLToPath(new URL("../../../", import.meta.url));

/** Each gets a bundle with its own copy of what it imports, so no class or state of those imports may cross its boundary. */
const separate = /^(yaml|re2js|undici|@peculiar\/x509|@grpc\/proto-loader|\.\/manifest-reader\.js)$/;

/** Stands for the path from a bundle to the top of the programs' directory. */
export const topPlaceholder = "lenj-programs:";

/** Leaves the separate modules out, and adds their paths in the checkout to `found`. */
export function separateLibraries(building: PluginBuild, found: Set<string>): void {
  building.onResolve({ filter: separate }, ({ path, importer }) => {
    const place = relative(root, createRequire(importer).resolve(path)).replaceAll(sep, "/");
    found.add(place);
    return { path: `${topPlaceholder}${place.replace(/\.cjs$/, ".js")}`, external: true };
  });
}

/** Replaces entry files that load parts which Lenj never uses. A missing export fails the build. */
export function trimLibraries(building: PluginBuild): void {
  building.onLoad({ filter: /node_modules[\\/]prom-client[\\/]index\.js$/ }, () => ({
    contents: [
      ...["Counter", "Gauge", "Histogram", "Registry"].map((name) => `export { default as ${name} } from "./lib/${name.toLowerCase()}";`),
      'export { exponentialBuckets, linearBuckets } from "./lib/bucketGenerators";',
    ].join("\n"),
  }));
  // The debug output of winston itself.
  building.onLoad({ filter: /@dabh[\\/]diagnostics[\\/]node[\\/]index\.js$/ }, () => ({
    contents: 'module.exports = require("./production.js");',
  }));
}
