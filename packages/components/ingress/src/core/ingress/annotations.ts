// The annotations of an Ingress, with the meaning that ingress-nginx documents for them. Pure.
import { patternError } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import type { Action, Redirect, Timeouts } from "../actions.js";
import type { BackendProtocol } from "../backend.js";
import type { Affinity, CanaryRule } from "../balancing.js";
import { nginxPrefix } from "../controller-annotations.js";
import type { Cors } from "../cors.js";
import type { Problem } from "../objects.js";
import { httpPort, httpsPort } from "../site.js";
import { readAccess, type SecretReader } from "./access-annotations.js";
import { AnnotationReader } from "./annotation-reader.js";
import type { Flavor } from "./classes.js";

export interface IngressSettings {
  /** Of each route. */
  readonly action: Omit<Action, "backends">;
  readonly ports: readonly number[];
  readonly usesRegex: boolean;
  /** "with-tls": for hosts that some Ingress lists under `tls`. */
  readonly httpsRedirect: "always" | "with-tls" | "never";
  readonly protocol: BackendProtocol | undefined;
  readonly appRoot: string | undefined;
  /** Set if this Ingress takes a part of the requests of another. */
  readonly canary: CanaryRule | undefined;
  /** `path`: undefined for that of the route. */
  readonly affinity: (Affinity & { readonly path: string | undefined }) | undefined;
  /** Whether the Service, and not the proxy, is to choose the endpoint. */
  readonly usesClusterIP: boolean;
  /** What closes its routes also closes those of other Ingresses for the same hosts. */
  readonly closesHosts: boolean;
  readonly problems: readonly Problem[];
}

