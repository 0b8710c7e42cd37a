// Two cases in which `tsc -b` leaves compiled files that no longer match the sources.
import { existsSync, readdirSync, rmSync, statSync, utimesSync } from "node:fs";

/** Prepares a package's directory, so that the next `tsc -b` brings all of its dist/ up to date. */
export function invalidateStaleOutput(directory) {
  if (!existsSync(`${directory}/dist`)) return;
  const sources = new Set(readdirSync(`${directory}/src`, { recursive: true }).filter((name) => /\.tsx?$/.test(name)));
  const outputs = readdirSync(`${directory}/dist`, { recursive: true });

  // The output of a source that was deleted or moved could still be imported or started.
  for (const stem of outputs.filter((name) => name.endsWith(".js.map")).map((name) => name.slice(0, -".js.map".length))) {
    if (sources.has(`${stem}.ts`) || sources.has(`${stem}.tsx`)) continue;
    for (const extension of ["js", "js.map", "d.ts", "d.ts.map"]) rmSync(`${directory}/dist/${stem}.${extension}`, { force: true });
  }

  // A source that was restored from a backup keeps its old modification time. An older build info makes tsc compare contents.
  const times = [...sources].map((name) => statSync(`${directory}/src/${name}`));
  for (const buildInfo of outputs.filter((name) => name.endsWith(".tsbuildinfo")).map((name) => `${directory}/dist/${name}`)) {
    const builtMs = statSync(buildInfo).mtimeMs;
    if (times.some(({ ctimeMs, mtimeMs }) => ctimeMs > builtMs && mtimeMs <= builtMs)) utimesSync(buildInfo, 1, 1);
  }
}
