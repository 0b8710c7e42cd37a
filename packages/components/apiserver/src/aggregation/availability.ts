// Whether the server behind an APIService can be asked, as far as the cluster's own objects tell.
// Source: k8s.io/kube-aggregator pkg/controllers/status/remote.
import type { apiregistrationv1, corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader } from "../auth/ports.js";

export type APIService = apiregistrationv1.APIService & KubeObject;

export interface Finding {
  readonly status: "True" | "False";
  readonly reason: string;
  readonly message: string;
}

export const passed: Finding = { status: "True", reason: "Passed", message: "all checks passed" };

/** What keeps the service from answering; undefined: nothing, so ask it. */
export function findObstacle(reader: ObjectReader, { spec }: APIService): Finding | undefined {
  const { name = "", namespace = "", port = 443 } = spec?.service ?? {};
  const fail = (reason: string, message: string): Finding => ({ status: "False", reason, message });
  const where = `service/${name} in ${JSON.stringify(namespace)}`;
  const service = reader.get<corev1.Service>({ group: "", resource: "services" }, namespace, name);
  if (service === undefined) return fail("ServiceNotFound", `${where} is not present`);
  if ((service.spec?.type ?? "ClusterIP") !== "ClusterIP") return undefined;
  const wanted = service.spec?.ports?.find((candidate) => candidate.port === port);
  if (wanted === undefined) return fail("ServicePortError", `${where} is not listening on port ${port}`);
  const slices = reader
    .list<discoveryv1.EndpointSlice>({ group: "discovery.k8s.io", resource: "endpointslices" }, namespace)
    .filter(({ metadata }) => metadata?.labels?.["kubernetes.io/service-name"] === name);
  if (slices.length === 0) return fail("EndpointsNotFound", `cannot find endpointslices for ${where}`);
  const portName = wanted.name ?? "";
  const isReady = slices.some(
    ({ endpoints, ports }) =>
      endpoints?.some(({ conditions }) => conditions?.ready !== false) === true &&
      ports?.some((candidate) => (candidate.name ?? "") === portName && candidate.port !== undefined) === true,
  );
  if (isReady) return undefined;
  return fail("MissingEndpoints", `endpointslices for ${where} have no addresses with port name ${JSON.stringify(portName)}`);
}