/** Of ingress-nginx. The other classes have no limits. */
const nginxDefaults = { bodyBytesMax: 1 << 20, headBytesMax: 4096, timeoutMs: 60_000 } as const;
/** Node.js's timers take no more than 2^31 - 1 milliseconds. */
const timeoutMsMax = 2 ** 31 - 1;
const token = /^[\w!#$%&'*+.^`|~-]+$/;
/** Visible ASCII. "$" would start an nginx variable. */
const plainPath = /^\/[!-#%-~]*$/;
const protocols: Readonly<Record<string, BackendProtocol>> = { HTTP: "http", HTTPS: "https", GRPC: "h2c", GRPCS: "h2" };

export function readSettings(
  { metadata }: networkingv1.Ingress,
  flavor: Flavor,
  secretData: SecretReader,
  classProblem: string | undefined,
): IngressSettings {
  // Traefik ignores ingress-nginx's annotations, so an allow-list that worked here would leave the route open in production.
  const applying = Object.entries(metadata?.annotations ?? {}).filter(([key]) => flavor !== "traefik" || !key.startsWith(nginxPrefix));
  const reader = new AnnotationReader(Object.fromEntries(applying));
  const isNginx = flavor === "nginx";
  const access = readAccess(reader, metadata?.namespace ?? "", secretData);
  const rewriteTarget = reader.text(
    "rewrite-target",
    "a path without spaces and without variables other than $1 to $9",
    /^([!-#%-~]|\$\d)+$/,
  );
  const hostname = reader.text("upstream-vhost", "a host name without variables", /^[\w.:[\]-]+$/);
  const prefix = reader.text("x-forwarded-prefix", "a path without variables", plainPath);
  const [isForced, isRedirected = isNginx] = [reader.flag("force-ssl-redirect"), reader.flag("ssl-redirect")];
  const bodyBytesMax = reader.read("proxy-body-size", "a size such as 8m", parseSize) ?? (isNginx ? nginxDefaults.bodyBytesMax : 0);
  const action: IngressSettings["action"] = {
    request: [
      ...(prefix === undefined ? [] : [{ set: [{ name: "x-forwarded-prefix", value: prefix }] }]),
      ...(access.basicAuth === undefined ? [] : [{ remove: ["authorization"] }]),
    ],
    response: [],
    rewriteTarget,
    rewrite: hostname === undefined ? undefined : { hostname },
    redirect: readRedirect(reader),
    cors: readCors(reader),
    timeouts: readTimeouts(reader, isNginx),
    bodyBytesMax: bodyBytesMax === 0 ? undefined : bodyBytesMax,
    headBytesMax: reader.read("proxy-buffer-size", "a size such as 16k", parseSize) ?? (isNginx ? nginxDefaults.headBytesMax : undefined),
  };
  const settings = {
    ports: readPorts(reader),
    usesRegex: reader.flag("use-regex") === true || rewriteTarget !== undefined,
    httpsRedirect: isForced === true ? "always" : isRedirected ? "with-tls" : "never",
    protocol: reader.read("backend-protocol", "HTTP, HTTPS, GRPC or GRPCS", (text) => protocols[text.toUpperCase()]),
    appRoot: reader.text("app-root", "a path without variables", plainPath),
    canary: readCanary(reader),
    affinity: readAffinity(reader),
    usesClusterIP: reader.flag("service-upstream") === true,
  } as const;
  reader.reportUnread({ "ssl-redirect": String(isNginx), "proxy-body-size": isNginx ? "1m" : "0" });
  if (classProblem !== undefined) reader.close("InvalidParameters", classProblem);
  const { closedBecause, closesHosts, problems } = reader;
  const isRestricted = closedBecause !== undefined || Object.values(access).some((part) => part !== undefined);
  return { ...settings, closesHosts, problems, action: { ...action, access: isRestricted ? { ...access, closedBecause } : undefined } };
}

function parseSize(text: string): number | undefined {
  const [, digits, unit = ""] = /^(\d+)([kmg]?)$/.exec(text.toLowerCase()) ?? [];
  return digits === undefined ? undefined : Number(digits) * 1024 ** ["", "k", "m", "g"].indexOf(unit);
}

function readPorts(reader: AnnotationReader): number[] {
  const traefik = "traefik.ingress.kubernetes.io/router.";
  const entryPoints = reader.text(`${traefik}entrypoints`, "web, websecure or both", /^web(secure)?( *, *web(secure)?)*$/)?.split(/ *, */);
  const [isTLSOnly, allowsHTTP] = [reader.flag(`${traefik}tls`), reader.flag("kubernetes.io/ingress.allow-http")];
  return [
    ...(isTLSOnly !== true && allowsHTTP !== false && entryPoints?.includes("web") !== false ? [httpPort] : []),
    ...(entryPoints?.includes("websecure") !== false ? [httpsPort] : []),
  ];
}

function readRedirect(reader: AnnotationReader): Redirect | undefined {
  const read = (name: string, standard: number): Redirect | undefined => {
    const location = reader.text(name, "a URL without variables other than $request_uri", /^https?:\/\/([!-#%-~]|\$request_uri)+$/);
    const statusCode = reader.integer(`${name}-code`, 300, 308) ?? standard;
    return location === undefined ? undefined : { location, statusCode };
  };
  const [temporal, permanent] = [read("temporal-redirect", 302), read("permanent-redirect", 301)];
  return temporal ?? permanent;
}

function readTimeouts(reader: AnnotationReader, isNginx: boolean): Timeouts {
  const [connectMs, sendMs, readMs] = ["connect", "send", "read"].map((phase) =>
    reader.read(`proxy-${phase}-timeout`, "a number of seconds without a unit", (text) =>
      /^0*[1-9]\d*$/.test(text) ? Math.min(Number(text) * 1_000, timeoutMsMax) : undefined,
    ),
  );
  const standard = isNginx ? nginxDefaults.timeoutMs : undefined;
  return { connectMs, sendMs: sendMs ?? standard, readMs: readMs ?? standard };
}

function readCors(reader: AnnotationReader): Cors | undefined {
  const list = (name: string): string[] | undefined =>
    reader.read(name, "a list separated by commas", (text) => (/^[\s!-~]+$/.test(text) ? text.split(/[\s,]+/).filter(Boolean) : undefined));
  const cors: Cors = {
    dialect: "nginx",
    // An invalid list must not allow every origin.
    origins: reader.read("cors-allow-origin", "origins separated by commas", (text) => text.split(/[\s,]+/)) ?? ["*"],
    methods: list("cors-allow-methods") ?? ["GET", "PUT", "POST", "DELETE", "PATCH", "OPTIONS"],
    headers:
      list("cors-allow-headers") ??
      "DNT Keep-Alive User-Agent X-Requested-With If-Modified-Since Cache-Control Content-Type Range Authorization".split(" "),
    exposedHeaders: list("cors-expose-headers") ?? [],
    allowsCredentials: reader.flag("cors-allow-credentials") ?? true,
    maxAgeSeconds: reader.integer("cors-max-age", 0, 2 ** 31 - 1) ?? 1_728_000,
  };
  return reader.flag("enable-cors") === true ? cors : undefined;
}

function readCanary(reader: AnnotationReader): CanaryRule | undefined {
  const total = reader.integer("canary-weight-total", 1, 2 ** 31 - 1) ?? 100;
  const rule: CanaryRule = {
    header: reader.text("canary-by-header", "a header name", token),
    headerValue: reader.read("canary-by-header-value", "text", (text) => text),
    headerPattern: reader.read("canary-by-header-pattern", "an RE2 regular expression", (text) =>
      patternError(text) === undefined ? text : undefined,
    ),
    cookie: reader.text("canary-by-cookie", "a cookie name", token),
    share: (reader.integer("canary-weight", 0, total) ?? 0) / total,
  };
  return reader.flag("canary") === true ? rule : undefined;
}

function readAffinity(reader: AnnotationReader): IngressSettings["affinity"] {
  const seconds = (name: string): number | undefined => reader.integer(`session-cookie-${name}`, 0, 2 ** 31 - 1);
  const [maxAge, expires] = [seconds("max-age"), seconds("expires")];
  const attributes = Object.entries({
    "Max-Age": maxAge ?? expires,
    Domain: reader.text("session-cookie-domain", "a domain", /^[\w.-]+$/),
    SameSite: reader.text("session-cookie-samesite", "None, Lax or Strict", /^(None|Lax|Strict)$/),
  }).flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]));
  const affinity = {
    cookie: reader.text("session-cookie-name", "a cookie name", token) ?? "INGRESSCOOKIE",
    path: reader.text("session-cookie-path", "a path", /^\/[!-:<-~]*$/),
    attributes: [...attributes, ...(reader.flag("session-cookie-secure") === true ? ["Secure"] : []), "HttpOnly"].join("; "),
  };
  // Sessions are never rebalanced, which both modes allow.
  reader.text("affinity-mode", '"balanced" or "persistent"', /^(balanced|persistent)$/);
  return reader.text("affinity", '"cookie"', /^cookie$/) === undefined ? undefined : affinity;
}
