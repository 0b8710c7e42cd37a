import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { gunzipSync, gzipSync } from "node:zlib";
import { isReadablePage, withRewrittenLinks } from "./page-links.js";

const page = (body: Buffer | string, headers: Record<string, string>): IncomingMessage =>
  Object.assign(Readable.from([Buffer.from(body)], { objectMode: false }), { headers }) as unknown as IncomingMessage;

async function rewritten(message: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of withRewrittenLinks(message, (link) => (link.startsWith("/") ? `/proxy${link}` : link)))
    chunks.push(Buffer.from(chunk as string));
  return Buffer.concat(chunks);
}

const html = `<!DOCTYPE html><A HREF='x'>stays</A><a class=b href="/a?b=1">é</a><img src=/i.png><script>if (a<b) "/c"</script><p Title="/t'" hidden><br/>&amp;`;
const expected = `<!DOCTYPE html><a href="x">stays</A><a class="b" href="/proxy/a?b=1">é</a><img src="/proxy/i.png"><script>if (a<b) "/c"</script><p title="/t&#39;" hidden=""><br/>&amp;`;

it("changes links and writes start tags anew", async () => {
  expect((await rewritten(page(html, {}))).toString()).toBe(expected);
});

it("looks into compressed pages", async () => {
  expect(gunzipSync(await rewritten(page(gzipSync(html), { "content-encoding": "gzip" }))).toString()).toBe(expected);
});

it.each([
  [{ "content-type": "text/html; charset=utf-8" }, true],
  [{ "content-type": "text/html", "content-encoding": "gzip" }, true],
  [{ "content-type": "text/html", "content-encoding": "br" }, false],
  [{ "content-type": "application/json" }, false],
  [{}, false],
])("reads %j: %s", (headers, isReadable) => {
  expect(isReadablePage(page("", headers as Record<string, string>))).toBe(isReadable);
});
