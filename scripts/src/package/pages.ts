// Bundles what runs in a browser.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { build, type Metafile } from "esbuild";
import { inPackages, root } from "../checkout.js";
import { noticesFile, noticesOf } from "./notices.js";

/** `entry` is a package's compiled module or style sheet. A module becomes a classic script, which also loads from a file. */
export async function bundleForBrowser(entry: string): Promise<{ readonly text: string; readonly metafile: Metafile }> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [inPackages(entry)],
    bundle: true,
    platform: "browser",
    format: "iife",
    target: "es2023",
    minify: true,
    legalComments: "none",
    // Optional in protobufjs. Lenj reads 64-bit integers as bigint.
    external: ["long"],
    logLevel: "error",
    metafile: true,
    write: false,
  });
  return { text: outputFiles.map(({ text }) => text).join(""), metafile };
}

/** Writes what `lenj dashboard` serves, and what an experiment's HTML report embeds. */
export async function bundlePages(): Promise<void> {
  const own = (path: string): string => readFileSync(inPackages(path), "utf8");
  const uplot = (path: string): string => readFileSync(`${root}node_modules/uplot/${path}`, "utf8");
  const [script, style] = await Promise.all([
    bundleForBrowser("dashboard/dist/page/main.js"),
    bundleForBrowser("dashboard/src/page/style.css"),
  ]);
  writeChanged(`${root}dist/dashboard`, {
    "index.html": own("dashboard/src/page/index.html"),
    "icon.svg": own("dashboard/src/page/icon.svg"),
    "main.js": script.text,
    "style.css": style.text,
    [noticesFile]: noticesOf(script.metafile),
  });
  writeChanged(`${root}dist/report`, {
    "page.css": own("experiments/src/report/page.css"),
    "plots.js": own("experiments/dist/report/plots.js").split("//# sourceMappingURL=")[0] ?? "",
    "timeline.js": own("experiments/dist/report/timeline-view.js").split("//# sourceMappingURL=")[0] ?? "",
    "uplot.css": uplot("dist/uPlot.min.css"),
    "uplot.js": `/* ${uplot("LICENSE")} */\n${uplot("dist/uPlot.iife.min.js")}`,
  });
}

/** A running program may be reading the files. */
function writeChanged(directory: string, files: Readonly<Record<string, string>>): void {
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    const path = `${directory}/${name}`;
    if (!existsSync(path) || readFileSync(path, "utf8") !== text) writeFileSync(path, text);
  }
}
