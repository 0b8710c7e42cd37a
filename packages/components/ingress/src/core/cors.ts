// Cross-origin resource sharing, answered by the proxy. Pure. Source: the Fetch standard; Gateway API, HTTPCORSFilter.
import type { Headers } from "./backend.js";
import { isHostMatch } from "./matching.js";

export interface Cors {
  /** "*", or scheme, host and optional port. The host may start with a wildcard. */
  readonly origins: readonly string[];
  readonly methods: readonly string[];
  readonly headers: readonly string[];
  readonly exposedHeaders: readonly string[];
  readonly allowsCredentials: boolean;
  readonly maxAgeSeconds: number;
  /**
   * "gateway": a wildcard covers any number of labels, and "*" is answered with what the client asked for, so it works with credentials.
   * "nginx": a wildcard covers one label, and "*" is sent as it is.
   */
  readonly dialect: "gateway" | "nginx";
}

type RequestHeaders = Readonly<Record<string, string | readonly string[] | undefined>>;

export const isPreflight = (method: string, headers: RequestHeaders): boolean =>
  method === "OPTIONS" && headers["origin"] !== undefined && headers["access-control-request-method"] !== undefined;

/** Empty if the origin is not allowed. */
export function corsHeaders(cors: Cors, request: RequestHeaders): Headers {
  const origin = String(request["origin"] ?? "");
  const isLiteral = cors.dialect === "nginx" && cors.origins.includes("*");
  if (!isLiteral && (origin === "" || !cors.origins.some((allowed) => isOriginMatch(origin, allowed, cors)))) return {};
  const listed = (values: readonly string[], asked: string): string =>
    cors.dialect === "gateway" && values.includes("*") ? String(request[asked] ?? "") : values.join(", ");
  const headers = {
    "access-control-allow-origin": isLiteral ? "*" : origin,
    "access-control-allow-credentials": cors.allowsCredentials ? "true" : "",
    "access-control-allow-methods": listed(cors.methods, "access-control-request-method"),
    "access-control-allow-headers": listed(cors.headers, "access-control-request-headers"),
    "access-control-expose-headers": cors.exposedHeaders.join(", "),
    "access-control-max-age": String(cors.maxAgeSeconds),
  };
  return Object.fromEntries(Object.entries(headers).filter(([, value]) => value !== ""));
}

function isOriginMatch(origin: string, allowed: string, { dialect }: Cors): boolean {
  if (allowed === "*") return true;
  const [given, wanted] = [partsOf(origin), partsOf(allowed)];
  if (given === undefined || given.scheme !== wanted?.scheme || given.port !== wanted.port) return false;
  return wanted.host === "*" || isHostMatch(given.host, wanted.host, dialect === "gateway");
}

function partsOf(origin: string): { scheme: string; host: string; port: string } | undefined {
  const [, scheme, host, port] = /^([a-z][a-z0-9+.-]*):\/\/([^:/]+|\[[^\]]+\])(?::(\d+))?$/.exec(origin.toLowerCase()) ?? [];
  return scheme === undefined || host === undefined ? undefined : { scheme, host, port: port ?? (scheme === "https" ? "443" : "80") };
}
