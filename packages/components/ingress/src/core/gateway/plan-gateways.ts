// From the objects of the Gateway API to listeners with their routes, and statuses. Pure.
import { keyOf, oldestFirst, type StatusWrite } from "../objects.js";
import type { Route } from "../route-table.js";
import { type AddressView, assignAddresses } from "./addresses.js";
import { conditionsOf, findingOf } from "./conditions.js";
import { classRefusal, type GatewayView, gatewayRefusal, type PlannedListener, planGateway } from "./listeners.js";
import { planRoute, type RouteView } from "./routes.js";
import { type Gateway, type GatewayClass, type GatewayRoute, gatewayController, gatewayResources } from "./types.js";

export interface GatewaysView extends GatewayView, AddressView, Omit<RouteView, "listeners"> {
  readonly gateways: readonly Gateway[];
  readonly httpRoutes: readonly GatewayRoute[];
  readonly grpcRoutes: readonly GatewayRoute[];
}

export interface ServedListener extends PlannedListener {
  readonly address: string;
  readonly routes: readonly Route[];
}

export interface GatewaysPlan {
  /** Those of older Gateways first. */
  readonly listeners: readonly ServedListener[];
  /** By UID of the Gateway. */
  readonly assigned: ReadonlyMap<string, string>;
  readonly statuses: readonly StatusWrite[];
}

/** By the names of the Gateway API's conformance suite, in the ascending order that the API requires. */
const supportedFeatures = `
  GRPCRoute GRPCRouteNamedRouteRule Gateway GatewayAddressEmpty GatewayHTTPListenerIsolation GatewayHTTPSListenerDetectMisdirectedRequests
  GatewayPort8080 GatewayStaticAddresses HTTPRoute HTTPRoute303RedirectStatusCode HTTPRoute307RedirectStatusCode
  HTTPRoute308RedirectStatusCode HTTPRouteBackendProtocolH2C HTTPRouteBackendProtocolWebSocket HTTPRouteBackendRequestHeaderModification
  HTTPRouteBackendTimeout HTTPRouteCORS HTTPRouteDestinationPortMatching HTTPRouteHostRewrite HTTPRouteMethodMatching HTTPRouteNamedRouteRule
  HTTPRouteParentRefPort HTTPRoutePathRedirect HTTPRoutePathRewrite HTTPRoutePortRedirect HTTPRouteQueryParamMatching HTTPRouteRequestTimeout
  HTTPRouteResponseHeaderModification HTTPRouteSchemeRedirect ReferenceGrant`
  .trim()
  .split(/\s+/)
  .map((name) => ({ name }));

export function planGateways(view: GatewaysView, nowMs: number): GatewaysPlan {
  const classes = view.gatewayClasses.filter(({ spec }) => spec.controllerName === gatewayController);
  const classNames = new Set(classes.map(({ metadata }) => metadata?.name));
  const own = oldestFirst(view.gateways.filter(({ spec }) => classNames.has(spec.gatewayClassName)));
  const addresses = assignAddresses(
    own.filter((gateway) => gatewayRefusal(gateway, view) === undefined),
    view,
  );
  const gateways = own.flatMap((object) => {
    const address = gatewayRefusal(object, view) ?? addresses.get(object);
    return address === undefined ? [] : [{ object, address, ...planGateway(object, address, view, nowMs) }];
  });
  const routeView: RouteView = { ...view, listeners: new Map(gateways.map(({ object, listeners }) => [keyOf(object), listeners])) };
  const routes = [
    ...view.httpRoutes.map((object) => ({ kind: "HTTPRoute" as const, resource: gatewayResources.httpRoutes, object })),
    ...view.grpcRoutes.map((object) => ({ kind: "GRPCRoute" as const, resource: gatewayResources.grpcRoutes, object })),
  ].map((route) => ({ ...route, ...planRoute(route.kind, route.object, routeView, nowMs) }));
  const addressed = gateways.flatMap(({ address, ...rest }) => (typeof address === "string" ? [{ address, ...rest }] : []));
  return {
    listeners: addressed.flatMap(({ address, listeners }) =>
      listeners
        .filter(({ isValid }) => isValid)
        .map((one) => ({ ...one, address, routes: routes.flatMap(({ attached }) => attached.get(one) ?? []) })),
    ),
    assigned: new Map(addressed.map(({ object, address }) => [object.metadata?.uid ?? "", address])),
    statuses: [
      ...classes.map((object) => ({ resource: gatewayResources.gatewayClasses, object, status: classStatus(object, view, nowMs) })),
      ...gateways.map(({ object, status }) => ({
        resource: gatewayResources.gateways,
        object,
        status: status((listener) => routes.filter(({ attached, isSupported }) => isSupported && attached.has(listener)).length),
      })),
      ...routes.flatMap(({ resource, object, status }) => (status === undefined ? [] : [{ resource, object, status }])),
    ],
  };
}

function classStatus(gatewayClass: GatewayClass, view: GatewayView, nowMs: number): object {
  const { metadata, status } = gatewayClass;
  const accepted = findingOf("Accepted", classRefusal(gatewayClass, view));
  return { conditions: conditionsOf([accepted], status?.conditions, { generation: metadata?.generation ?? 0, nowMs }), supportedFeatures };
}
