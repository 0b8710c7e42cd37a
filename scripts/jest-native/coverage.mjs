// V8's coverage of the workers and of the Node.js processes that they start, in the form that Jest's reporters map to the sources.
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";
import { mergeProcessCovs } from "@bcoe/v8-coverage";
import { shouldInstrument } from "@jest/transform";

const root = fileURLToPath(new URL("../../", import.meta.url));
const packagesURL = pathToFileURL(`${root}packages/`).href;

/** Returns the value for NODE_V8_COVERAGE. */
export function startCoverage() {
  // Without this file, programs start from their compiled modules, which have source maps, and not from bundles.
  rmSync(`${root}dist/programs/made`, { force: true });
  return mkdtempSync(`${root}node_modules/.lenj-coverage-`);
}

/** Reads and removes `directory`; returns a test result's `v8Coverage`. */
export function collectCoverage(directory, globalConfig, config) {
  let merged = { result: [] };
  for (const file of readdirSync(directory)) merged = mergeProcessCovs([merged, { result: readScripts(`${directory}/${file}`) }]);
  rmSync(directory, { recursive: true });
  return merged.result.flatMap((script) => {
    const compiled = fileURLToPath(script.url);
    const source = `${root}${compiled.slice(root.length).replace("/dist/", "/src/").replace(/\.js$/, ".ts")}`;
    if (!existsSync(source) || !shouldInstrument(source, globalConfig, config)) return [];
    const codeTransformResult = {
      code: readFileSync(compiled, "utf8"),
      originalCode: readFileSync(source, "utf8"),
      sourceMapPath: `${compiled}.map`,
    };
    return [{ codeTransformResult, result: { ...script, url: source } }];
  });
}

function readScripts(file) {
  try {
    return JSON.parse(readFileSync(file, "utf8")).result.filter(({ url }) => url.startsWith(packagesURL) && url.endsWith(".js"));
  } catch {
    // The process was killed while it wrote.
    return [];
  }
}
