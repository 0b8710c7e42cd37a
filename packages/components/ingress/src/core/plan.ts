// Everything the proxy does, from everything it watches: what is served at which address, statuses and warnings. Pure.
//
// The shared address serves all Ingresses and, told apart by host name only, all Gateways. A Gateway's own address serves only its routes.
import { type GatewaysView, planGateways, type ServedListener } from "./gateway/plan-gateways.js";
import { type IngressView, planIngresses } from "./ingress/plan-ingresses.js";
import type { StatusWrite, Warning } from "./objects.js";
import { RouteTable } from "./route-table.js";
import { type CertificateUse, httpPort, httpsPort, type PortProtocol, type Site } from "./site.js";

export type ProxyView = IngressView & GatewaysView;

export interface ProxyPlan {
  /** By address. */
  readonly sites: ReadonlyMap<string, Site>;
  /** Addresses by UID of the Gateway, for the next plan. */
  readonly assigned: ReadonlyMap<string, string>;
  readonly statuses: readonly StatusWrite[];
  readonly warnings: readonly Warning[];
}

export function planProxy(view: ProxyView, nowMs: number): ProxyPlan {
  const ingresses = planIngresses(view);
  const gateways = planGateways(view, nowMs);
  const ports = new Map<number, PortProtocol>([
    [httpPort, "HTTP"],
    [httpsPort, "HTTPS"],
  ]);
  for (const [port, protocol] of gateways.listeners.map(portOf)) if (!ports.has(port)) ports.set(port, protocol);
  const sharing = gateways.listeners.filter(({ listener }) => ports.get(listener.port) === listener.protocol);
  const shared: Site = {
    ports,
    certificates: [...ingresses.certificates, ...certificatesOf(sharing)],
    routes: new RouteTable([...ingresses.routes, ...sharing.flatMap(({ routes }) => routes)]),
  };
  const sites = new Map([[view.address, shared]]);
  for (const address of gateways.assigned.values())
    if (!sites.has(address)) sites.set(address, siteOf(gateways.listeners.filter((one) => one.address === address)));
  return {
    sites,
    assigned: gateways.assigned,
    statuses: [...ingresses.statuses, ...gateways.statuses],
    warnings: ingresses.warnings,
  };
}

const siteOf = (listeners: readonly ServedListener[]): Site => ({
  ports: new Map(listeners.map(portOf)),
  certificates: certificatesOf(listeners),
  routes: new RouteTable(listeners.flatMap(({ routes }) => routes)),
  listeners: listeners.map(({ listener: { port, hostname = "" } }) => ({ port, hostname })),
});

const portOf = ({ listener }: ServedListener): [number, PortProtocol] => [listener.port, listener.protocol as PortProtocol];

const certificatesOf = (listeners: readonly ServedListener[]): CertificateUse[] =>
  listeners.flatMap(({ listener: { port, protocol, hostname = "" }, secrets }) =>
    protocol === "HTTPS" ? [{ port, hostname, secrets }] : [],
  );
