// From Ingresses to routes, certificates, statuses and warnings. Pure.
import { resources } from "@lenj/client";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import type { Action } from "../actions.js";
import type { Backend } from "../backend.js";
import { unsupportedAnnotationOf } from "../controller-annotations.js";
import { protocolOf, servicePortOf } from "../endpoints.js";
import { isHostMatch, type PathMatch } from "../matching.js";
import { ageOf, oldestFirst, type Problem, type StatusWrite, type Warning } from "../objects.js";
import type { Route } from "../route-table.js";
import { type CertificateUse, httpsPort, type SecretRef } from "../site.js";
import type { SecretReader } from "./access-annotations.js";
import { type IngressSettings, readSettings } from "./annotations.js";
import { classify, classProblemOf, type Flavor } from "./classes.js";
import { literalStartOf, readPath, startingWith } from "./paths.js";

export interface IngressView {
  readonly ingresses: readonly networkingv1.Ingress[];
  readonly ingressClasses: readonly networkingv1.IngressClass[];
  readonly service: (namespace: string, name: string) => corev1.Service | undefined;
  readonly secretData: SecretReader;
  /** Why a Secret cannot be used for TLS. */
  readonly certificateProblem: (secret: SecretRef) => string | undefined;
  /** The shared address. */
  readonly address: string;
}

export interface IngressPlan {
  readonly routes: readonly Route[];
  readonly certificates: readonly CertificateUse[];
  readonly statuses: readonly StatusWrite[];
  readonly warnings: readonly Warning[];
}

interface Served {
  readonly ingress: networkingv1.Ingress;
  readonly flavor: Flavor;
  readonly settings: IngressSettings;
  readonly warn: (problem: Problem) => void;
}

/** One path of one host, or the default backend. */
interface Rule {
  readonly owner: Served;
  readonly hostname: string;
  readonly item: networkingv1.HTTPIngressPath;
  readonly isLast: boolean;
}

export function planIngresses(view: IngressView): IngressPlan {
  const statuses: StatusWrite[] = [];
  const warnings: Warning[] = [];
  const served: Served[] = [];
  for (const ingress of oldestFirst(view.ingresses)) {
    const warn = (problem: Problem): void =>
      void warnings.push({ apiVersion: "networking.k8s.io/v1", kind: "Ingress", object: ingress, ...problem });
    const write = (entries: readonly object[]): void =>
      void statuses.push({ resource: resources.ingresses, object: ingress, status: { loadBalancer: { ingress: entries } } });
    const flavor = classify(ingress, view.ingressClasses);
    if (typeof flavor === "string") {
      const settings = readSettings(ingress, flavor, view.secretData, classProblemOf(ingress, view.ingressClasses));
      settings.problems.forEach(warn);
      served.push({ ingress, flavor, settings, warn });
      write([{ ip: view.address }]);
      continue;
    }
    if (flavor !== undefined) warn(flavor);
    // It was served here before its class changed or its controller was installed.
    const shown = ingress.status?.loadBalancer?.ingress ?? [];
    if (shown.some(({ ip }) => ip === view.address)) write(shown.filter(({ ip }) => ip !== view.address));
  }
  return { routes: planRoutes(served, view), certificates: served.flatMap((one) => certificatesOf(one, view)), statuses, warnings };
}

function certificatesOf({ ingress: { metadata, spec }, warn }: Served, view: IngressView): CertificateUse[] {
  return (spec?.tls ?? []).flatMap(({ hosts = [], secretName: name = "" }) => {
    if (name === "") return [];
    const secret = { namespace: metadata?.namespace ?? "", name };
    const problem = view.certificateProblem(secret);
    if (problem === undefined)
      return (hosts.length === 0 ? [""] : hosts).map((host) => ({ port: httpsPort, hostname: host.toLowerCase(), secrets: [secret] }));
    warn({ reason: "InvalidCertificate", message: `Cannot use the TLS Secret ${secret.namespace}/${name}: ${problem}.` });
    return [];
  });
}

