// Nodes, with the share of their resources that pods have requested.
import { groupBy } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeView, PodView } from "../../model/messages.js";
import { nodeStatusOf } from "../../model/world.js";
import { useCluster, useObjects } from "../app/hooks.js";
import { filter } from "../app/router.js";
import { Badge, Page } from "../ui/basics.js";
import { type Column, Table } from "../ui/table.js";
import { ageColumn, byName, nameColumn, uidOf } from "./columns.js";

interface Row {
  readonly object: corev1.Node;
  readonly view: NodeView;
  readonly status: ReturnType<typeof nodeStatusOf>;
  readonly pods: readonly PodView[];
}

function usageColumn(title: string, resource: keyof NodeView["allocatable"], scale = 1, unit = ""): Column<Row> {
  const usedOf = ({ pods }: Row): number => pods.reduce((sum, { requests }) => sum + (resource === "pods" ? 1 : requests[resource]), 0);
  const format = (amount: number): number => Number((amount / scale).toFixed(2));
  const render = (row: Row) => (
    <span class="usage">
      {format(usedOf(row))} of {format(row.view.allocatable[resource])} {unit}
      <i style={{ "--share": usedOf(row) / row.view.allocatable[resource] || 0 }} />
    </span>
  );
  return { title, width: resource === "pods" ? 110 : 150, isOptional: resource !== "pods", render, sortBy: usedOf };
}

const addressOf = ({ object }: Row): string => object.status?.addresses?.[0]?.address ?? "";

const columns: readonly Column<Row>[] = [
  { ...nameColumn, widthMin: 130 },
  {
    title: "Status",
    width: 140,
    render: ({ status }) => <Badge tone={status.tone}>{status.text}</Badge>,
    sortBy: ({ status }) => status.text,
  },
  usageColumn("Pods", "pods"),
  usageColumn("CPU requests", "cpu"),
  usageColumn("Memory requests", "memory", 2 ** 30, "GiB"),
  { title: "Address", width: 160, isOptional: true, render: addressOf, sortBy: addressOf },
  {
    title: "Taints",
    width: 240,
    isOptional: true,
    render: ({ object }) => object.spec?.taints?.map(({ key, effect }) => `${key}:${effect}`).join(", "),
  },
  ageColumn,
];

export function Nodes() {
  const cluster = useCluster();
  const { value: nodes } = useObjects<corev1.Node>({ group: "", kind: "Node" });
  const views = new Map(cluster.nodes.value.map((view) => [view.name, view]));
  const podsByNode = groupBy(cluster.pods.value, ({ node, state }) => (state === "done" || state === "failed" ? "" : node));
  const rows = nodes
    ?.flatMap((object) => {
      const view = views.get(object.metadata?.name ?? "");
      return view ? { object, view, status: nodeStatusOf(view, cluster.status.value), pods: podsByNode.get(view.name) ?? [] } : [];
    })
    .filter(({ object, status }) => filter.value(object.metadata, status.text));
  return (
    <Page title="Nodes" description="The scheduler places pods by their requests, not by what they use.">
      <Table label="Nodes" rows={rows?.sort(byName)} keyOf={uidOf} columns={columns} />
    </Page>
  );
}
