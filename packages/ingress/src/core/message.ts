// Headers on their way through: what concerns one connection stays there, and the pod is told who asked. Pure.
// Source: RFC 9110 section 7.6.1.
import type { Headers } from "./actions.js";

/** Limits on the headers of one request or response. An HTTP/1.1 request with more bytes gets 431. */
export const headerBytesMax = 65_536;
export const headerCountMax = 2_000;

/** Whether an Upgrade header asks for a tunnel. An offer of h2c does not: a proxy may ignore it (RFC 9110 section 7.8). */
export const isTunnelRequest = ({ upgrade = "" }: { readonly upgrade?: string | undefined }): boolean =>
  upgrade !== "" && !/(^|,)\s*h2c\s*(,|$)/i.test(upgrade);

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
