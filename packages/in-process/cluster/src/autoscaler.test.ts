import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { type Cluster, startCluster } from "./index.js";

const deployment = (name: string, replicas: number, cpu: string, more = ""): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec: { ${more} containers: [{ name: web, image: "web:1", resources: { requests: { cpu: "${cpu}", memory: 1Gi } } }] }
`;

const agent = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchLabels: { app: agent } }
  template:
    metadata: { labels: { app: agent } }
    spec: { containers: [{ name: agent, image: "agent:1", resources: { requests: { cpu: 100m } } }] }
`;

const nodesOf = async (cluster: Cluster): Promise<string[]> =>
  (await cluster.client.list(resources.nodes)).items.map(({ metadata }) => metadata?.name ?? "").sort();
const areRunning = async (cluster: Cluster, count: number): Promise<boolean> =>
  (await cluster.pods("default")).filter(({ metadata, status }) => metadata?.labels?.["app"] !== "agent" && status?.phase === "Running")
    .length === count;
const messages = async (cluster: Cluster, reason: string): Promise<(string | undefined)[]> =>
  (await cluster.client.list<corev1.Event>(resources.events)).items
    .filter((event) => event.reason === reason)
    .map(({ message }) => message);

describe("node groups", () => {
  it("grow by the nodes that waiting pods need, say why, and shrink when these are gone", async () => {
    const nodeGroups = ["small,max=5,cpu=2,memory=4Gi", "large,max=2,cpu=8,memory=16Gi,label:disk=ssd,taint:big=yes:NoSchedule"];
    const cluster = await startCluster({ nodes: 1, nodeGroups });
    await cluster.apply(agent);
    // Four fit on the first node beside its agent, and two on each small one beside its own.
    await cluster.apply(deployment("web", 7, "800m"));
    await cluster.until("all pods", () => areRunning(cluster, 7));
    expect(await nodesOf(cluster)).toEqual(["node-1", "small-1", "small-2"]);
    expect(new Set(await messages(cluster, "TriggeredScaleUp"))).toEqual(new Set(["pod triggered scale-up: [{small 0->2 (max: 5)}]"]));

    const tolerant = "tolerations: [{ key: big, operator: Exists }], nodeSelector: { disk: ssd },";
    await cluster.apply(`${deployment("big", 1, "6", tolerant)}---${deployment("huge", 1, "9")}`);
    await cluster.until("the big one", () => areRunning(cluster, 8));
    expect(await nodesOf(cluster)).toEqual(["large-1", "node-1", "small-1", "small-2"]);
    expect(await messages(cluster, "NotTriggerScaleUp")).toEqual([
      "pod didn't trigger scale-up: 1 Insufficient cpu, 1 node(s) had untolerated taint(s)",
    ]);

    await cluster.apply(`${deployment("big", 0, "6", tolerant)}---${deployment("huge", 0, "9")}---${deployment("web", 2, "800m")}`);
    await cluster.until("the nodes to go", async () => (await nodesOf(cluster)).length === 1, "20m");
    await cluster.until("the pods that were moved", () => areRunning(cluster, 2), "10s");
    await cluster.close();
  }, 120_000);

  it("delete the Node of a stopped node although the first attempt fails", async () => {
    const cluster = await startCluster({ nodes: 1, nodeGroups: ["pool,max=1,cpu=8"] });
    await cluster.apply(deployment("web", 1, "6"));
    await cluster.until("the pod", () => areRunning(cluster, 1));
    const refusal = jest.fn(() => 500);
    cluster.intercept({ verb: "delete", resource: "nodes" }, refusal, { times: 1 });
    await cluster.apply(deployment("web", 0, "6"));
    await cluster.until("the node to go", async () => (await nodesOf(cluster)).length === 1, "20m");
    expect(refusal).toHaveBeenCalledTimes(1);
    await cluster.close();
  }, 120_000);

  it("keep their least size, and a node whose pods a budget protects", async () => {
    const cluster = await startCluster({ nodes: 1, nodeGroups: ["pool,min=1,max=3,cpu=2"] });
    await cluster.until("the first of the pool", async () => (await nodesOf(cluster)).includes("pool-1"));
    await cluster.apply(`${deployment("web", 6, "1")}---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 100%, selector: { matchLabels: { app: web } } }
`);
    await cluster.until("all pods", () => areRunning(cluster, 6));
    await cluster.apply(deployment("web", 3, "1"));
    await cluster.advance("5m");
    expect((await cluster.pods("default")).filter(({ metadata }) => metadata?.deletionTimestamp === undefined)).toHaveLength(3);
    await cluster.client.delete(
      { group: "policy", version: "v1", resource: "poddisruptionbudgets" },
      { namespace: "default", name: "web" },
    );
    await cluster.until("the pool at its least", async () => (await nodesOf(cluster)).length === 2, "30m");
    await cluster.close();
  }, 120_000);
});

it("ignores expendable pods, waits for a pod's delay, and notices when a pod becomes safe to evict", async () => {
  const cluster = await startCluster({ nodes: 1, nodeGroups: ["pool,max=2,cpu=16"] });
  const cordon = (unschedulable: boolean): Promise<unknown> =>
    cluster.client.patch(resources.nodes, { name: "node-1" }, { type: "merge", body: { spec: { unschedulable } } });
  await cordon(true);
  await cluster.apply(`apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: spare }
value: -100
---${deployment("spare", 1, "9", "priorityClassName: spare,")}---
apiVersion: v1
kind: Pod
metadata: { name: bare, annotations: { cluster-autoscaler.kubernetes.io/pod-scale-up-delay: 2m } }
spec: { containers: [{ name: web, image: "web:1" }] }
`);
  await cluster.advance("110s");
  expect(await nodesOf(cluster)).toEqual(["node-1"]);
  await cluster.until("both pods on the new node", () => areRunning(cluster, 2), "1m");
  await cordon(false);
  await cluster.advance("3m");
  expect(await nodesOf(cluster)).toEqual(["node-1", "pool-1"]);
  const body = { metadata: { annotations: { "cluster-autoscaler.kubernetes.io/safe-to-evict": "true" } } };
  await cluster.client.patch(resources.pods, { namespace: "default", name: "bare" }, { type: "merge", body });
  await cluster.until("the node to go", async () => (await nodesOf(cluster)).length === 1, "2m");
  await cluster.close();
}, 120_000);

it("keeps a node for as long as it is annotated with scale-down-disabled", async () => {
  const cluster = await startCluster({ nodes: 1, nodeGroups: ["pool,max=1,cpu=16"] });
  const annotate = (value: string | null): Promise<unknown> => {
    const body = { metadata: { annotations: { "cluster-autoscaler.kubernetes.io/scale-down-disabled": value } } };
    return cluster.client.patch(resources.nodes, { name: "pool-1" }, { type: "merge", body });
  };
  await cluster.apply(deployment("large", 1, "9"));
  await cluster.until("the pod on the new node", () => areRunning(cluster, 1), "1m");
  await cluster.advance("30s");
  await annotate("true");
  await cluster.client.delete(resources.deployments, { namespace: "default", name: "large" });
  await cluster.advance("5m");
  expect(await nodesOf(cluster)).toEqual(["node-1", "pool-1"]);
  await annotate(null);
  await cluster.until("the node to go", async () => (await nodesOf(cluster)).length === 1, "2m");
  await cluster.close();
}, 120_000);