function rulesOf(owner: Served): Rule[] {
  const { rules = [], defaultBackend: backend } = owner.ingress.spec ?? {};
  const rest: networkingv1.HTTPIngressPath[] = backend === undefined ? [] : [{ path: "/", pathType: "Prefix", backend }];
  return [
    ...rules.flatMap(({ host = "", http }) =>
      (http?.paths ?? []).map((item) => ({ owner, hostname: host.toLowerCase(), item, isLast: false })),
    ),
    ...rest.map((item) => ({ owner, hostname: "", item, isLast: true })),
  ];
}

/** What Ingresses decide for each other's routes. */
interface Hosts {
  readonly withTLS: readonly string[];
  readonly withRegex: ReadonlySet<string>;
  /** With the cause. */
  readonly closed: ReadonlyMap<string, string | undefined>;
}

const placeOf = ({ owner, hostname, item, isLast }: Rule): string =>
  `${owner.ingress.metadata?.namespace} ${hostname} ${item.path} ${isLast}`;

function planRoutes(served: readonly Served[], view: IngressView): Route[] {
  const all = served.flatMap(rulesOf);
  const main = all.filter(({ owner }) => owner.settings.canary === undefined);
  const places = new Set(main.map(placeOf));
  const canaries = new Map<string, Action["canary"]>();
  for (const rule of all) {
    const { canary, action } = rule.owner.settings;
    if (canary === undefined || action.access?.closedBecause !== undefined) continue;
    const where = `${rule.hostname}${rule.item.path ?? "/"}`;
    if (!places.has(placeOf(rule)))
      rule.owner.warn({
        reason: "InvalidCanary",
        message: `The canary for ${where} is not served: no other Ingress in the namespace has this host and path.`,
      });
    else if (canaries.has(placeOf(rule)))
      rule.owner.warn({ reason: "InvalidCanary", message: `The canary for ${where} is not served: an older Ingress is its canary.` });
    else canaries.set(placeOf(rule), { ...canary, backend: backendOf(rule, view) });
  }
  const ofNginx = main.filter(({ owner, isLast }) => owner.flavor === "nginx" && !isLast);
  const hosts: Hosts = {
    withTLS: served.flatMap(({ ingress }) => (ingress.spec?.tls ?? []).flatMap((tls) => tls.hosts ?? [])),
    withRegex: new Set(ofNginx.filter(({ owner }) => owner.settings.usesRegex).map(({ hostname }) => hostname)),
    closed: new Map(
      ofNginx.flatMap(({ owner: { settings }, hostname }) =>
        settings.closesHosts ? [[hostname, settings.action.access?.closedBecause]] : [],
      ),
    ),
  };
  return main.flatMap((rule) => routesOf(rule, actionOf(rule, hosts, view, canaries.get(placeOf(rule))), hosts));
}

function backendOf({ owner: { ingress, settings, warn }, item }: Rule, view: IngressView): Backend {
  const namespace = ingress.metadata?.namespace ?? "";
  const { name, port } = item.backend?.service ?? {};
  const wanted = port?.name || port?.number;
  if (name === undefined || wanted === undefined) {
    warn({ reason: "UnsupportedBackend", message: "Resource backends are not supported by Lenj. Requests for them get 500." });
    return { weight: 1, target: undefined };
  }
  const protocol = settings.protocol ?? protocolOf(servicePortOf(view.service(namespace, name), wanted));
  return { weight: 1, target: { namespace, service: name, port: wanted }, protocol };
}

