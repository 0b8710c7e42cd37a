import { Readable } from "node:stream";
import { readStart } from "@lenj/base";
import { readResponse } from "./http1-response.js";

async function read(parts: readonly string[]): Promise<string> {
  const { code, body } = await readResponse(Readable.from(parts.map((part) => Buffer.from(part))));
  return `${code} ${await readStart(body, 100)}`;
}

const ok = "HTTP/1.1 200 OK\r\n";

it.each([
  ["HTTP/1.0 200\n\nall of it", "200 all of it"],
  [`HTTP/1.1 103 Early Hints\r\n\r\n${ok}\r\n`, "200 "],
  ["HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\nframes", "101 "],
  ["HTTP/1.1 204 No Content\r\nContent-Length: 5\r\n\r\n", "204 "],
  [`${ok}Content-Length: 2\r\ncontent-length: 2\r\n\r\nabc`, "200 ab"],
  [`${ok}Served By: one\r\n two\r\n\r\n`, "200 "],
  [`${ok}Transfer-Encoding: chunked\r\nContent-Length: 1\r\n\r\n2;x\r\nab\r\nA\r\n0123456789\r\n0\r\n\r\n`, "200 ab0123456789"],
  ["HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nplain", "200 plain"],
])("accepts %j, whole or byte by byte", async (text, expected) => {
  expect(await read([text])).toBe(expected);
  expect(await read([...text])).toBe(expected);
});

it.each([
  [ok, "transport connection broken: unexpected EOF"],
  ["ICY 200 OK\r\n\r\n", 'malformed HTTP version "ICY"'],
  [`${ok}hello\r\n\r\n`, 'malformed MIME header: missing colon: "hello"'],
  [`${ok}Transfer-Encoding: gzip\r\n\r\n`, 'unsupported transfer encoding: "gzip"'],
  [`${ok}Content-Length: 1\r\nContent-Length: 2\r\n\r\n`, 'multiple Content-Length headers; got ["1" "2"]'],
  [`${ok}Content-Length: x\r\n\r\n`, 'bad Content-Length "x"'],
  [`${ok}Transfer-Encoding: chunked\r\n\r\nplain\r\n`, "invalid byte in chunk length"],
  [`${ok}Content-Length: 2\r\n\r\na`, "unexpected EOF"],
])("refuses %j", (text, message) => expect(read([text])).rejects.toThrow(message));
