// One rule of an HTTPRoute or GRPCRoute: what it matches, what it does, and what is wrong with it. Pure.
import { parseDurationNs, patternError } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { Action } from "../actions.js";
import type { Backend, HeaderChanges } from "../backend.js";
import type { Cors } from "../cors.js";
import { protocolOf, servicePortOf } from "../endpoints.js";
import { type PathMatch, quotePattern } from "../matching.js";
import type { Problem } from "../objects.js";
import type { Route, ValueMatch } from "../route-table.js";
import { isGranted } from "./references.js";
import type { BackendRef, MethodMatch, NamedMatch, ReferenceGrant, RouteFilter, RouteKind, RouteMatch, RouteRule } from "./types.js";
import { type Policy, unsupportedField, unsupportedPolicy } from "./unsupported.js";

export interface RuleView {
  readonly policies: readonly Policy[];
  readonly grants: readonly ReferenceGrant[];
  readonly service: (namespace: string, name: string) => corev1.Service | undefined;
}

export interface RuleOwner {
  readonly kind: RouteKind;
  readonly namespace: string;
}

type Match = Pick<Route, "path" | "headers" | "query" | "method">;

export interface PlannedRule {
  readonly matches: readonly Match[];
  readonly action: Action;
  /** Why the route cannot be accepted. */
  readonly unsupported: string | undefined;
  readonly unresolved: Problem | undefined;
}

const headerFilters: readonly string[] = ["RequestHeaderModifier", "ResponseHeaderModifier"];
const ruleFilters: readonly string[] = [...headerFilters, "RequestRedirect", "URLRewrite", "CORS"];
/** Node.js's timers take no more. */
const timeoutMsMax = 2 ** 31 - 1;

export function planRule(rule: RouteRule, owner: RuleOwner, view: RuleView): PlannedRule {
  const { filters = [], backendRefs = [], timeouts = {} } = rule;
  const matches = (rule.matches?.length ? rule.matches : [{}]).map(owner.kind === "GRPCRoute" ? grpcMatchOf : httpMatchOf);
  const backends = backendRefs.map((ref) => backendOf(ref, owner, view));
  const filterOf = (wanted: string): RouteFilter | undefined => filters.find(({ type }) => type === wanted);
  // The proxy sends a request again only if no backend took it, so both timeouts cover the same span.
  const limitsMs = [timeouts.request, timeouts.backendRequest]
    .map((text = "0s") => Number(parseDurationNs(text)) / 1e6)
    .filter((ms) => ms > 0);
  return {
    matches: matches.filter((match) => patternProblemOf(match) === undefined),
    action: {
      ...headerChanges(filters),
      backends: backends.map(({ backend }) => backend),
      redirect: filterOf("RequestRedirect")?.requestRedirect,
      rewrite: filterOf("URLRewrite")?.urlRewrite,
      cors: corsOf(filterOf("CORS")?.cors),
      timeouts: { totalMs: limitsMs.length === 0 ? undefined : Math.min(...limitsMs, timeoutMsMax) },
    },
    unsupported:
      unsupportedFilter(rule) ??
      unsupportedRuleField(rule) ??
      [...matches.map(patternProblemOf), ...backends.map(({ unsupported }) => unsupported)].find(Boolean),
    unresolved: backends.find(({ problem }) => problem !== undefined)?.problem,
  };
}

function unsupportedRuleField(rule: RouteRule): string | undefined {
  // Even an empty one turns its feature on.
  const key = Object.keys(rule).find((name) => !["name", "matches", "filters", "backendRefs", "timeouts"].includes(name));
  return key === undefined
    ? unsupportedField(rule.timeouts, "rules[].timeouts.", ["request", "backendRequest"])
    : `rules[].${key} is not supported by Lenj`;
}

function unsupportedFilter({ filters = [], backendRefs = [] }: RouteRule): string | undefined {
  const ofRule = filters.find(({ type }) => !ruleFilters.includes(type));
  if (ofRule !== undefined) return `filter ${ofRule.type} is not supported: use ${ruleFilters.join(", ")}`;
  const ofBackend = backendRefs.flatMap((ref) => ref.filters ?? []).find(({ type }) => !headerFilters.includes(type));
  return ofBackend && `filter ${ofBackend.type} is not supported on a backendRef: use ${headerFilters.join(", ")}`;
}

