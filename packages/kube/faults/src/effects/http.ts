// Which messages an HTTP fault selects, and how it changes them: first replacements, then additions. Pure.
import { applyMergePatch, type JSONValue } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { actsOnResponse, type Header, type HTTPFaultParameters, parseHeaders } from "../traffic.js";
import { matchesWildcard } from "./wildcard.js";

/** A request, or a response with the method and URL of its request. */
export interface Message {
  readonly method: string;
  readonly url: string;
  readonly code: number;
  readonly headers: readonly Header[];
  /** Absent if the body is streamed unchanged. */
  readonly body?: Uint8Array;
}

const isSameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

export const withoutHeaders = (headers: readonly Header[], names: readonly string[]): Header[] =>
  headers.filter(([name]) => !names.some((other) => isSameName(name, other)));

const hasHeaders = ({ headers }: Message, lines: string | undefined): boolean =>
  parseHeaders(lines).every(([name, value]) => headers.some((header) => isSameName(header[0], name) && header[1] === value));

/** A request to a proxy begins its target with this. */
const origin = /^https?:\/\/[^/?]*/i;

function splitURL(url: string): [path: string, query: string] {
  const at = url.indexOf("?");
  return at < 0 ? [url, ""] : [url.slice(0, at), url.slice(at)];
}

export const isGRPC = ({ headers }: Message): boolean =>
  headers.some(([name, value]) => isSameName(name, "Content-Type") && /^application\/grpc(\+|;|$)/.test(value));

/** As it was sent, or with its escapes decoded. */
const matchesPath = (pattern: string, path: string): boolean =>
  matchesWildcard(pattern, path) || matchesWildcard(pattern, attempt(() => decodeURI(path)) ?? path);

export const matchesRequest = ({ path = "*", method, requestHeaders, grpcStatus }: HTTPFaultParameters, request: Message): boolean =>
  (grpcStatus === undefined || isGRPC(request)) &&
  matchesPath(path, splitURL(request.url.replace(origin, ""))[0]) &&
  isSameName(method ?? request.method, request.method) &&
  hasHeaders(request, requestHeaders);

export const matchesResponse = (fault: HTTPFaultParameters, response: Message): boolean =>
  actsOnResponse(fault) && (fault.code ?? response.code) === response.code && hasHeaders(response, fault.responseHeaders);

/** A fault with `patchBody` needs the message's body. */
export function editMessage(message: Message, fault: HTTPFaultParameters): Message {
  const replaced = parseHeaders(fault.setHeaders);
  const outdated = [...replaced.map(([name]) => name), ...(fault.setBody === undefined ? [] : ["Content-Encoding"])];
  const body = fault.setBody === undefined ? message.body : encodeUTF8(fault.setBody);
  return {
    method: fault.setMethod ?? message.method,
    url: editURL(message.url, fault),
    code: fault.setCode ?? message.code,
    headers: [...withoutHeaders(message.headers, outdated), ...replaced, ...parseHeaders(fault.addHeaders)],
    ...(body !== undefined && { body: fault.patchBody === undefined ? body : patchJSON(body, fault.patchBody) }),
  };
}

function editURL(url: string, { setPath, setQuery, addQuery }: HTTPFaultParameters): string {
  const [path, text] = splitURL(url);
  if (setQuery === undefined && addQuery === undefined) return (setPath ?? path) + text;
  // The other parameters keep their spelling, which need not be UTF-8.
  const replaced = new URLSearchParams(setQuery);
  const kept = text
    .slice(1)
    .split("&")
    .filter((pair) => ![...new URLSearchParams(pair).keys()].some((name) => replaced.has(name)));
  return `${setPath ?? path}?${[`${replaced}`, ...kept, `${new URLSearchParams(addQuery)}`].filter(Boolean).join("&")}`;
}

/** Numbers pass as marked strings, because JavaScript would round long ones. */
const parseExactly = (json: string): JSONValue =>
  JSON.parse(json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) => (token.startsWith('"') ? token : `"\\u0000#${token}"`)));

/** A body that is not JSON stays as it is. */
function patchJSON(body: Uint8Array, patch: string): Uint8Array {
  try {
    JSON.parse(decodeUTF8(body)); // `parseExactly` accepts numbers that JSON does not.
    const patched = JSON.stringify(applyMergePatch(parseExactly(decodeUTF8(body)), parseExactly(patch), "rfc"));
    return encodeUTF8(patched.replace(/"\\u0000#([\d.eE+-]+)"/g, "$1"));
  } catch {
    return body;
  }
}
