// From a request to what the proxy does with it: a response of its own, or a request to a backend. Pure.
//
// D1. A restricted route also covers every spelling of its host and path that a backend may read as the same.
import { compilePattern } from "@lenj/apimachinery";
import { type BasicAuth, isAddressAllowed, normalizePath } from "./access.js";
import { type Action, changePath, chooseBackend, redirectTarget } from "./actions.js";
import type { Backend, HeaderFilter, Headers, ServicePortRef } from "./backend.js";
import { cookieOf, isCanaryRequested } from "./balancing.js";
import { corsHeaders, isPreflight } from "./cors.js";
import type { RequestHead } from "./matching.js";
import { hostnameOf } from "./message.js";
import type { Route } from "./route-table.js";
import { findByHostname, type Site } from "./site.js";

export interface Incoming {
  readonly port: number;
  readonly scheme: "http" | "https";
  /** From the TLS handshake; "": none. */
  readonly serverName: string;
  readonly clientAddress: string;
  /** As the client wrote it, with its port. */
  readonly host: string;
  readonly method: string;
  /** Path and query, or a whole URL. */
  readonly target: string;
  readonly headers: RequestHead["headers"];
}

export interface Surroundings {
  readonly site: Site;
  /** From 0 to 1. */
  readonly random: () => number;
  /** Ports elsewhere that lead to ports 80 and 443. A redirect from the first to HTTPS names the second. */
  readonly forwardedPorts?: readonly [number, number] | undefined;
  /** Whether an affinity cookie stands for a current endpoint of this Service. */
  readonly hasEndpoint: (target: ServicePortRef, token: string) => boolean;
}

export interface OwnResponse {
  readonly statusCode: number;
  readonly message: string;
  readonly headers?: Headers;
}

export interface Forwarding {
  readonly action: Action;
  readonly backend: Backend & { readonly target: ServicePortRef };
  /** With the query. */
  readonly path: string;
  /** The value of the affinity cookie. */
  readonly token: string | undefined;
}

export interface Decision {
  readonly outcome: OwnResponse | Forwarding;
  /** The outcome applies only if the request has valid credentials. */
  readonly basicAuth?: BasicAuth | undefined;
  /** For whichever response is sent. */
  readonly responseChanges: readonly HeaderFilter[];
}

/** ACME's HTTP-01 challenge has to work before there is a certificate. */
const acmePrefix = "/.well-known/acme-challenge/";

const respond = (statusCode: number, message: string, headers: Headers = {}): Decision => ({
  outcome: { statusCode, message, headers },
  responseChanges: [],
});

export function decide(incoming: Incoming, surroundings: Surroundings): Decision {
  const { port, scheme, serverName, method, headers } = incoming;
  const { listeners = [], routes } = surroundings.site;
  // Clients of a forward proxy send the whole URL.
  const [given, query] = incoming.target.replace(/^https?:\/\/[^/?]*/i, "").split(/\?(.*)/s, 2);
  const [path, search, hostname] = [given || "/", query === undefined ? "" : `?${query}`, hostnameOf(incoming.host)];
  const listener = findByHostname(listeners, port, hostname);
  if (listener !== undefined && serverName !== "" && listener !== findByHostname(listeners, port, serverName))
    return respond(421, "the Host header belongs to another listener than the TLS server name");

  const head: RequestHead = { port, hostname, method, path, query: new URLSearchParams(search), headers, listener: listener?.hostname };
  // D1.
  const normal = { ...head, hostname: hostname.replace(/\.$/, ""), path: normalizePath(path) };
  const restricted = normal.path === path && normal.hostname === hostname ? undefined : routes.find(normal);
  const route = restricted?.action.access === undefined ? routes.find(head) : restricted;
  if (route === undefined) return respond(404, "no Ingress or route matches this host and path");

  const { access = {}, cors, requiresHTTPS = false } = route.action;
  if (access.closedBecause !== undefined) return respond(503, `this route is closed: ${access.closedBecause}`);
  if (requiresHTTPS && scheme === "http" && !normal.path.startsWith(acmePrefix)) {
    const [from, to] = surroundings.forwardedPorts ?? [];
    const location = `https://${hostname}${from !== undefined && incoming.host.endsWith(`:${from}`) ? `:${to}` : ""}${path}${search}`;
    return respond(308, location, { location });
  }
  if (!isAddressAllowed(access, incoming.clientAddress)) return respond(403, `the address ${incoming.clientAddress} is not allowed`);
  const allowed = Object.entries(cors === undefined ? {} : corsHeaders(cors, headers)).map(([name, value]) => ({
    name,
    value: String(value),
  }));
  const corsChanges = cors === undefined ? [] : [{ set: allowed, add: [{ name: "vary", value: "Origin" }] }];
  // Browsers send no credentials with a preflight request.
  if (cors !== undefined && isPreflight(method, headers)) return { ...respond(204, ""), responseChanges: corsChanges };

  const outcome = outcomeOf(route, incoming, { path, search }, surroundings);
  const ofBackend = "backend" in outcome ? (outcome.backend.changes?.response ?? []) : [];
  return { outcome, basicAuth: access.basicAuth, responseChanges: [...corsChanges, ...route.action.response, ...ofBackend] };
}

