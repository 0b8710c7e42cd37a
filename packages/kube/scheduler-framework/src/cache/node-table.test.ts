import type { corev1 } from "@lenj/proto/k8s";
import { node, pod } from "../testing/cluster.js";
import { NodeTable } from "./node-table.js";

it("knows a pod by its new labels, and the node's room as before", () => {
  const table = new NodeTable();
  const wanted = pod({ name: "web", labels: { app: "web" }, requests: { cpu: "300m" } });
  table.putNode(node("a").node);
  table.place("web", "a", wanted);
  const [before] = table.nodes;
  const seen = table.count;
  // As the api-server does when it binds a pod.
  const labels = { app: "web", "topology.kubernetes.io/zone": "north" };
  const bound: corev1.Pod = { ...wanted, metadata: { ...wanted.metadata, labels } };
  table.place("web", "a", bound);
  expect([...table.families.all()].map(({ example, nodes }) => [example.metadata?.labels, [...nodes]])).toEqual([[labels, [["a", 1]]]]);
  expect(table.since(seen)).toEqual([]);
  const [after] = table.nodes;
  expect(after?.pods.map((placed) => placed.pod)).toEqual([bound]);
  expect(after?.requested).toEqual(before?.requested);
  // NT2.
  expect(before?.pods.map((placed) => placed.pod)).toEqual([wanted]);
  expect(table.remove("web")).toBe(true);
  expect([table.node("a")?.requested.milliCPU, [...table.families.all()]]).toEqual([0, []]);
});

it("frees what a pod gave up in a resize that no condition announced", () => {
  const table = new NodeTable();
  table.putNode(node("a").node);
  const taken = ["900m", "100m"].map((cpu) => {
    const status = {
      containerStatuses: [{ name: "c", ready: true, restartCount: 0, image: "", imageID: "", resources: { requests: { cpu } } }],
    };
    table.place("web", "a", { ...pod({ requests: { cpu: "100m" } }), status });
    return table.node("a")?.requested.milliCPU;
  });
  expect(taken).toEqual([900, 100]);
});
