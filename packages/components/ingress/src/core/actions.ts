// What is done with a request that a rule matched: changes to it, and where it goes. Pure.
// Source: Gateway API, HTTPRouteFilter.

import type { Access } from "./access.js";
import type { Backend, HeaderChanges, HeaderFilter, Headers } from "./backend.js";
import type { Affinity, Canary } from "./balancing.js";
import type { Cors } from "./cors.js";
import { isPathPrefix, type PathMatch } from "./matching.js";

export interface PathChange {
  readonly type: "ReplaceFullPath" | "ReplacePrefixMatch";
  readonly replaceFullPath?: string;
  readonly replacePrefixMatch?: string;
}

export interface Redirect {
  /** The whole URL, instead of the parts below. "$request_uri" in it stands for the request's path and query. */
  readonly location?: string;
  readonly scheme?: string;
  readonly hostname?: string;
  readonly path?: PathChange;
  readonly port?: number;
  readonly statusCode?: number;
}

/** Undefined: no limit, except for `connectMs`, which has a default. */
export interface Timeouts {
  /** Until the end of the response. */
  readonly totalMs?: number | undefined;
  readonly connectMs?: number | undefined;
  /** Without any progress, before and after the end of the request body. */
  readonly sendMs?: number | undefined;
  readonly readMs?: number | undefined;
}

export interface Action extends HeaderChanges {
  /** Undefined: anyone may use the route. */
  readonly access?: Access | undefined;
  /** Plain HTTP is redirected. */
  readonly requiresHTTPS?: boolean;
  readonly cors?: Cors | undefined;
  readonly redirect?: Redirect | undefined;
  readonly rewrite?: Pick<Redirect, "hostname" | "path"> | undefined;
  /** Replaces the whole path. $1 to $9 stand for the groups of the route's pattern. */
  readonly rewriteTarget?: string | undefined;
  readonly bodyBytesMax?: number | undefined;
  /** Of the status line and headers of a backend's HTTP/1.1 response. */
  readonly headBytesMax?: number | undefined;
  readonly timeouts?: Timeouts;
  readonly backends: readonly Backend[];
  readonly canary?: Canary | undefined;
  readonly affinity?: Affinity | undefined;
}

/** Names in lower case. */
export function changeHeaders(headers: Headers, filters: readonly HeaderFilter[]): Headers {
  const changed: Headers = Object.assign(Object.create(null) as Headers, headers);
  for (const { set = [], add = [], remove = [] } of filters) {
    for (const { name, value } of set) changed[name.toLowerCase()] = value;
    for (const { name, value } of add) {
      const before = changed[name.toLowerCase()];
      changed[name.toLowerCase()] = before === undefined ? value : [before, value].flat();
    }
    for (const name of remove) delete changed[name.toLowerCase()];
  }
  return changed;
}

export function changePath(path: string, matched: PathMatch, change: PathChange | undefined): string {
  if (change === undefined) return path;
  if (change.type === "ReplaceFullPath") return change.replaceFullPath || "/";
  if (matched.type !== "Prefix" || !isPathPrefix(matched.value, path)) return path;
  const rest = path.slice(matched.value.replace(/\/$/, "").length);
  const replacement = (change.replacePrefixMatch ?? "").replace(/\/$/, "");
  return `${replacement}${rest}` || "/";
}

const standardPorts: Readonly<Record<string, number>> = { http: 80, https: 443 };

/** `asked`: as the client wrote it, so that its own port stays where nothing says another. */
export function redirectTarget(
  redirect: Redirect,
  asked: { readonly scheme: string; readonly host: string; readonly path: string; readonly search: string; readonly matched: PathMatch },
): string {
  if (redirect.location !== undefined) return redirect.location.replaceAll("$request_uri", () => `${asked.path}${asked.search}`);
  const { scheme = asked.scheme, hostname, port } = redirect;
  const [, ownHostname = "", ownPort] = /^(.*?)(?::(\d+))?$/.exec(asked.host) ?? [];
  const shownPort = port ?? (redirect.scheme === undefined || redirect.scheme === asked.scheme ? Number(ownPort) || undefined : undefined);
  const suffix = shownPort === undefined || shownPort === standardPorts[scheme] ? "" : `:${shownPort}`;
  return `${scheme}://${hostname ?? ownHostname}${suffix}${changePath(asked.path, asked.matched, redirect.path)}${asked.search}`;
}

/** One of them, by weight; `random` is from 0 to 1. Undefined: all have none. */
export function chooseBackend(backends: readonly Backend[], random: number): Backend | undefined {
  const total = backends.reduce((sum, { weight }) => sum + weight, 0);
  let left = random * total;
  return total === 0 ? undefined : backends.find(({ weight }) => (left -= weight) < 0);
}
