// Pages on their way through the proxy: links to the page's own server get the proxy's prefix.
import type { IncomingMessage } from "node:http";
import { pipeline, type Readable, type Transform } from "node:stream";
import { createDeflateRaw, createGunzip, createGzip, createInflateRaw } from "node:zlib";
import { ownValue } from "@lenj/apimachinery";
import { RewritingStream } from "parse5-html-rewriting-stream";

/** Attributes that hold a link, by element. Source: the HTML specification's index of attributes. */
const linkAttributes: Readonly<Record<string, readonly string[]>> = {
  a: ["href"],
  applet: ["codebase"],
  area: ["href"],
  audio: ["src"],
  base: ["href"],
  blockquote: ["cite"],
  body: ["background"],
  button: ["formaction"],
  command: ["icon"],
  del: ["cite"],
  embed: ["src"],
  form: ["action"],
  frame: ["longdesc", "src"],
  head: ["profile"],
  html: ["manifest"],
  iframe: ["longdesc", "src"],
  img: ["longdesc", "src", "usemap"],
  input: ["src", "usemap", "formaction"],
  ins: ["cite"],
  link: ["href"],
  object: ["classid", "codebase", "data", "usemap"],
  q: ["cite"],
  script: ["src"],
  source: ["src"],
  video: ["poster", "src"],
};

const entities: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;" };

const codings: Readonly<Record<string, () => readonly [Transform, Transform]>> = {
  gzip: () => [createGunzip(), createGzip()],
  deflate: () => [createInflateRaw(), createDeflateRaw()],
};

/** Whether the body is a page whose links can be read: HTML in no coding or a known one. */
export function isReadablePage({ headers }: IncomingMessage): boolean {
  const coding = headers["content-encoding"] ?? "";
  return /^text\/html\s*(;|$)/i.test(headers["content-type"] ?? "") && (coding === "" || coding in codings);
}

/** The page with each link as `rewrite` gives it; start tags are written anew, as upstream does. */
export function withRewrittenLinks(page: IncomingMessage, rewrite: (link: string) => string): Readable {
  const rewriter = new RewritingStream();
  rewriter.on("startTag", ({ tagName, attrs, selfClosing }) => {
    const attributes = attrs.map(({ prefix, name: local, value }) => {
      const name = (prefix ? `${prefix}:${local}` : local).toLowerCase();
      const text = ownValue(linkAttributes, tagName)?.includes(name) === true ? rewrite(value) : value;
      return ` ${name}="${text.replace(/[&<>"'\r]/g, (character) => entities[character] ?? `&#${character.charCodeAt(0)};`)}"`;
    });
    rewriter.emitRaw(`<${tagName.toLowerCase()}${attributes.join("")}${selfClosing ? "/" : ""}>`);
  });
  const ignoreError = (): void => {
    // The last stream is destroyed with the error, and its reader sees it.
  };
  const coding = codings[page.headers["content-encoding"] ?? ""]?.();
  if (coding === undefined) return pipeline(page.setEncoding("utf8"), rewriter, ignoreError);
  const [decoder, encoder] = coding;
  return pipeline(page, decoder.setEncoding("utf8"), rewriter, encoder, ignoreError);
}
