// Pages on their way through the proxy: links to the page's own server get the proxy's prefix.
import type { IncomingMessage } from "node:http";
import { pipeline, type Readable, type Transform } from "node:stream";
import { createDeflateRaw, createGunzip, createGzip, createInflateRaw } from "node:zlib";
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

const codings: Readonly<Record<string, () => readonly [Transform, Transform]>> = {
  gzip: () => [createGunzip(), createGzip()],
  deflate: () => [createInflateRaw(), createDeflateRaw()],
};

/** Whether the body is a page whose links can be read: HTML in no coding or a known one. */
export function isReadablePage({ headers }: IncomingMessage): boolean {
  const coding = headers["content-encoding"] ?? "";
  return /^text\/html\s*(;|$)/i.test(headers["content-type"] ?? "") && (coding === "" || coding in codings);
}

/** The page with each link as `rewrite` gives it; everything else stays as it is written. */
export function withRewrittenLinks(page: IncomingMessage, rewrite: (link: string) => string): Readable {
  const rewriter = new RewritingStream();
  rewriter.on("startTag", (tag, raw) => {
    let isChanged = false;
    for (const attribute of tag.attrs) {
      if (linkAttributes[tag.tagName]?.includes(attribute.name) !== true) continue;
      const link = rewrite(attribute.value);
      isChanged ||= link !== attribute.value;
      attribute.value = link;
    }
    if (isChanged) rewriter.emitStartTag(tag);
    else rewriter.emitRaw(raw);
  });
  const ignoreError = (): void => {
    // The last stream is destroyed with the error, and its reader sees it.
  };
  const coding = codings[page.headers["content-encoding"] ?? ""]?.();
  if (coding === undefined) return pipeline(page.setEncoding("utf8"), rewriter, ignoreError);
  const [decoder, encoder] = coding;
  return pipeline(page, decoder.setEncoding("utf8"), rewriter, encoder, ignoreError);
}
