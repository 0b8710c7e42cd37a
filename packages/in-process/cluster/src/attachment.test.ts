// A ReadWriteOnce volume of Lenj's provisioner is on one node at a time: the attach-detach controller and the kubelets together.
// Source: kubernetes.io, "Persistent Volumes" and "Node Shutdowns".
import type { corev1 } from "@lenj/proto/k8s";
import { type Cluster, resources, startCluster } from "./index.js";

let cluster: Cluster;
afterEach(() => cluster.close());

async function start(accessMode = "ReadWriteOnce"): Promise<void> {
  cluster = await startCluster({ nodes: 3 });
  const spec = { accessModes: [accessMode], resources: { requests: { storage: "1Gi" } } };
  await settle({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec });
}

async function settle(...objects: object[]): Promise<void> {
  await cluster.apply(objects);
  await cluster.advance("15s");
}

const podSpec = (nodeName: string) => ({
  nodeName,
  containers: [{ name: "app", image: "lenj.local/web:1", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
});
const pod = (name: string, nodeName: string) => ({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: podSpec(nodeName) });
const deployment = (nodeName: string, type: string) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web" },
  spec: {
    strategy: { type },
    selector: { matchLabels: { app: "web" } },
    template: { metadata: { labels: { app: "web" } }, spec: podSpec(nodeName) },
  },
});
const remove = (name: string, options = {}) => cluster.client.delete(resources.pods, { namespace: "default", name }, options);
const runningOn = async () =>
  (await cluster.pods("default")).flatMap(({ spec, status }) => (status?.phase === "Running" ? [spec?.nodeName] : [])).sort();
const warnings = async () =>
  (await cluster.client.list<corev1.Event>(resources.events)).items.flatMap(({ type, reason, message }) =>
    type === "Warning" ? [`${reason}: ${message}`] : [],
  );

it("lets the pods of one node share a volume, and moves it after the last has gone", async () => {
  await start();
  await settle(pod("a", "node-1"), pod("b", "node-1"));
  await settle(pod("c", "node-2"));
  await remove("a");
  await cluster.advance("10m");
  expect(await runningOn()).toEqual(["node-1"]);
  expect(await warnings()).toEqual([
    expect.stringMatching(/^FailedAttachVolume: Waiting for detach for volume "pvc-.*" Volume is already used by pod\(s\) a, b$/),
  ]);
  await remove("b");
  await cluster.advance("3s");
  expect(await runningOn()).toEqual(["node-2"]);
});

it.each([
  ["ReadWriteOnce", ["node-1", "node-2", "node-3"], 1],
  ["ReadWriteMany", ["node-1", "node-2", "node-3"], 3],
  ["ReadOnlyMany", ["node-1", "node-2", "node-3"], 3],
  ["ReadWriteOncePod", ["node-1", "node-1", "node-2"], 1],
])("gives a %s volume that pods on %j ask for at once to %d", async (mode, nodes, count) => {
  await start(mode);
  await settle(...nodes.map((node, index) => pod(`pod-${index}`, node)));
  expect(await runningOn()).toHaveLength(count);
});

it.each([
  ["RollingUpdate", "node-1"],
  ["Recreate", "node-2"],
])("leaves a Deployment on a move with the strategy %s running on %s", async (strategy, node) => {
  await start();
  await settle(deployment("node-1", strategy));
  await settle(deployment("node-2", strategy));
  expect(await runningOn()).toEqual([node]);
});

describe("a volume that another node waits for", () => {
  beforeEach(async () => {
    await start();
    await settle(pod("old", "node-2"));
    await settle(pod("new", "node-1"));
  });
  const hasMoved = async () => (await runningOn()).includes("node-1");

  it("stays across restarts of the controller manager and the node", async () => {
    await cluster.inject({ type: "kill", target: "controller-manager-1" });
    await cluster.inject({ type: "power-off", target: "node-2" }, { for: "10s" });
    await cluster.advance("2m");
    expect(await runningOn()).toEqual(["node-2"]);
  });

  it("leaves a lost node only six minutes after its pod is gone", async () => {
    cluster.powerOff("node-2");
    await cluster.advance("20m");
    expect(await hasMoved()).toBe(false);
    await remove("old", { gracePeriodSeconds: 0 });
    await cluster.advance("355s");
    expect(await hasMoved()).toBe(false);
    await cluster.advance("10s");
    expect(await hasMoved()).toBe(true);
  });

  it("leaves a deleted node only six minutes after its pod is gone", async () => {
    cluster.powerOff("node-2");
    await cluster.client.delete(resources.nodes, { name: "node-2" });
    await remove("old", { gracePeriodSeconds: 0 });
    await cluster.advance("355s");
    expect(await hasMoved()).toBe(false);
    await cluster.advance("20s");
    expect(await hasMoved()).toBe(true);
  });

  const taints = [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }];
  it.each<[string, () => unknown]>([
    ["is out of service", () => cluster.client.patch(resources.nodes, { name: "node-2" }, { type: "merge", body: { spec: { taints } } })],
    ["returns without the pod", () => remove("old", { gracePeriodSeconds: 0 }).then(() => cluster.powerOn("node-2"))],
  ])("leaves a lost node that %s", async (_, act) => {
    cluster.powerOff("node-2");
    await cluster.advance("1m");
    await act();
    await cluster.advance("30s");
    expect(await hasMoved()).toBe(true);
  });
});
