// Finds the site's pages, by following links from the README, and copies them where the generator reads them.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { posix } from "node:path";
import { listUnitFiles } from "@lenj/course/catalog";
import { fillUnit } from "@lenj/course/file/parse-unit";
import { unitNameOf } from "@lenj/course/unit";
import { createMarkdownRenderer, disposeMdItInstance } from "vitepress";
import { root } from "../workspaces.mjs";

/** A page belongs to the first section whose pattern matches its path. */
const sections = [
  ["Get started", /^(README|CHANGELOG|docs\/quick-start|docs\/how-to\/install)\.md/],
  ["How to", /^(docs\/how-to|deploy)\//],
  ["Concepts", /^(docs\/concepts|SECURITY)/],
  ["Reference", /^docs\/reference\//],
  ["Incidents", /^docs\/course\/incidents\//],
  ["Course", /^docs\/course\//],
  ["Examples", /^examples\//],
  ["For contributors", /./],
];
const shownLast = ["Incidents", "Examples", "For contributors"];

const pageOf = (path) => path.replace(/README\.md$/, "index.md");

/** A lesson or incident is a template. Its page shows the values of one seed. */
function readPage(path) {
  const text = readFileSync(`${root}${path}`, "utf8");
  const [unit] = path.startsWith("docs/course/") ? listUnitFiles({ [path.slice("docs/course/".length)]: text }) : [];
  if (unit === undefined) return text;
  const values = /^<details><summary>Values<.*?^<\/details>\n/gms;
  const filled = fillUnit(unit, 1).text.replace(values, "");
  if (!values.test(text)) return filled;
  return filled.replace(/^(?=## )/m, `Names and values vary. Those below are from \`lenj learn start ${unitNameOf(path)} --seed 1\`.\n\n`);
}

/** A link to a directory leads to the first. */
function pagesIn(directory) {
  const names = readdirSync(`${root}${directory}`).filter((name) => name.endsWith(".md"));
  if (names.length === 0) throw new Error(`A page has a link to the directory ${directory}, which has no page`);
  return (names.includes("README.md") ? ["README.md"] : names.sort()).map((name) => posix.join(directory, name));
}

/** Returns the sidebar, and for each page where its links lead on the site. A link that leads to no file throws. */
export async function stagePages(stage) {
  const markdown = await createMarkdownRenderer(root, { highlight: () => "" });
  const paths = new Set(["README.md"]);
  const [links, items] = [{}, new Map()];
  for (const path of paths) {
    const source = readPage(path);
    const tokens = markdown.parse(source, {});
    links[pageOf(path)] = {};
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const address = token.attrGet(token.type === "image" ? "src" : "href");
      if (address === null || /^(#|\w+:)/.test(address)) continue;
      const [name, anchor] = decodeURI(address).split("#");
      const file = posix.join(posix.dirname(path), name);
      if (!existsSync(`${root}${file}`)) throw new Error(`${path} has a link to ${address}, which does not exist`);
      const pages = statSync(`${root}${file}`).isDirectory() ? pagesIn(file) : [];
      for (const page of pages) paths.add(page);
      const [target = file] = pages;
      if (token.type === "image") cpSync(`${root}${file}`, `${stage}/${file}`);
      else if (target.endsWith(".md")) {
        paths.add(target);
        links[pageOf(path)][address] = `/${pageOf(target)}${anchor ? `#${anchor}` : ""}`;
      } else {
        // With this extension, every server sends it as text.
        cpSync(`${root}${target}`, `${stage}/public/${target}.txt`);
        links[pageOf(path)][address] = `/${target}.txt`;
      }
    }
    mkdirSync(posix.dirname(`${stage}/${path}`), { recursive: true });
    writeFileSync(`${stage}/${pageOf(path)}`, source);
    const [section] = sections.find(([, pattern]) => pattern.test(path));
    const text = tokens[tokens.findIndex(({ type }) => type === "heading_open") + 1].content;
    items.set(section, [...(items.get(section) ?? []), { text, link: `/${pageOf(path)}` }]);
  }
  disposeMdItInstance();
  const titles = [...new Set([...sections.map(([title]) => title).filter((title) => !shownLast.includes(title)), ...shownLast])];
  return { links, sidebar: titles.map((text, index) => ({ text, collapsed: index > 3, items: items.get(text) })) };
}
