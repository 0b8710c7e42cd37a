// The listeners of a Gateway: which of them work, with which certificates, and what its status says. Pure.
import type { Problem } from "../objects.js";
import { httpPort, httpsPort, type SecretRef } from "../site.js";
import { type ConditionScope, conditionsOf, type Finding, findingOf } from "./conditions.js";
import { isGranted } from "./references.js";
import { type Gateway, type GatewayClass, group, type Listener, type ReferenceGrant, type RouteKind, routeKinds } from "./types.js";
import { type Policy, unsupportedAttachment, unsupportedField, unsupportedPolicy } from "./unsupported.js";

export interface GatewayView {
  readonly gatewayClasses: readonly GatewayClass[];
  readonly policies: readonly Policy[];
  readonly grants: readonly ReferenceGrant[];
  /** Why a Secret cannot be used for TLS. */
  readonly certificateProblem: (secret: SecretRef) => string | undefined;
  /** Why a port cannot be bound at the address of a Gateway. */
  readonly portProblem: (address: string, port: number) => string | undefined;
  /** The shared address. */
  readonly address: string;
}

/** Routes attach to a listener whether or not it works. */
export interface PlannedListener {
  readonly gateway: Gateway;
  readonly listener: Listener;
  readonly kinds: readonly RouteKind[];
  readonly secrets: readonly SecretRef[];
  /** Nothing is wrong with it, except perhaps that its port could not be bound so far. */
  readonly isValid: boolean;
  readonly findings: readonly Finding[];
}

export interface GatewayPlan {
  readonly listeners: readonly PlannedListener[];
  /** `attachedTo`: the number of routes. */
  readonly status: (attachedTo: (listener: PlannedListener) => number) => object;
}

const protocols: readonly string[] = ["HTTP", "HTTPS"];

const unsupportedValue = (message: string | undefined): Problem | undefined =>
  message === undefined ? undefined : { reason: "UnsupportedValue", message };

export function classRefusal(gatewayClass: GatewayClass, { policies }: GatewayView): Problem | undefined {
  const { parametersRef } = gatewayClass.spec;
  return parametersRef ? parametersProblem(parametersRef) : unsupportedValue(unsupportedPolicy(policies, "GatewayClass", gatewayClass));
}

/** Why the whole Gateway is not accepted. */
export function gatewayRefusal({ spec }: Gateway, view: GatewayView): Problem | undefined {
  const gatewayClass = view.gatewayClasses.find(({ metadata }) => metadata?.name === spec.gatewayClassName);
  const ofClass = gatewayClass && classRefusal(gatewayClass, view);
  if (ofClass !== undefined) return { ...ofClass, message: `its GatewayClass is not accepted: ${ofClass.message}` };
  const parameters = spec.infrastructure?.parametersRef;
  if (parameters !== undefined) return parametersProblem(parameters);
  const field =
    unsupportedField(spec, "spec.", ["gatewayClassName", "listeners", "addresses", "infrastructure", "tls"]) ??
    unsupportedField(spec.tls, "spec.tls.", ["frontend"]);
  if (field !== undefined) return unsupportedValue(field);
  const type = spec.addresses?.find(({ type = "IPAddress" }) => type !== "IPAddress")?.type;
  return type === undefined
    ? undefined
    : { reason: "UnsupportedAddress", message: `addresses of type ${type} are not supported: use IPAddress` };
}

const parametersProblem = ({ kind, name }: { readonly kind?: string; readonly name: string }): Problem => ({
  reason: "InvalidParameters",
  message: `parametersRef names ${kind} ${name}, but Lenj takes no parameters`,
});

/** `address`: or why it has none. */
export function planGateway(gateway: Gateway, address: string | Problem, view: GatewayView, nowMs: number): GatewayPlan {
  const scope: ConditionScope = { generation: gateway.metadata?.generation ?? 0, nowMs };
  const listeners = gateway.spec.listeners.map((listener) => planListener(gateway, listener, address, view));
  const refusal = gatewayRefusal(gateway, view);
  const broken = listeners.filter(({ findings }) => findings.some(({ type, problem }) => type !== "Programmed" && problem !== undefined));
  const isUsable = (one: PlannedListener): boolean =>
    typeof address === "string" ? one.findings.at(-1)?.problem === undefined : !broken.includes(one);
  const noListener = listeners.some(isUsable) ? undefined : "no listener is valid";
  const findings: Finding[] = [
    refusal === undefined
      ? { type: "Accepted", reason: listeners.every(isUsable) ? "Accepted" : "ListenersNotValid", problem: noListener }
      : findingOf("Accepted", refusal),
    typeof address === "string"
      ? { type: "Programmed", reason: noListener === undefined ? "Programmed" : "Invalid", problem: noListener }
      : findingOf("Programmed", refusal === undefined ? address : { ...refusal, reason: "Invalid" }),
  ];
  return {
    listeners,
    status: (attachedTo) => ({
      addresses: typeof address === "string" ? [{ type: "IPAddress", value: address }] : [],
      conditions: conditionsOf(findings, gateway.status?.conditions, scope),
      listeners: listeners.map((one) => ({
        name: one.listener.name,
        supportedKinds: one.kinds.map((kind) => ({ group, kind })),
        attachedRoutes: attachedTo(one),
        conditions: conditionsOf(
          one.findings,
          gateway.status?.listeners?.find(({ name }) => name === one.listener.name)?.conditions,
          scope,
        ),
      })),
    }),
  };
}

