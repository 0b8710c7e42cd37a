// VitePress's settings. build.mjs copies this file beside site.json.
import { readFileSync } from "node:fs";

const { links, sidebar } = JSON.parse(readFileSync(new URL("site.json", import.meta.url), "utf8"));

/** As on GitHub, so that one link works in both places. */
const slugify = (title) =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");

/** The pages are plain Markdown: they link to files of the repository, indent their commands, and hold no Vue templates. */
function plainMarkdown(markdown) {
  markdown.core.ruler.push("lenj", ({ tokens, env }) => {
    for (const token of tokens) {
      if (token.type === "code_block") Object.assign(token, { type: "fence", info: "sh" });
      for (const link of token.children?.filter(({ type }) => type === "link_open") ?? []) {
        const target = links[env.relativePath]?.[link.attrGet("href")];
        if (target !== undefined) link.attrSet("href", target);
      }
    }
  });
  for (const rule of ["text", "code_inline"]) {
    const render = markdown.renderer.rules[rule];
    markdown.renderer.rules[rule] = (...given) => {
      const html = render(...given);
      return html.includes("{{") ? `<span v-pre>${html}</span>` : html;
    };
  }
}

export default {
  title: "Lenj",
  description: "Kubernetes, implemented in TypeScript",
  head: [
    ["meta", { "http-equiv": "Content-Security-Policy", content: "default-src 'self' 'unsafe-inline' data:" }],
    ["link", { rel: "icon", href: `data:image/svg+xml,${encodeURIComponent(readFileSync(new URL("icon.svg", import.meta.url), "utf8"))}` }],
  ],
  markdown: { linkify: false, anchor: { slugify }, attrs: { disable: true }, config: plainMarkdown },
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    sidebar,
    nav: [
      { text: "Quick start", link: "/docs/quick-start" },
      { text: "Playground", link: "/playground/index.html", target: "_self" },
    ],
    search: { provider: "local", options: { detailedView: true } },
    outline: [2, 3],
  },
};
