// Headers on their way through: what concerns one connection stays there, and the pod is told who asked. Pure.
// Source: RFC 9110 section 7.6.1.
import type { Headers } from "./backend.js";

/** Limits on the headers of one request or response. An HTTP/1.1 request with more bytes gets 431. */
export const headerBytesMax = 65_536;
export const headerCountMax = 2_000;

/**
 * Whether a request asks for a tunnel. A proxy may ignore an Upgrade header (RFC 9110 section 7.8), and this one does for an offer of h2c
 * and for a request with a body.
 */
export function isTunnelRequest(headers: Readonly<Record<string, string | string[] | undefined>>): boolean {
  const upgrade = String(headers["upgrade"] ?? "");
  const hasBody = headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
  return upgrade !== "" && !hasBody && !upgrade.split(",").some((protocol) => protocol.trim().toLowerCase() === "h2c");
}

const ofOneConnection: ReadonlySet<string> = new Set([
  "connection",
  "expect",
  "http2-settings",
  "keep-alive",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);

/** `raw`: names and values in turn. Names come out in lower case. */
export function passOn(raw: readonly string[]): Headers {
  const pairs = raw.flatMap((name, position) => (position % 2 === 0 ? [[name.toLowerCase(), raw[position + 1] ?? ""] as const] : []));
  const named = new Set(pairs.filter(([name]) => name === "connection").flatMap(([, value]) => value.toLowerCase().split(/\s*,\s*/)));
  const headers: Headers = Object.create(null) as Headers;
  for (const [name, value] of pairs) {
    if (name.startsWith(":") || ofOneConnection.has(name) || named.has(name)) continue;
    const before = headers[name];
    // HTTP/2 may send cookies apart, HTTP/1.1 may not.
    if (before === undefined) headers[name] = value;
    else headers[name] = name === "cookie" ? `${String(before)}; ${value}` : [before, value].flat();
  }
  return headers;
}

/** Node.js's HTTP/2 refuses to send these more than once. */
const singleValued =
  /^(access-control-|content-|if-|(age|(proxy-)?authorization|date|dnt|etag|expires|from|last-modified|location|max-forwards|range|referer|retry-after|tk|upgrade-insecure-requests|user-agent|x-content-type-options)$)/;

export const forHTTP2 = (headers: Headers): Headers =>
  Object.fromEntries(
    Object.entries(headers)
      .filter(([name]) => !ofOneConnection.has(name))
      .map(([name, value]) => [name, Array.isArray(value) && singleValued.test(name) ? [...new Set(value)].join(", ") : value]),
  );

export const isGRPC = (contentType: string | undefined): boolean => /^application\/grpc($|[+;])/.test(contentType ?? "");

/** For the proxy's own responses. A rule without a valid backend (500) is UNAVAILABLE, as GRPCRoute requires. */
const grpcCodes: Readonly<Record<number, number>> = { 401: 16, 403: 7, 404: 12, 413: 8, 500: 14, 502: 14, 503: 14, 504: 4 };

/** The headers that report an HTTP error to a gRPC client; undefined: gRPC has no equivalent. */
export function grpcStatusOf(statusCode: number, message: string): Headers | undefined {
  const code = grpcCodes[statusCode];
  if (code === undefined) return undefined;
  const escaped = [...Buffer.from(message)].map((byte) =>
    byte < 0x20 || byte > 0x7e || byte === 0x25 ? `%${byte.toString(16).padStart(2, "0")}` : String.fromCharCode(byte),
  );
  return { "content-type": "application/grpc", "grpc-status": String(code), "grpc-message": escaped.join("") };
}

export interface Asker {
  readonly address: string;
  readonly host: string;
  readonly scheme: string;
  readonly port: number;
}

/** What the client itself says of where it comes from does not count. */
export function introduce(headers: Headers, { address, host, scheme, port }: Asker): Headers {
  return {
    ...headers,
    host,
    "x-forwarded-for": address,
    "x-forwarded-host": host,
    "x-forwarded-port": String(port),
    "x-forwarded-proto": scheme,
    "x-real-ip": address,
  };
}

/** "Shop.example.com:8080" → "shop.example.com". */
export const hostnameOf = (host: string): string => host.replace(/:\d+$/, "").toLowerCase();
