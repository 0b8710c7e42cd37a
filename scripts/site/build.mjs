// `npm run site`: builds the manual as a static site in dist/site, from the repository's Markdown, with search and the playground.
//   --base /PATH/   The path below which it will be served. Default: /.
//   --serve         Then serve it on 127.0.0.1.
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { step } from "../setup.mjs";
import { root } from "../workspaces.mjs";

const here = `${root}scripts/site`;
const [stage, outDir] = [`${here}/dist`, `${root}dist/site`];

const { base, serve } = readArguments();
install();
const { build } = await import("vitepress");
const { stagePages } = await import("./pages.mjs");
const { buildPlayground } = await import("../dist/package/playground.js");

rmSync(stage, { recursive: true, force: true });
cpSync(`${here}/config.mjs`, `${stage}/.vitepress/config.mjs`);
cpSync(`${here}/theme.mjs`, `${stage}/.vitepress/theme/index.mjs`);
cpSync(`${root}dist/dashboard/icon.svg`, `${stage}/.vitepress/icon.svg`);
writeFileSync(`${stage}/.vitepress/site.json`, JSON.stringify(await stagePages(stage)));
await buildPlayground(`${stage}/public/playground/index.html`, "../index.html");
await build(stage, { outDir, base });
process.stdout.write("The site is in dist/site.\n");
if (serve) {
  const { preview } = await import("vite");
  const plugins = [{ name: "directories", configurePreviewServer: ({ middlewares }) => void middlewares.use(redirectDirectory) }];
  const server = await preview({ root: stage, base, plugins, appType: "mpa", build: { outDir }, preview: { host: "127.0.0.1" } });
  process.stdout.write(`Open ${server.resolvedUrls.local[0]}\nCtrl-C stops the server.\n`);
}

/** As static web servers do, so that the relative links of a directory's page work. */
function redirectDirectory({ url }, response, next) {
  const { pathname, search } = new URL(`http://localhost${url}`);
  const directory = `${pathname}/`;
  if (pathname.endsWith("/") || !directory.startsWith(base) || !existsSync(`${outDir}/${directory.slice(base.length)}index.html`)) next();
  else response.writeHead(302, { location: directory + search }).end();
}

function readArguments() {
  try {
    const { values } = parseArgs({ options: { base: { type: "string", default: "/" }, serve: { type: "boolean" } } });
    if (!/^\/([\w.~-]+\/)*$/.test(values.base)) throw new Error("--base must begin and end with a slash, as in /lenj/");
    return values;
  } catch (error) {
    process.stderr.write(`${error.message.split(". ")[0]}. Usage: npm run site -- [--base /PATH/] [--serve]\n`);
    process.exit(2);
  }
}

function install() {
  const [lock, stamp] = [readFileSync(`${here}/package-lock.json`, "utf8"), `${here}/node_modules/.lenj-installed`];
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === lock) return;
  step("npm ci --prefix . --ignore-scripts --prefer-offline --loglevel=error", [], { cwd: here, shell: true });
  writeFileSync(stamp, lock);
}