/** What the backend's Service asks of this route, and the proxy cannot do. It always chooses the endpoint itself. */
function serviceProblemOf({ owner: { ingress, flavor, settings }, item }: Rule, view: IngressView): string | undefined {
  const service = view.service(ingress.metadata?.namespace ?? "", item.backend?.service?.name ?? "");
  const { sessionAffinity, internalTrafficPolicy, trafficDistribution } = service?.spec ?? {};
  const hasPreference = sessionAffinity === "ClientIP" || internalTrafficPolicy === "Local" || trafficDistribution !== undefined;
  if (settings.usesClusterIP && (hasPreference || settings.affinity !== undefined))
    return "Lenj does not support the annotation service-upstream together with session affinity or a traffic policy";
  return service && flavor === "traefik" ? unsupportedAnnotationOf(service, "traefik.") : undefined;
}

function actionOf(rule: Rule, hosts: Hosts, view: IngressView, canary: Action["canary"]): Action {
  const { owner, hostname, item } = rule;
  const { action, httpsRedirect, affinity, protocol } = owner.settings;
  const cause = owner.flavor === "nginx" && action.access?.closedBecause === undefined ? hosts.closed.get(hostname) : undefined;
  if (cause !== undefined)
    owner.warn({
      reason: "HostClosed",
      message: `The routes for host "${hostname}" are closed (503), because on another Ingress ${cause}.`,
    });
  const ofService = serviceProblemOf(rule, view);
  if (ofService !== undefined)
    owner.warn({
      reason: "UnsupportedBackend",
      message: `The route ${hostname}${item.path ?? "/"} is closed (503), because ${ofService}.`,
    });
  const closedBecause = cause ?? ofService;
  const cookiePath = affinity?.path ?? literalStartOf(item.path ?? "/").replace(/[^!-:<-~].*/s, "");
  return {
    ...action,
    ...(closedBecause !== undefined && { access: { closedBecause } }),
    backends: [backendOf(rule, view)],
    requiresHTTPS:
      httpsRedirect === "always" || (httpsRedirect === "with-tls" && hosts.withTLS.some((host) => isHostMatch(hostname, host, false))),
    affinity: affinity && { cookie: affinity.cookie, attributes: `Path=${cookiePath || "/"}; ${affinity.attributes}` },
    canary: canary && { ...canary, backend: { ...canary.backend, protocol: protocol ?? canary.backend.protocol } },
  };
}

function routesOf({ owner, hostname, item, isLast }: Rule, action: Action, hosts: Hosts): Route[] {
  const { flavor, settings, ingress, warn } = owner;
  const routes = (path: PathMatch, what: Action): Route[] =>
    settings.ports.map((port) => ({
      port,
      hostname,
      path,
      isLast,
      isWildcardDeep: false,
      headers: [],
      query: [],
      age: ageOf(ingress),
      action: what,
    }));
  // In ingress-nginx, one Ingress with regular expressions makes all paths of its host regular expressions.
  const usesRegex = !isLast && (settings.usesRegex || (flavor === "nginx" && hosts.withRegex.has(hostname)));
  const { match, problem } = readPath(item, flavor, usesRegex);
  const { path = "/" } = item;
  if (problem !== undefined) warn({ reason: "InvalidPath", message: problem });
  // Its requests must not fall through to an open route.
  if (problem !== undefined && action.access !== undefined) {
    const closedBecause = `the path ${JSON.stringify(path)} is restricted and cannot be matched as a regular expression`;
    warn({
      reason: "InvalidPath",
      message: `Paths that start with ${JSON.stringify(literalStartOf(path))} are closed (503), because ${closedBecause}.`,
    });
    return routes(startingWith(literalStartOf(path), path.length), { ...action, access: { closedBecause } });
  }
  const toRoot = settings.appRoot === undefined || settings.appRoot === "/" || isLast ? undefined : settings.appRoot;
  return [
    // ingress-nginx does not rewrite a path to itself.
    ...(match === undefined ? [] : routes(match, action.rewriteTarget === path ? { ...action, rewriteTarget: undefined } : action)),
    ...(toRoot === undefined
      ? []
      : routes({ type: "Exact", value: "/" }, { ...action, redirect: { path: { type: "ReplaceFullPath", replaceFullPath: toRoot } } })),
  ];
}
