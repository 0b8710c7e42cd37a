// Which rule a request falls under. Pure.
//
// RT1. Of several rules that match, the most specific one counts: by host name, path, method, headers, query; then the oldest.
// Source: Gateway API, HTTPRouteRule and HTTPRouteSpec.hostnames; Ingress, path priority.

import { compilePattern } from "@lenj/apimachinery";
import { compareStrings } from "@lenj/base";
import type { Action } from "./actions.js";
import { isHostMatch, isPathPrefix, type PathMatch, type RequestHead } from "./matching.js";

export interface ValueMatch {
  readonly name: string;
  readonly value: string;
  /** The value is a regular expression for all of what is there. */
  readonly isPattern: boolean;
}

export interface Route {
  /** Where requests for it come in. */
  readonly port: number;
  /** "" is any, "*.example.com" names below it. */
  readonly hostname: string;
  /** Ingresses mean one name more by a wildcard, Gateways any number. */
  readonly isWildcardDeep: boolean;
  /** The host name of the Gateway listener that it is attached to. */
  readonly listener?: string;
  readonly path: PathMatch;
  readonly method?: string;
  readonly headers: readonly ValueMatch[];
  readonly query: readonly ValueMatch[];
  /** For requests that nothing else matches. */
  readonly isLast?: boolean;
  /** Decides between equals: the smaller one. */
  readonly age: string;
  readonly action: Action;
}

export class RouteTable {
  readonly #routes: readonly Route[];

  constructor(routes: readonly Route[]) {
    this.#routes = [...routes].sort(compareRoutes);
  }

  find(request: RequestHead): Route | undefined {
    return this.#routes.find((route) => matches(route, request));
  }
}

function matches(route: Route, { port, hostname, listener, method, path, query, headers }: RequestHead): boolean {
  return (
    route.port === port &&
    (listener === undefined || listener === route.listener) &&
    isHostMatch(hostname, route.hostname, route.isWildcardDeep) &&
    isPathMatch(route.path, path) &&
    (route.method === undefined || route.method === method) &&
    route.headers.every((wanted) => isValueMatch(wanted, headers[wanted.name.toLowerCase()]?.toString())) &&
    route.query.every((wanted) => isValueMatch(wanted, query.get(wanted.name) ?? undefined))
  );
}

function isPathMatch(match: PathMatch, path: string): boolean {
  if (match.type === "Pattern") return compilePattern(match.pattern).matcher(path).lookingAt();
  if (match.type === "Exact") return path === match.value;
  return match.type === "Prefix" ? isPathPrefix(match.value, path) : compilePattern(match.value).matches(path);
}

const isValueMatch = ({ isPattern, value }: ValueMatch, given: string | undefined): boolean =>
  given !== undefined && (isPattern ? compilePattern(value).matches(given) : given === value);

const pathRank = { Exact: 0, Prefix: 1, Pattern: 1, RegularExpression: 2 } as const;

/** The more specific one first. */
function compareRoutes(a: Route, b: Route): number {
  const rank = ({ isLast, hostname, path, method, headers, query }: Route): number[] => [
    isLast === true ? 1 : 0,
    hostname === "" ? 2 : hostname.startsWith("*") ? 1 : 0,
    -hostname.length,
    pathRank[path.type],
    -(path.type === "Pattern" ? path.length : path.value.length),
    method === undefined ? 1 : 0,
    -headers.length,
    -query.length,
  ];
  const [left, right] = [rank(a), rank(b)];
  const different = left.findIndex((value, position) => value !== right[position]);
  if (different >= 0) return (left[different] as number) - (right[different] as number);
  return compareStrings(a.age, b.age);
}
