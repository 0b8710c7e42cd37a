// From an HTTPRoute or GRPCRoute to routes on the listeners that accept it, and to its status. Pure.
import { compileLabelSelector } from "@lenj/apimachinery";
import { isHostMatch } from "../matching.js";
import { ageOf, keyOf, type Problem } from "../objects.js";
import type { Route } from "../route-table.js";
import { type ConditionScope, conditionsOf, findingOf } from "./conditions.js";
import type { PlannedListener } from "./listeners.js";
import { planRule, type RuleOwner, type RuleView } from "./rules.js";
import { type GatewayRoute, gatewayController, group, type ParentRef, type ParentStatus, type RouteKind } from "./types.js";
import { unsupportedAttachment, unsupportedField } from "./unsupported.js";

export interface RouteView extends RuleView {
  readonly namespaceLabels: (namespace: string) => Readonly<Record<string, string>>;
  /** Of the Gateways that are ours, by "namespace/name". */
  readonly listeners: ReadonlyMap<string, readonly PlannedListener[]>;
}

export interface RoutePlan {
  /** The listeners that allow it, each with its routes. */
  readonly attached: ReadonlyMap<PlannedListener, readonly Route[]>;
  /** Undefined: none of its parents is ours, nor was. */
  readonly status: { readonly parents: readonly ParentStatus[] } | undefined;
  /** False: its routes are closed, so that their requests do not reach a route with a wider match. */
  readonly isSupported: boolean;
}

export function planRoute(kind: RouteKind, route: GatewayRoute, view: RouteView, nowMs: number): RoutePlan {
  const { namespace = "", generation = 0 } = route.metadata ?? {};
  const { parentRefs = [], hostnames = [] } = route.spec ?? {};
  const scope: ConditionScope = { generation, nowMs };
  const before = route.status?.parents ?? [];
  const rules = (route.spec?.rules ?? []).map((rule) => planRule(rule, { kind, namespace }, view));
  const unsupported =
    rules.find((rule) => rule.unsupported !== undefined)?.unsupported ??
    unsupportedField(route.spec, "spec.", ["parentRefs", "hostnames", "rules"]) ??
    unsupportedAttachment(view.policies, kind, route);
  const closed = unsupported === undefined ? {} : { access: { closedBecause: unsupported } };
  const resolved = findingOf("ResolvedRefs", rules.find((rule) => rule.unresolved !== undefined)?.unresolved);
  const routesOn = ({ listener: { port, hostname: outer } }: PlannedListener): Route[] =>
    commonHostnames(outer, hostnames).flatMap((hostname) =>
      rules.flatMap(({ matches, action }) =>
        matches.map((match) => ({
          ...match,
          port,
          hostname,
          listener: outer ?? "",
          isWildcardDeep: true,
          age: ageOf(route),
          action: { ...action, ...closed },
        })),
      ),
    );
  const parents: ParentStatus[] = [];
  const attached = new Map<PlannedListener, readonly Route[]>();
  for (const parentRef of parentRefs) {
    const candidates = view.listeners.get(gatewayOf(parentRef, namespace));
    if (candidates === undefined) continue;
    const found = listenersFor(parentRef, candidates, { kind, namespace }, hostnames, view);
    const refusal = unsupported === undefined ? undefined : { reason: "UnsupportedValue", message: unsupported };
    const last = before.find((entry) => entry.controllerName === gatewayController && isSameParent(entry.parentRef, parentRef));
    const accepted = findingOf("Accepted", refusal ?? (Array.isArray(found) ? undefined : found));
    parents.push({ parentRef, controllerName: gatewayController, conditions: conditionsOf([accepted, resolved], last?.conditions, scope) });
    if (Array.isArray(found)) for (const listener of found) attached.set(listener, routesOn(listener));
  }
  const others = before.filter((entry) => entry.controllerName !== gatewayController);
  const isConcerned = parents.length > 0 || others.length < before.length;
  return { attached, isSupported: unsupported === undefined, status: isConcerned ? { parents: [...others, ...parents] } : undefined };
}

const gatewayOf = ({ group: of = group, kind = "Gateway", namespace, name }: ParentRef, own: string): string =>
  of === group && kind === "Gateway" ? keyOf({ metadata: { namespace: namespace ?? own, name } }) : "";

const isSameParent = (a: ParentRef, b: ParentRef): boolean =>
  a.name === b.name && a.namespace === b.namespace && a.sectionName === b.sectionName && a.port === b.port;

function listenersFor(
  { sectionName, port }: ParentRef,
  candidates: readonly PlannedListener[],
  owner: RuleOwner,
  hostnames: readonly string[],
  view: RouteView,
): PlannedListener[] | Problem {
  const named = candidates.filter(
    ({ listener }) => (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port,
  );
  if (named.length === 0) return { reason: "NoMatchingParent", message: "the Gateway has no listener with this name and port" };
  const open = named.filter((candidate) => candidate.kinds.includes(owner.kind) && isAllowed(candidate, owner.namespace, view));
  if (open.length === 0)
    return { reason: "NotAllowedByListeners", message: `no listener allows ${owner.kind}s from the namespace ${owner.namespace}` };
  const common = open.filter(({ listener }) => commonHostnames(listener.hostname, hostnames).length > 0);
  return common.length > 0 ? common : { reason: "NoMatchingListenerHostname", message: "no listener matches a host name of the route" };
}

function isAllowed({ gateway, listener }: PlannedListener, namespace: string, view: RouteView): boolean {
  const { from = "Same", selector } = listener.allowedRoutes?.namespaces ?? {};
  if (from === "All") return true;
  if (from === "Same") return gateway.metadata?.namespace === namespace;
  return from === "Selector" && selector !== undefined && compileLabelSelector(selector).matches(view.namespaceLabels(namespace));
}

/** The narrower of the two for each of the route's names. */
export function commonHostnames(listener: string | undefined, hostnames: readonly string[]): string[] {
  const outer = (listener ?? "").toLowerCase();
  if (hostnames.length === 0) return [outer];
  return hostnames
    .map((hostname) => hostname.toLowerCase())
    .flatMap((hostname) => (isHostMatch(hostname, outer, true) ? [hostname] : isHostMatch(outer, hostname, true) ? [outer] : []));
}
