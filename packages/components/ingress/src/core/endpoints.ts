// The addresses behind a Service port, and the protocol that they speak. Pure.
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { BackendProtocol, ServicePortRef } from "./backend.js";

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Of an ExternalName Service: still to be resolved. */
export interface ExternalName {
  readonly name: string;
  readonly port: number;
}

export interface ServiceView {
  readonly service: (namespace: string, name: string) => corev1.Service | undefined;
  readonly slices: (namespace: string, name: string) => readonly discoveryv1.EndpointSlice[];
}

/** A longer chain of ExternalName Services is taken for a loop, and has no endpoints. */
const aliasesMax = 8;

export const servicePortOf = (service: corev1.Service | undefined, wanted: number | string): corev1.ServicePort | undefined =>
  service?.spec?.ports?.find(
    ({ name, port, protocol = "TCP" }) => protocol === "TCP" && (typeof wanted === "number" ? port : name) === wanted,
  );

/** The ready endpoints; if there is none, those that still serve while they terminate. */
export function endpointsOf(target: ServicePortRef, view: ServiceView, aliases = 0): Address[] | ExternalName {
  const service = view.service(target.namespace, target.service);
  const port = servicePortOf(service, target.port);
  if (service?.spec?.type === "ExternalName") {
    const number = [port?.targetPort, port?.port, target.port].find((one): one is number => typeof one === "number" && one > 0);
    if (number === undefined || aliases >= aliasesMax) return [];
    const { externalName = "" } = service.spec;
    // The proxy has no route to cluster IPs, so it follows the name of a Service itself.
    const [, name = "", namespace = ""] = /^([^.]+)\.([^.]+)\.svc(\.|$)/.exec(externalName) ?? [];
    if (view.service(namespace, name) === undefined) return { name: externalName.replace(/\.$/, ""), port: number };
    return endpointsOf({ namespace, service: name, port: number }, view, aliases + 1);
  }
  if (port === undefined) return [];
  // Both lists are null, not absent, in a slice that has none.
  const found = view.slices(target.namespace, target.service).flatMap(({ ports, endpoints }) => {
    const number = ports?.find(({ name }) => (name ?? "") === (port.name ?? ""))?.port;
    return number === undefined
      ? []
      : (endpoints ?? []).map(({ addresses, conditions }) => ({ host: addresses?.[0] ?? "", port: number, conditions }));
  });
  const ready = found.filter(({ conditions }) => conditions?.ready !== false);
  const usable = ready.length > 0 ? ready : found.filter(({ conditions }) => conditions?.serving === true);
  return [...new Map(usable.map(({ host, port }) => [`${host} ${port}`, { host, port }])).values()];
}

const appProtocols: ReadonlyMap<string, BackendProtocol> = new Map([
  ["kubernetes.io/h2c", "h2c"],
  ["h2c", "h2c"],
  ["http2", "h2c"],
  ["grpc", "h2c"],
  ["kubernetes.io/ws", "http"],
  ["kubernetes.io/wss", "https"],
  ["https", "https"],
  ["grpcs", "h2"],
]);

/** Undefined: the port names no protocol that is known here. */
export const protocolOf = (port: corev1.ServicePort | undefined): BackendProtocol | undefined =>
  appProtocols.get(port?.appProtocol?.toLowerCase() ?? "");
