// Bundles what runs in a browser.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build, type Metafile } from "esbuild";
import { noticesFile, noticesOf } from "./notices.js";

const root = fileURLToPath(new URL("../../../", import.meta.url));

/** The files that `lenj dashboard` serves. */
export const dashboardSite = "packages/dashboard/dist/site";

/** `entry` is a compiled module or a style sheet, as a path in the checkout. A module becomes a classic script, which also loads from a file. */
export async function bundleForBrowser(entry: string): Promise<{ readonly text: string; readonly metafile: Metafile }> {
  const { outputFiles, metafile } = await build({
    entryPoints: [`${root}${entry}`],
    bundle: true,
    platform: "browser",
    format: "iife",
    target: "es2023",
    minify: true,
    legalComments: "none",
    logLevel: "error",
    metafile: true,
    write: false,
  });
  return { text: outputFiles.map(({ text }) => text).join(""), metafile };
}

export async function bundleDashboard(): Promise<void> {
  const sources = "packages/dashboard/src/page";
  const [script, style] = await Promise.all([
    bundleForBrowser("packages/dashboard/dist/page/main.js"),
    bundleForBrowser(`${sources}/style.css`),
  ]);
  const files = {
    "index.html": readFileSync(`${root}${sources}/index.html`, "utf8"),
    "icon.svg": readFileSync(`${root}${sources}/icon.svg`, "utf8"),
    "main.js": script.text,
    "style.css": style.text,
    [noticesFile]: noticesOf(script.metafile),
  };
  mkdirSync(`${root}${dashboardSite}`, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    const path = `${root}${dashboardSite}/${name}`;
    // A dashboard may be serving the file.
    if (!existsSync(path) || readFileSync(path, "utf8") !== text) writeFileSync(path, text);
  }
}