const patternsOf = ({ path, headers, query }: Match): string[] => [
  ...(path.type === "Pattern" ? [path.pattern] : path.type === "RegularExpression" ? [path.value] : []),
  ...[...headers, ...query].filter(({ isPattern }) => isPattern).map(({ value }) => value),
];

const patternProblemOf = (match: Match): string | undefined => patternsOf(match).map(patternError).find(Boolean);

const valueMatchOf = ({ type, name, value }: NamedMatch): ValueMatch => ({ name, value, isPattern: type === "RegularExpression" });

function httpMatchOf({ path, headers = [], queryParams = [], method }: RouteMatch): Match {
  const type = path?.type === "Exact" || path?.type === "RegularExpression" ? path.type : "Prefix";
  return {
    path: { type, value: path?.value ?? "/" },
    headers: headers.map(valueMatchOf),
    query: queryParams.map(valueMatchOf),
    ...(typeof method === "string" && { method }),
  };
}

/** So that an HTTPRoute for the same host keeps the other requests. */
const isGRPC: ValueMatch = { name: "content-type", value: "application/grpc.*", isPattern: true };

function grpcMatchOf({ method, headers = [] }: RouteMatch): Match {
  return { path: grpcPathOf(typeof method === "object" ? method : {}), headers: [isGRPC, ...headers.map(valueMatchOf)], query: [] };
}

function grpcPathOf({ type, service = "", method = "" }: MethodMatch): PathMatch {
  const part = (text: string): string =>
    text === "" ? "[^/]+" : type === "RegularExpression" ? `(?:${text.replace(/^\^|\$$/g, "")})` : quotePattern(text);
  // The longer service wins, then the longer method, which has at most 1024 characters.
  return { type: "Pattern", pattern: `/${part(service)}/${part(method)}$`, length: 1 + service.length * 2_048 + method.length };
}

const headerChanges = (filters: readonly RouteFilter[]): HeaderChanges => ({
  request: filters.flatMap(({ requestHeaderModifier }) => requestHeaderModifier ?? []),
  response: filters.flatMap(({ responseHeaderModifier }) => responseHeaderModifier ?? []),
});

const corsOf = (filter: RouteFilter["cors"]): Cors | undefined =>
  filter && {
    dialect: "gateway",
    origins: filter.allowOrigins ?? [],
    methods: filter.allowMethods ?? [],
    headers: filter.allowHeaders ?? [],
    exposedHeaders: filter.exposeHeaders ?? [],
    allowsCredentials: filter.allowCredentials === true,
    maxAgeSeconds: filter.maxAge ?? 5,
  };

interface PlannedBackend {
  readonly backend: Backend;
  readonly problem?: Problem;
  readonly unsupported?: string | undefined;
}

function backendOf(ref: BackendRef, owner: RuleOwner, view: RuleView): PlannedBackend {
  const { group = "", kind = "Service", namespace = owner.namespace, name, port = 0, weight = 1, filters = [] } = ref;
  const broken = (reason: string, message: string) => ({ backend: { weight, target: undefined }, problem: { reason, message } });
  if (group !== "" || kind !== "Service") return broken("InvalidKind", `${kind} ${name} is not a Service`);
  if (!isGranted(view.grants, { from: owner, to: { group, kind, namespace, name } }))
    return broken("RefNotPermitted", `no ReferenceGrant lets this route use Service ${namespace}/${name}`);
  const service = view.service(namespace, name);
  const servicePort = servicePortOf(service, port);
  if (servicePort === undefined && (service?.spec?.type !== "ExternalName" || port === 0))
    return broken("BackendNotFound", `there is no Service ${namespace}/${name} with TCP port ${ref.port ?? ""}`);
  const named = protocolOf(servicePort);
  if (named === undefined && servicePort?.appProtocol?.startsWith("kubernetes.io/") === true)
    return broken("UnsupportedProtocol", `appProtocol ${servicePort.appProtocol} of Service ${namespace}/${name} is not supported`);
  const protocol = owner.kind === "HTTPRoute" ? named : named === "https" || named === "h2" ? "h2" : "h2c";
  const unsupported = unsupportedPolicy(
    view.policies,
    "Service",
    { metadata: { ...service?.metadata, namespace, name } },
    servicePort?.name ?? "",
  );
  return { backend: { weight, target: { namespace, service: name, port }, protocol, changes: headerChanges(filters) }, unsupported };
}
