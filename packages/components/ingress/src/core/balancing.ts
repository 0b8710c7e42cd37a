// Canary releases and session affinity. Pure. Source: ingress-nginx, annotations canary-* and session-cookie-*.
import { compilePattern } from "@lenj/apimachinery";
import type { Backend } from "./backend.js";
import type { Address } from "./endpoints.js";
import type { RequestHead } from "./matching.js";

export interface CanaryRule {
  readonly header?: string | undefined;
  readonly headerValue?: string | undefined;
  readonly headerPattern?: string | undefined;
  readonly cookie?: string | undefined;
  /** Of the requests that neither header nor cookie decides, from 0 to 1. */
  readonly share: number;
}

export interface Canary extends CanaryRule {
  readonly backend: Backend;
}

export interface Affinity {
  readonly cookie: string;
  /** Of Set-Cookie: "Path=/; HttpOnly". */
  readonly attributes: string;
}

export function cookieOf(headers: RequestHead["headers"], name: string): string | undefined {
  const pairs = String(headers["cookie"] ?? "").split(";");
  return pairs
    .map((pair) => pair.trim())
    .find((pair) => pair.startsWith(`${name}=`))
    ?.slice(name.length + 1);
}

/** What the header, or else the cookie, says. Undefined: the weight decides. */
export function isCanaryRequested(
  { header, headerValue, headerPattern, cookie }: CanaryRule,
  headers: RequestHead["headers"],
): boolean | undefined {
  const choiceOf = (value: string | undefined): boolean | undefined => (value === "always" ? true : value === "never" ? false : undefined);
  const given = header === undefined ? undefined : headers[header.toLowerCase()]?.toString();
  if (given !== undefined) {
    if (headerValue !== undefined) {
      if (given === headerValue) return true;
    } else if (headerPattern !== undefined) {
      if (compilePattern(headerPattern).matcher(given).find()) return true;
    } else if (choiceOf(given) !== undefined) return choiceOf(given);
  }
  return cookie === undefined ? undefined : choiceOf(cookieOf(headers, cookie));
}

/** The cookie value that stands for an endpoint, the same after a restart of the proxy. FNV-1a. */
export function endpointToken({ host, port }: Address): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(`${host} ${port}`)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(16);
}
