// TypeScript to JavaScript without a look at the types: a tenth of the compiler's time, for those who only want to run it.
import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("..", import.meta.url));

/** Of a folder such as "packages/lab"; without tests. */
export const sourcesOf = (folder) =>
  readdirSync(`${root}${folder}/src`, { recursive: true })
    .filter((name) => /(?<!\.test|\.d)\.tsx?$/.test(name))
    .map((name) => `${root}${folder}/src/${name}`);

/** Writes where the compiler would. */
export async function translate(...folders) {
  const { build } = await import("esbuild");
  for (const folder of folders)
    await build({
      entryPoints: sourcesOf(folder),
      outdir: `${root}${folder}/dist`,
      outbase: `${root}${folder}/src`,
      format: "esm",
      target: "node20",
      logLevel: "error",
    });
}
