// Builds the playground as one HTML file that needs no server and no network.
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import zlib from "node:zlib";
import { minifySync } from "oxc-minify";
import { inPackages, root } from "../checkout.js";
import { noticesOf } from "./notices.js";
import { bundleForBrowser } from "./pages.js";

/** In a checkout and in the installed package. */
export const playgroundPage = "dist/playground/index.html";

/** xterm.js names its private members so, at full length. */
const privateMembers = /^_[a-z]\w+$/;

/** Resolves with the page. It links to the manual's site, if there is one. */
export async function buildPlayground(file: string, manualURL?: string): Promise<string> {
  const bundle = (path: string) => bundleForBrowser(`playground/${path}`);
  const [worker, unpack, boot, page, style] = await Promise.all([
    bundle("dist/drivers/worker.js"),
    bundle("dist/drivers/unpack.js"),
    bundle("dist/page/boot.js"),
    bundle("dist/page/main.js"),
    bundle("src/page/style.css"),
  ]);
  const { readPageContent } = (await import(pathToFileURL(inPackages("playground/dist/drivers/content.js")).href)) as {
    readPageContent(this: void): object;
  };
  const notices = noticesOf(worker.metafile, unpack.metafile, page.metafile);
  const [bootScript, pageScript] = [inScript(boot.text), inScript(minified(page.text, privateMembers))];
  const workerScript = minified(worker.text);
  const packedWorker = packed(workerScript);
  const content = JSON.stringify(readPageContent()).replaceAll("<", "\\u003c");
  // A checkpoint is valid only for the code and the course that made it.
  const build = createHash("sha256").update(workerScript).update(content).digest("hex");
  const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policyFor([bootScript, pageScript])}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Lenj playground</title>
<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(read("dist/dashboard/icon.svg"))}">
${manualURL === undefined ? "" : `<link rel="help" href="${manualURL}">`}<style>${style.text}</style>
</head>
<body>
<div id="root"><p class="empty">Loading the Lenj playground…<noscript>It needs JavaScript.</noscript></p></div>
<script id="worker" type="text/plain" data-build="${build}">${inScript(packedWorker === "" ? workerScript : unpack.text)}</script>
<script id="packed" type="text/plain">${packedWorker}</script>
<script id="course" type="application/json">${content}</script>
<script>${bootScript}</script>
<template id="licences">${`${notices}\nLICENSE\n\n${read("LICENSE")}`.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</template>
<script>${pageScript}</script>
</body>
</html>
`;
  mkdirSync(dirname(file), { recursive: true });
  // Another process may be reading the page.
  writeFileSync(`${file}.${process.pid}`, html);
  renameSync(`${file}.${process.pid}`, file);
  return html;
}

/**
 * A worker from a blob inherits the page's policy. It needs 'unsafe-eval' for its packed code and for users' images.
 * zstddec fetches its WebAssembly from a data URL, and xterm.js needs inline styles.
 */
function policyFor(scripts: readonly string[]): string {
  const hashes = scripts.map((script) => `'sha256-${createHash("sha256").update(script).digest("base64")}'`).join(" ");
  return `default-src 'none'; script-src ${hashes} 'unsafe-eval'; worker-src blob:; connect-src data:; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'`;
}

/** esbuild gives each top-level name of a bundle its own letters. Oxc reuses names across scopes, which gzip stores in 3% less. */
function minified(script: string, members?: RegExp): string {
  // A member that a string names keeps its name.
  const reserved = Array.from(script.matchAll(/["'`](_\w+)["'`]/g), ([, name = ""]) => name);
  const mangleProps = members && { mangleProps: { include: members, reserved } };
  const { code, errors } = minifySync("bundle.js", script, { compress: { target: "es2023" }, mangle: true, ...mangleProps });
  if (errors.length > 0) throw new Error(`Cannot minify the playground: ${errors[0]?.message}`);
  return code;
}

/** Zstandard in base64. Empty before Node.js 22.15, which cannot write it. Higher levels take seconds. */
function packed(script: string): string {
  const { zstdCompressSync } = zlib as { zstdCompressSync?: (text: string, options: object) => Buffer };
  // ZSTD_c_compressionLevel
  const levelKey = 100;
  return zstdCompressSync?.(script, { params: { [levelKey]: 12 } }).toString("base64") ?? "";
}

/** HTML, "Restrictions for contents of script elements". These sequences occur only in strings and regular expressions. */
const inScript = (code: string): string => code.replace(/(?<!\(\?)<(?=!--|\/script)/gi, "\\x3C");

const read = (path: string): string => readFileSync(`${root}${path}`, "utf8");