function planListener(gateway: Gateway, listener: Listener, address: string | Problem, view: GatewayView): PlannedListener {
  const { port, protocol, allowedRoutes, tls } = listener;
  const conflict = conflictOf(gateway, listener, address === view.address);
  const unsupported = unsupportedPart(gateway, listener) ?? unsupportedValue(unsupportedSetting(gateway, listener, view));
  const busy = typeof address === "string" ? view.portProblem(address, port) : undefined;
  const wanted = allowedRoutes?.kinds?.length ? allowedRoutes.kinds : routeKinds.map((kind) => ({ group, kind }));
  const isKnown = protocols.includes(protocol);
  const kinds = routeKinds.filter((kind) => isKnown && wanted.some((entry) => entry.kind === kind && (entry.group ?? group) === group));
  const badKinds =
    isKnown && kinds.length < wanted.length
      ? { reason: "InvalidRouteKinds", message: `only ${routeKinds.join(" and ")} are supported` }
      : undefined;
  const badCertificate = protocol === "HTTPS" ? certificateProblem(gateway, listener, view) : undefined;
  const invalid =
    conflict ??
    unsupported ??
    badCertificate ??
    (kinds.length === 0 ? badKinds : undefined) ??
    (typeof address === "string" ? undefined : address);
  const problem = invalid?.message ?? busy;
  return {
    gateway,
    listener,
    kinds,
    secrets: (tls?.certificateRefs ?? []).map(({ namespace = gateway.metadata?.namespace ?? "", name }) => ({ namespace, name })),
    isValid: invalid === undefined,
    findings: [
      findingOf("Accepted", unsupported ?? (busy === undefined ? undefined : { reason: "PortUnavailable", message: busy })),
      { type: "Conflicted", reason: conflict?.reason ?? "NoConflicts", problem: conflict?.message, isNegative: true },
      findingOf("ResolvedRefs", badCertificate ?? badKinds),
      { type: "Programmed", reason: problem === undefined ? "Programmed" : "Invalid", problem },
    ],
  };
}

const unsupportedSetting = (gateway: Gateway, listener: Listener, { policies }: GatewayView): string | undefined =>
  unsupportedField(listener, "listeners[].", ["name", "hostname", "port", "protocol", "tls", "allowedRoutes"]) ??
  unsupportedField(listener.tls, "listeners[].tls.", ["mode", "certificateRefs"]) ??
  unsupportedAttachment(policies, "Gateway", gateway, listener.name);

function unsupportedPart({ spec }: Gateway, { protocol, port, tls }: Listener): Problem | undefined {
  if (!protocols.includes(protocol))
    return { reason: "UnsupportedProtocol", message: `protocol ${protocol} is not supported: use HTTP or HTTPS` };
  if (protocol !== "HTTPS") return undefined;
  if (tls?.mode === "Passthrough") return { reason: "UnsupportedValue", message: "TLS passthrough is not supported" };
  const { default: standard, perPort = [] } = spec.tls?.frontend ?? {};
  // Serving it anyway would let in clients without a certificate.
  return (perPort.find((entry) => entry.port === port)?.tls ?? standard)?.validation === undefined
    ? undefined
    : { reason: "UnsupportedValue", message: "client certificate validation is not supported" };
}

/** A port speaks one protocol, and a host name on it belongs to one listener. At the shared address, ports 80 and 443 are fixed. */
function conflictOf({ spec }: Gateway, listener: Listener, isShared: boolean): Problem | undefined {
  const { port, protocol, hostname = "" } = listener;
  const fixed = !isShared ? protocol : port === httpPort ? "HTTP" : port === httpsPort ? "HTTPS" : protocol;
  const others = spec.listeners.filter((other) => other !== listener && other.port === port && protocols.includes(other.protocol));
  if (fixed !== protocol || others.some((other) => other.protocol !== protocol))
    return { reason: "ProtocolConflict", message: `port ${port} is used for another protocol` };
  return others.some((other) => (other.hostname ?? "") === hostname)
    ? { reason: "HostnameConflict", message: `another listener has the same host name on port ${port}` }
    : undefined;
}

function certificateProblem(gateway: Gateway, { tls }: Listener, view: GatewayView): Problem | undefined {
  const own = gateway.metadata?.namespace ?? "";
  const invalid = (message: string): Problem => ({ reason: "InvalidCertificateRef", message });
  const refs = tls?.certificateRefs ?? [];
  if (refs.length === 0) return invalid("tls.certificateRefs is empty");
  for (const { namespace = own, name, kind = "Secret", group: of = "" } of refs) {
    if (kind !== "Secret" || of !== "") return invalid(`${kind} ${name} is not a Secret`);
    if (!isGranted(view.grants, { from: { kind: "Gateway", namespace: own }, to: { group: of, kind, namespace, name } }))
      return { reason: "RefNotPermitted", message: `no ReferenceGrant lets this Gateway use Secret ${namespace}/${name}` };
    const problem = view.certificateProblem({ namespace, name });
    if (problem !== undefined) return invalid(`cannot use Secret ${namespace}/${name}: ${problem}`);
  }
  return undefined;
}
