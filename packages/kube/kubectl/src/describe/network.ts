import { formatLabelSelector, formatLabels } from "@lenj/apimachinery";
import { messageOf } from "@lenj/base";
import { resources } from "@lenj/client";
import type { corev1, discoveryv1, networkingv1 } from "@lenj/proto/k8s";
import type { Invocation } from "../cli/invocation.js";
import { formatValue } from "../print/json.js";
import { ignoreForbidden } from "./events.js";
import { annotations, field, fields, heading, identity, type Lines, labels, optional, section } from "./lines.js";

const endpointsShown = 3;

export async function describeService(service: corev1.Service, call: Invocation): Promise<Lines> {
  const { metadata, spec = {}, status } = service;
  const slices = await listSlices(call, metadata?.namespace, metadata?.name);
  const ingress = status?.loadBalancer?.ingress?.map(({ ip, ipMode, hostname }) => (ip && ipMode ? `${ip} (${ipMode})` : (ip ?? hostname)));
  return [
    heading(service),
    fields({ Selector: formatLabels(spec.selector), Type: spec.type }),
    optional("IP Family Policy", spec.ipFamilyPolicy),
    fields({ "IP Families": spec.ipFamilies?.join(",") ?? "<none>", IP: spec.clusterIP, IPs: spec.clusterIPs?.join(",") ?? "<none>" }),
    optional("External IPs", spec.externalIPs?.join(",")),
    optional("External Name", spec.externalName),
    optional("LoadBalancer Ingress", ingress?.join(", ")),
    spec.ports?.map(({ name, port, protocol, targetPort, nodePort }) => [
      fields({ Port: `${name ?? "<unset>"}\t${port}/${protocol}`, TargetPort: `${targetPort}/${protocol}` }),
      nodePort !== undefined && field("NodePort", `${name ?? "<unset>"}\t${nodePort}/${protocol}`),
      field("Endpoints", slices?.length ? formatEndpoints(slices, name) : "<none>"),
    ]),
    field("Session Affinity", spec.sessionAffinity),
    optional("External Traffic Policy", spec.externalTrafficPolicy),
    optional("Internal Traffic Policy", spec.internalTrafficPolicy),
    optional("HealthCheck NodePort", spec.healthCheckNodePort),
    optional("Traffic Distribution", spec.trafficDistribution),
  ];
}

function listSlices({ api }: Invocation, namespace?: string, service?: string): Promise<discoveryv1.EndpointSlice[] | undefined> {
  const labelSelector = `kubernetes.io/service-name=${service}`;
  return api.list<discoveryv1.EndpointSlice>({ type: resources.endpointSlices, namespace }, { labelSelector }).catch(ignoreForbidden);
}

export async function describeIngress(ingress: networkingv1.Ingress, call: Invocation): Promise<Lines> {
  const { metadata: { name, namespace } = {}, spec = {}, status } = ingress;
  const formatBackend = async (backend: networkingv1.IngressBackend | undefined): Promise<string> => {
    if (!backend?.service) return backend ? formatValue(backend.resource) : "<default>";
    const { name: service, port } = backend.service;
    const endpoints = await call.api.get<corev1.Service>({ type: resources.services, namespace, name: service }).then(
      async ({ spec: { ports } = {} }) => {
        const served = ports?.find((one) => (port?.name ? one.name === port.name : one.port === port?.number));
        return formatEndpoints((await listSlices(call, namespace, service)) ?? [], served?.name);
      },
      (error: unknown) => `<error: ${messageOf(error)}>`,
    );
    return `${service}:${port?.name ?? port?.number} (${endpoints})`;
  };
  const fallback = await formatBackend(spec.defaultBackend);
  const rules: string[] = [];
  for (const { host = "*", http } of spec.rules ?? []) {
    if (http) rules.push(`${host}\t`);
    for (const { path = "", backend } of http?.paths ?? []) rules.push(`  \t${path} \t${await formatBackend(backend)}`);
  }
  return [
    [field("Name", name), labels(ingress), field("Namespace", namespace)],
    fields({
      Address: status?.loadBalancer?.ingress?.map(({ ip, hostname }) => ip ?? hostname).join(),
      "Ingress Class": spec.ingressClassName ?? "<none>",
      "Default backend": fallback,
    }),
    section(
      "TLS",
      spec.tls?.map(({ secretName, hosts = [] }) => `${secretName ? `${secretName} terminates` : "SNI routes"} ${hosts}`),
    ),
    section("Rules", ["Host\tPath\tBackends", "----\t----\t--------", rules.length > 0 ? rules : `*\t*\t${fallback}`]),
    annotations(ingress),
  ];
}

