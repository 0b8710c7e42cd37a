// TypeScript to JavaScript without a look at the types: a tenth of the compiler's time, for those who only want to run it.
import { readdirSync } from "node:fs";
import { root } from "./workspaces.mjs";

/** Of a folder such as "packages/lab/lab"; without tests. */
export const sourcesOf = (folder) =>
  readdirSync(`${root}${folder}/src`, { recursive: true })
    .filter((name) => /(?<!\.test|\.d)\.(?:tsx?|cts)$/.test(name))
    .map((name) => `${root}${folder}/src/${name}`);

/** Writes where the compiler would. */
export async function translate(...folders) {
  const { build } = await import("esbuild");
  for (const folder of folders)
    for (const isCommonJS of [false, true])
      await build({
        entryPoints: sourcesOf(folder).filter((file) => file.endsWith(".cts") === isCommonJS),
        outdir: `${root}${folder}/dist`,
        outbase: `${root}${folder}/src`,
        outExtension: { ".js": isCommonJS ? ".cjs" : ".js" },
        format: isCommonJS ? "cjs" : "esm",
        target: "node20",
        logLevel: "error",
      });
}
