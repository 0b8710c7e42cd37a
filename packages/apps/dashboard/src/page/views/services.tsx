// Services, each with the endpoints of its EndpointSlices.
import { groupBy } from "@lenj/base";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { refOf, refTo } from "../../model/object-ref.js";
import { useObjects } from "../app/hooks.js";
import { filter, namespace } from "../app/router.js";
import { Badge, ObjectLink, TerminatingBadge } from "../ui/basics.js";
import { type Column, Table } from "../ui/table.js";
import { ageColumn, byName, namespaceColumn } from "./columns.js";

type Endpoint = discoveryv1.Endpoint & { readonly ports: string };

/** A Service, or one of its endpoints. */
interface Row {
  readonly id: string;
  readonly object: corev1.Service;
  readonly endpoints: readonly Endpoint[];
  readonly endpoint?: Endpoint;
}

/** An unknown state counts as ready, as it does for the proxy. */
const isReady = ({ conditions }: Endpoint): boolean => conditions?.ready !== false;

const ofService = (column: Column<Row>): Column<Row> => ({
  ...column,
  render: (row) => !row.endpoint && column.render(row),
});

const columns: readonly Column<Row>[] = [
  { title: "Name", render: nameOf, sortBy: ({ object, endpoint }) => (endpoint?.targetRef ?? object.metadata)?.name ?? "" },
  { title: "Endpoints", width: 130, render: readinessOf, sortBy: ({ endpoints }) => endpoints.filter(isReady).length },
  { title: "Address", width: 130, isOptional: true, render: addressOf, sortBy: (row) => addressOf(row) ?? "" },
  {
    title: "Ports",
    width: 220,
    isOptional: true,
    render: ({ object, endpoint }) => endpoint?.ports ?? object.spec?.ports?.map(formatPort).join(", "),
  },
  ofService({
    title: "Type",
    width: 130,
    isOptional: true,
    render: ({ object }) => object.spec?.type,
    sortBy: ({ object }) => object.spec?.type ?? "",
  }),
  ofService(namespaceColumn),
  ofService(ageColumn),
];

export function ServiceList() {
  const { value } = useObjects<corev1.Service>({ group: "", kind: "Service", namespace: namespace.value });
  const services = value?.filter(({ metadata, spec }) => filter.value(metadata, spec?.type, spec?.clusterIP));
  return <ServiceTable services={services} namespace={namespace.value} />;
}

export function ServiceTable(props: { services: readonly corev1.Service[] | undefined; namespace: string | undefined }) {
  const { value: slices } = useObjects<discoveryv1.EndpointSlice>({
    group: "discovery.k8s.io",
    kind: "EndpointSlice",
    namespace: props.namespace,
  });
  const byService = groupBy(slices ?? [], ({ metadata }) => `${metadata?.namespace}/${metadata?.labels?.["kubernetes.io/service-name"]}`);
  const rows = props.services?.flatMap((object): Row[] => {
    const id = `${object.metadata?.namespace}/${object.metadata?.name}`;
    const endpoints = (byService.get(id) ?? []).flatMap((slice) =>
      (slice.endpoints ?? []).map((endpoint) => ({ ...endpoint, ports: (slice.ports ?? []).map(formatPort).join(", ") })),
    );
    return [{ id, object, endpoints }, ...endpoints.map((endpoint, index) => ({ id: `${id}/${index}`, object, endpoints, endpoint }))];
  });
  return (
    <Table
      label="Services and endpoints"
      rows={slices && rows?.sort(byName)}
      keyOf={({ id }) => id}
      depthOf={({ endpoint }) => (endpoint ? 1 : 0)}
      columns={columns}
    />
  );
}

function nameOf({ object, endpoint }: Row) {
  const target = endpoint ? endpoint.targetRef && refTo(endpoint.targetRef) : refOf(object);
  const depth = endpoint ? 1 : 0;
  return (
    <span class="tree-name" style={{ "--depth": depth }} data-depth={depth}>
      <span class="kind">{target?.kind ?? "Address"}</span> {target ? <ObjectLink target={target} /> : endpoint?.addresses?.[0]}
      {!endpoint && <TerminatingBadge object={object} />}
    </span>
  );
}

function readinessOf({ object, endpoints, endpoint }: Row) {
  if (endpoint?.conditions?.terminating) return <Badge tone="muted">Terminating</Badge>;
  if (endpoint) return isReady(endpoint) ? <Badge tone="good">Ready</Badge> : <Badge tone="warn">Not Ready</Badge>;
  if (object.spec?.type === "ExternalName") return <Badge tone="muted">DNS alias</Badge>;
  if (endpoints.length === 0) return <Badge tone="bad">No endpoints</Badge>;
  const ready = endpoints.filter(isReady).length;
  return (
    <Badge tone={ready === 0 ? "bad" : ready < endpoints.length ? "warn" : "good"}>
      {ready}/{endpoints.length} ready
    </Badge>
  );
}

function addressOf({ object: { spec }, endpoint }: Row): string | undefined {
  return endpoint?.addresses?.join(", ") ?? (spec?.clusterIP === "None" ? "Headless" : (spec?.externalName ?? spec?.clusterIP));
}

function formatPort({ port, nodePort, protocol }: discoveryv1.EndpointPort & Pick<corev1.ServicePort, "nodePort">): string {
  return `${port ?? "*"}${nodePort ? `:${nodePort}` : ""}/${protocol}`;
}
