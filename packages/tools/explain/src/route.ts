// Why an HTTPRoute, a GRPCRoute or a Gateway does not serve. It reads the status that any Gateway controller writes. Pure.
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import { suggest } from "@lenj/lab";
import type { metav1 } from "@lenj/proto/k8s";
import { type Cause, conditionCause } from "./cause.js";
import { backendCause, distinctBackends } from "./ingress.js";
import type { ClusterView } from "./view.js";

const gatewayResource = (resource: string): GroupVersionResource => ({ group: "gateway.networking.k8s.io", version: "v1", resource });
export const gatewayResources = {
  classes: gatewayResource("gatewayclasses"),
  gateways: gatewayResource("gateways"),
  httpRoutes: gatewayResource("httproutes"),
  grpcRoutes: gatewayResource("grpcroutes"),
};

type Reference = Readonly<{ name: string; kind?: string; namespace?: string; sectionName?: string; port?: number }>;
type Conditions = Readonly<{ conditions?: readonly metav1.Condition[] }>;

interface Route extends KubeObject {
  readonly spec?: { parentRefs?: Reference[]; rules?: { backendRefs?: Reference[]; filters?: { type: string }[] }[] };
  readonly status?: { parents?: (Conditions & { parentRef: Reference })[] };
}

interface Gateway extends KubeObject {
  readonly spec?: { gatewayClassName: string };
  readonly status?: Conditions & { addresses?: { value: string }[]; listeners?: (Conditions & { name: string })[] };
}

const notChecked = "whether a request gets through (none was sent)";
const badWhenTrue = new Set(["Conflicted", "PartiallyInvalid", "OverlappingTLSConfig"]);

function problemsOf({ conditions = [] }: Conditions = {}): Cause[] {
  return conditions
    .filter(({ type, status }) => (status === "True") === badWhenTrue.has(type))
    .map((condition) => conditionCause({ ...condition, message: `${condition.message} (${condition.reason})` }));
}

export function whyRoute(route: Route, view: ClusterView): Cause {
  const { metadata, spec: { parentRefs = [], rules = [] } = {} } = route;
  const parents = parentRefs.map((reference) => parentOf(route, reference, view));
  const backends = rules.flatMap(({ backendRefs = [], filters = [] }, index): Cause[] => {
    const isRedirect = filters.some(({ type }) => type === "RequestRedirect");
    if (backendRefs.length === 0)
      return [{ code: "state", text: `rule ${index + 1} ${isRedirect ? "redirects" : "has no backendRefs, so its requests fail"}` }];
    return backendRefs.map(({ kind = "Service", namespace = metadata?.namespace, name, port }) =>
      kind === "Service"
        ? backendCause(namespace, name, port, view)
        : { code: "unchecked", text: `its backend ${kind} ${name} was not checked` },
    );
  });
  return {
    code: "state",
    text: `route ${metadata?.name ?? ""} is accepted by ${parents.filter(({ isAccepted }) => isAccepted).length} of ${parents.length} parents`,
    causes: [
      ...(parents.length === 0 ? [{ code: "missing" as const, text: "it has no parentRefs, so no Gateway serves it" }] : parents),
      ...distinctBackends(backends),
    ],
    notChecked,
  };
}

function parentOf({ metadata, status }: Route, reference: Reference, view: ClusterView): Cause & { isAccepted?: boolean } {
  const keyOf = ({ kind = "Gateway", namespace = metadata?.namespace, name, sectionName, port }: Reference): string =>
    [kind, namespace, name, sectionName, port].join();
  const { kind = "Gateway", namespace = metadata?.namespace, name } = reference;
  const gateway = kind === "Gateway" ? view.get<Gateway>(gatewayResources.gateways, namespace, name) : undefined;
  if (kind === "Gateway" && gateway === undefined) {
    const names = view.list(gatewayResources.gateways, namespace).map((one) => one.metadata?.name ?? "");
    return { code: "missing", text: `its Gateway ${name} does not exist in namespace ${namespace}.${suggest(name, names)}` };
  }
  const reported = status?.parents?.find(({ parentRef }) => keyOf(parentRef) === keyOf(reference));
  const accepted = reported?.conditions?.find(({ type }) => type === "Accepted");
  const isCurrent = accepted !== undefined && (accepted.observedGeneration ?? metadata?.generation) === metadata?.generation;
  const isAccepted = isCurrent && accepted.status === "True";
  return {
    isAccepted,
    code: "state",
    text: `${kind} ${name} ${isAccepted ? "accepts it" : isCurrent ? "rejects it" : "has not reported on its current spec"}`,
    causes: [...problemsOf(reported), ...(gateway === undefined ? [] : [whyGateway(gateway, view)])],
  };
}

export function whyGateway({ metadata, spec, status }: Gateway, view: ClusterView): Cause {
  const addresses = (status?.addresses ?? []).map(({ value }) => value);
  const className = spec?.gatewayClassName ?? "";
  const classes = view.list(gatewayResources.classes).map((one) => one.metadata?.name ?? "");
  const listeners = (status?.listeners ?? []).map((listener) => ({
    code: "state" as const,
    text: `listener ${listener.name}`,
    causes: problemsOf(listener),
  }));
  return {
    code: "state",
    text: `gateway ${metadata?.name ?? ""} has ${addresses.length === 0 ? "no address" : `the address ${addresses.join(", ")}`}`,
    causes: [
      ...(classes.includes(className)
        ? []
        : [{ code: "missing" as const, text: `there is no GatewayClass ${className}.${suggest(className, classes)}` }]),
      ...(status?.conditions === undefined
        ? [{ code: "unreconciled" as const, text: `no controller of the class ${className} has reconciled it` }]
        : problemsOf(status)),
      ...listeners.filter(({ causes }) => causes.length > 0),
    ],
    notChecked,
  };
}
