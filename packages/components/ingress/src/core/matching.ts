// The parts of a request that routes match on, and how host names and paths are compared. Pure.

export type PathMatch =
  /** A regular expression covers the whole path, and ranks below every prefix. */
  | { readonly type: "Exact" | "Prefix" | "RegularExpression"; readonly value: string }
  /** A regular expression for the start of the path. It ranks like a prefix of `length` characters. */
  | { readonly type: "Pattern"; readonly pattern: string; readonly length: number };

export const quotePattern = (text: string): string => text.replace(/[\\^$.|?*+()[\]{}]/g, "\\$&");

export interface RequestHead {
  readonly port: number;
  /** In lower case, without a port. */
  readonly hostname: string;
  /** If set, only routes of the listener with this host name match. */
  readonly listener?: string | undefined;
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  /** By name in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

export function isHostMatch(hostname: string, pattern: string, isDeep: boolean): boolean {
  if (pattern === "" || pattern === hostname) return true;
  if (!pattern.startsWith("*.") || !hostname.endsWith(pattern.slice(1))) return false;
  const label = hostname.slice(0, 1 - pattern.length);
  return label !== "" && (isDeep || !label.includes("."));
}

/** Whole elements of the path count: "/shop" is a prefix of "/shop/cart", not of "/shopping". */
export function isPathPrefix(prefix: string, path: string): boolean {
  const base = prefix.endsWith("/") ? prefix.slice(0, -1) : prefix;
  return path === base || path.startsWith(`${base}/`);
}
