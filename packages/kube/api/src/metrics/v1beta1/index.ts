// What nodes and pods use right now; made when asked for, never stored. Columns as metrics-server has them.
import { column, defineResource, defineTable, name, Quantity } from "@lenj/apimachinery";
import type { metricsv1beta1 } from "@lenj/proto/k8s";

const computed = { verbs: ["get", "list"], storage: null } as const;

export const nodeMetrics = defineResource<metricsv1beta1.NodeMetrics>({
  gvk: { group: "metrics.k8s.io", version: "v1beta1", kind: "NodeMetrics" },
  plural: "nodes",
  singular: "",
  scope: "Cluster",
  ...computed,
  table: defineTable<metricsv1beta1.NodeMetrics>([
    name,
    [column("cpu"), ({ usage }) => usage?.["cpu"] ?? "0"],
    [column("memory"), ({ usage }) => usage?.["memory"] ?? "0"],
    [column("window"), ({ window }) => window ?? ""],
  ]),
});

export const podMetrics = defineResource<metricsv1beta1.PodMetrics>({
  gvk: { group: "metrics.k8s.io", version: "v1beta1", kind: "PodMetrics" },
  plural: "pods",
  singular: "",
  scope: "Namespaced",
  ...computed,
  table: defineTable<metricsv1beta1.PodMetrics>([
    name,
    [column("cpu"), (pod) => total(pod, "cpu")],
    [column("memory"), (pod) => total(pod, "memory")],
    [column("window"), ({ window }) => window ?? ""],
  ]),
});

function total({ containers = [] }: metricsv1beta1.PodMetrics, resource: string): string {
  return containers.reduce((sum, { usage }) => sum.add(Quantity.parse(usage?.[resource] ?? "0")), Quantity.zero).toString();
}