function formatEndpoints(slices: readonly discoveryv1.EndpointSlice[], portName = ""): string {
  const ready = slices.flatMap(({ ports, endpoints, addressType }) => {
    const port = ports?.find(({ name = "" }) => name === portName)?.port;
    if (!ports?.length) return (endpoints ?? []).map(({ addresses }) => addresses[0]);
    if (port === undefined) return [];
    return (endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready !== false)
      .map(({ addresses: [ip] }) => `${addressType === "IPv6" ? `[${ip}]` : ip}:${port}`);
  });
  return ready.slice(0, endpointsShown).join(",") + (ready.length > endpointsShown ? ` + ${ready.length - endpointsShown} more...` : "");
}

export function describeNetworkPolicy(policy: networkingv1.NetworkPolicy): Lines {
  const { podSelector, policyTypes = [], ingress = [], egress = [] } = policy.spec ?? {};
  const direction = (type: "Ingress" | "Egress", rules: readonly Lines[]): Lines => {
    const name = type.toLowerCase();
    if (!policyTypes.includes(type)) return `Not affecting ${name} traffic`;
    const separated = rules.map((rule, index) => [index > 0 && "----------", rule]);
    return section(
      `Allowing ${name} traffic`,
      rules.length > 0 ? separated : `<none> (Selected pods are isolated for ${name} connectivity)`,
    );
  };
  return [
    identity(policy),
    field("Created on", policy.metadata?.creationTimestamp?.replace("T", " ").replace("Z", " +0000 UTC")),
    [labels(policy), annotations(policy)],
    section("Spec", [
      `PodSelector:     ${formatLabelSelector(podSelector).replace("<none>", "$& (Allowing the specific traffic to all pods in this namespace)")}`,
      direction(
        "Ingress",
        ingress.map(({ ports, from }) => describeRule(ports, from, "From")),
      ),
      direction(
        "Egress",
        egress.map(({ ports, to }) => describeRule(ports, to, "To")),
      ),
      `Policy Types: ${policyTypes.join(", ")}`,
    ]),
  ];
}

function describeRule(
  ports: networkingv1.NetworkPolicyPort[] | undefined,
  peers: networkingv1.NetworkPolicyPeer[] | undefined,
  side: "From" | "To",
): Lines {
  return [
    ports?.map(({ port = "<nil>", endPort, protocol }) =>
      endPort ? `To Port Range: ${port}-${endPort}/${protocol}` : `To Port: ${port}/${protocol}`,
    ) ?? "To Port: <any> (traffic allowed to all ports)",
    peers?.map(({ namespaceSelector, podSelector, ipBlock }) =>
      section(side, [
        namespaceSelector && `NamespaceSelector: ${formatLabelSelector(namespaceSelector)}`,
        podSelector && `PodSelector: ${formatLabelSelector(podSelector)}`,
        ipBlock && section("IPBlock", [`CIDR: ${ipBlock.cidr}`, `Except: ${ipBlock.except?.join(", ") ?? ""}`]),
      ]),
    ) ?? `${side}: <any> (traffic not restricted by ${side === "From" ? "source" : "destination"})`,
  ];
}
