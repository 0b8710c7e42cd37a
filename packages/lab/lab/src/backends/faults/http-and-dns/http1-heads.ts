// The heads of HTTP/1 messages, read only as far as a proxy must: what is valid is for the client and the server to decide. Pure.
// Source: RFC 9112.
import type { Header } from "@lenj/faults";
import type { Message } from "@lenj/faults/effects/http";

export type Kind = "request" | "response";

export interface Head {
  readonly raw: Buffer;
  readonly message: Message;
  /** Formats the start line of an edited message. */
  readonly lineOf: (edited: Message) => string;
}

/** Bytes of a body. Infinity: up to the end of the connection. */
export type BodyLength = number | "chunked";

const headBytesMax = 2 ** 20;
const lines = { request: /^([A-Z-]+) ([^ ]+) (HTTP\/1\.[01])$/, response: /^(HTTP\/1\.[01]) (\d{3})( .*)?$/ };
const lineStarts = { request: /^[A-Z-]+( [^ ]*( [HTP/.01\r]*)?)?$/, response: /^(H|HT|HTT|HTTP|HTTP\/.*\r?)$/ };

/** Of the message at the start of `bytes`. "other": they belong to another protocol. */
export function parseHead(bytes: Buffer, kind: Kind): Head | "incomplete" | "other" {
  const text = bytes.toString("latin1", 0, headBytesMax);
  const [line = "", next] = text.split(/\r?\n/, 2);
  const parts = lines[kind].exec(line);
  const end = /\r?\n\r?\n/.exec(text);
  if (parts === null || end === null)
    return text.length < headBytesMax && (next === undefined ? lineStarts[kind].test(line) : parts !== null) ? "incomplete" : "other";
  const fields = text
    .slice(0, end.index)
    .replace(/\r?\n[ \t]+/g, " ")
    .split(/\r?\n/)
    .slice(1);
  const headers = fields.flatMap((field): Header[] => {
    const colon = field.indexOf(":");
    return colon < 0 ? [] : [[field.slice(0, colon), field.slice(colon + 1).replace(/^[ \t]+|(?<![ \t])[ \t]+$/g, "")]];
  });
  const raw = bytes.subarray(0, end.index + end[0].length);
  const [, first = "", second = "", third] = parts;
  if (kind === "request")
    return { raw, message: { method: first, url: second, code: 0, headers }, lineOf: ({ method, url }) => `${method} ${url} ${third}` };
  const message = { method: "", url: "", code: Number(second), headers };
  return { raw, message, lineOf: ({ code }) => (code === message.code ? line : `${first} ${code} `) };
}

/** The original bytes, unless `edited` differs. */
export function formatHead({ raw, message, lineOf }: Head, edited: Message): Buffer {
  const textOf = (one: Message): string => [lineOf(one), ...one.headers.map((header) => header.join(": ")), "", ""].join("\r\n");
  return textOf(edited) === textOf(message) ? raw : Buffer.from(textOf(edited), "latin1");
}

/** The lower-case items of all headers with this lower-case name. */
export const valuesOf = ({ headers }: Message, name: string): string[] =>
  headers.flatMap(([other, value]) => (other.toLowerCase() === name ? value.toLowerCase().split(",") : [])).map((item) => item.trim());

export const mayHaveBody = (requestMethod: string, code: number): boolean =>
  requestMethod !== "HEAD" && code >= 200 && code !== 204 && code !== 304;

/** A length that is ambiguous reaches to the end of the connection, so that the rest passes as it is. */
export function bodyLengthOf(message: Message, kind: Kind): BodyLength {
  const coding = valuesOf(message, "transfer-encoding").at(-1);
  if (coding !== undefined) return coding === "chunked" ? coding : Number.POSITIVE_INFINITY;
  const [length, ...others] = new Set(valuesOf(message, "content-length"));
  if (length === undefined && kind === "request") return 0;
  return others.length === 0 && /^\d+$/.test(length ?? "") ? Number(length) : Number.POSITIVE_INFINITY;
}