interface Target {
  readonly path: string;
  readonly search: string;
}

function outcomeOf(route: Route, { scheme, host, headers }: Incoming, target: Target, surroundings: Surroundings): Decision["outcome"] {
  const { action } = route;
  if (action.redirect !== undefined) {
    const location = redirectTarget(action.redirect, { scheme, host, ...target, matched: route.path });
    return { statusCode: action.redirect.statusCode ?? 302, message: location, headers: { location } };
  }
  if (Number(headers["content-length"] ?? 0) > (action.bodyBytesMax ?? Number.POSITIVE_INFINITY)) return tooLarge(action);
  const token = action.affinity === undefined ? undefined : cookieOf(headers, action.affinity.cookie);
  const backend = backendOf(action, headers, token, surroundings);
  if (backend?.target === undefined) return { statusCode: 500, message: "the rule for this host and path has no valid backend" };
  const path = rewritten(route, target);
  // The backend would resolve them, and so leave the part of its paths that the rewrite exposes.
  if (action.rewriteTarget !== undefined && /^[^?]*(\/|%2f)(\.|%2e){2}(\/|%2f|\?|$)/i.test(path))
    return { statusCode: 400, message: 'a rewritten path must not contain ".." segments' };
  return { action, backend: { ...backend, target: backend.target }, path, token };
}

export const tooLarge = ({ bodyBytesMax }: Action): OwnResponse => ({
  statusCode: 413,
  message: `the request body is larger than proxy-body-size (${bodyBytesMax} bytes)`,
});

function backendOf(
  { backends, canary }: Action,
  headers: Incoming["headers"],
  token: string | undefined,
  { random, hasEndpoint }: Surroundings,
): Backend | undefined {
  const main = chooseBackend(backends, random());
  if (canary === undefined) return main;
  // A session stays on the side where it started.
  const pinned = [canary.backend, main].find((one) => token !== undefined && one?.target !== undefined && hasEndpoint(one.target, token));
  return pinned ?? ((isCanaryRequested(canary, headers) ?? random() < canary.share) ? canary.backend : main);
}

function rewritten({ path: matched, action: { rewrite, rewriteTarget } }: Route, { path, search }: Target): string {
  if (rewriteTarget === undefined || matched.type !== "Pattern") return `${changePath(path, matched, rewrite?.path)}${search}`;
  const matcher = compilePattern(matched.pattern).matcher(path);
  if (!matcher.lookingAt()) return `${path}${search}`;
  const target = rewriteTarget.replace(/\$(\d)/g, (_, n: string) =>
    Number(n) > matcher.groupCount() ? "" : (matcher.group(Number(n)) ?? ""),
  );
  const absolute = target.startsWith("/") ? target : `/${target}`;
  // As in nginx: the request's query follows the target's, unless the target ends with "?".
  if (absolute.endsWith("?")) return absolute.slice(0, -1);
  return absolute.includes("?") ? `${absolute}${search.replace("?", "&")}` : `${absolute}${search}`;
}
