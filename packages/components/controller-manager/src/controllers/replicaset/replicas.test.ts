import { intercept, type KubeObject, resources } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createReplicationController } from "../replication/controller.js";
import { createReplicaSetController } from "./controller.js";

const template = { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image: "web:1" }] } };
const key = { namespace: "shop", name: "web" };
const kinds = [
  {
    kind: "ReplicaSet",
    create: createReplicaSetController,
    resource: resources.replicaSets,
    selector: { matchLabels: { app: "web" } },
  },
  {
    kind: "ReplicationController",
    create: createReplicationController,
    resource: resources.replicationControllers,
    selector: { app: "web" },
  },
];

const pods = ({ client }: TestCluster) => client.objects<corev1.Pod>(resources.pods);
const eventsOf = ({ client }: TestCluster) => client.objects<corev1.Event>(resources.events).map(({ reason }) => reason);

describe.each(kinds)("$kind controller", ({ kind, create, resource, selector }) => {
  const start = async (replicas: number, seed: KubeObject[] = []): Promise<TestCluster> => {
    const cluster = await startTestCluster({ controllers: [create], seed: (client) => client.seed(resources.pods, ...seed) });
    await cluster.client.create(resource, { metadata: key, spec: { replicas, selector, template } } as KubeObject);
    await cluster.pass(1_000);
    return cluster;
  };
  const statusOf = ({ client }: TestCluster) => client.objects<appsv1.ReplicaSet>(resource)[0]?.status;

  it("makes the pods that are missing, and says so", async () => {
    const cluster = await start(3);
    expect(pods(cluster)).toHaveLength(3);
    expect(pods(cluster)[0]?.metadata).toMatchObject({
      labels: { app: "web" },
      ownerReferences: [{ kind, name: "web", controller: true }],
    });
    expect(statusOf(cluster)).toMatchObject({ replicas: 3, fullyLabeledReplicas: 3, observedGeneration: 1 });
    await cluster.pass(5_000);
    expect(eventsOf(cluster)).toContain("SuccessfulCreate");
    const before = cluster.client.calls.length;
    await cluster.pass(600_000);
    expect(cluster.client.calls.slice(before).filter(({ verb }) => verb !== "watch")).toEqual([]);
    await cluster.close();
  });

  it("deletes what is too much, adopts orphans and lets go of what it does not select", async () => {
    const orphan: corev1.Pod = { metadata: { name: "orphan", namespace: "shop", labels: { app: "web" } }, spec: template.spec };
    const cluster = await start(2, [orphan]);
    expect(pods(cluster)).toHaveLength(2);
    expect(pods(cluster).find(({ metadata }) => metadata?.name === "orphan")?.metadata?.ownerReferences).toMatchObject([{ kind }]);
    await cluster.client.patch(
      resources.pods,
      { namespace: "shop", name: "orphan" },
      { type: "merge", body: { metadata: { labels: { app: "x" } } } },
    );
    await cluster.pass(1_000);
    expect(pods(cluster)).toHaveLength(3);
    expect(pods(cluster).find(({ metadata }) => metadata?.name === "orphan")?.metadata?.ownerReferences ?? []).toEqual([]);
    await cluster.client.patch(resource, key, { type: "merge", body: { spec: { replicas: 0 } } });
    await cluster.pass(1_000);
    expect(pods(cluster).map(({ metadata }) => metadata?.name)).toEqual(["orphan"]);
    await cluster.close();
  });

  it("reports the new generation with the pods that it found, before it counts those that it made", async () => {
    const cluster = await start(2);
    const stored = cluster.client.calls.filter(({ subresource }) => subresource === "status");
    expect(stored.map(({ object }) => (object as appsv1.ReplicaSet).status?.replicas ?? 0)).toEqual([0, 2]);
    await cluster.close();
  });

  it("keeps a pod that has ended, whatever its labels become", async () => {
    const cluster = await start(1);
    const pod = { ...key, name: pods(cluster)[0]?.metadata?.name ?? "" };
    await cluster.client.patch(resources.pods, pod, { type: "merge", body: { status: { phase: "Failed" } } }, { subresource: "status" });
    await cluster.client.patch(resources.pods, pod, { type: "merge", body: { metadata: { labels: { app: "x" } } } });
    await cluster.pass(1_000);
    expect(pods(cluster).map(({ metadata }) => metadata?.ownerReferences?.length)).toEqual([1, 1]);
    await cluster.close();
  });

  it("without a Deployment, deletes the youngest pod, however crowded the other nodes are", async () => {
    const on = (name: string, nodeName: string, creationTimestamp: string): corev1.Pod => ({
      metadata: { ...key, name, labels: { app: "web" }, creationTimestamp },
      spec: { ...template.spec, nodeName, terminationGracePeriodSeconds: 0 },
    });
    const cluster = await start(3, [
      on("a", "n1", "2020-01-01T00:00:00Z"),
      on("b", "n1", "2020-01-01T00:00:00Z"),
      on("c", "n2", "2025-12-31T00:00:00Z"),
    ]);
    await cluster.client.patch(resource, key, { type: "merge", body: { spec: { replicas: 2 } } });
    cluster.writes();
    await cluster.pass(1_000);
    expect(cluster.client.calls.filter(({ verb }) => verb === "delete").map(({ name }) => name)).toEqual(["c"]);
    await cluster.close();
  });

  it("says in its status that pods are refused, and takes it back when they are not", async () => {
    let isRefusing = true;
    const cluster = await startTestCluster({ controllers: [create] });
    cluster.client.onCall = ({ verb, resource: named }) => {
      if (isRefusing && verb === "create" && named === "pods") throw new Error("exceeded quota");
    };
    await cluster.client.create(resource, { metadata: key, spec: { replicas: 5, selector, template } } as KubeObject);
    await cluster.pass();
    expect(statusOf(cluster)?.conditions).toMatchObject([{ type: "ReplicaFailure", reason: "FailedCreate", message: "exceeded quota" }]);
    isRefusing = false;
    await cluster.pass(10_000);
    expect(pods(cluster)).toHaveLength(5);
    expect(statusOf(cluster)?.conditions ?? []).toEqual([]);
    await cluster.close();
  });

  it("replaces a deleted pod without a delay", async () => {
    const cluster = await start(1);
    await cluster.client.delete(resources.pods, { ...key, name: pods(cluster)[0]?.metadata?.name ?? "" });
    await cluster.pass();
    expect(pods(cluster)).toHaveLength(1);
    await cluster.close();
  });

  it("does not replace the pods that its own deletion has orphaned, while its cache lags", async () => {
    const cluster = await startTestCluster({
      controllers: [create],
      between: (client) =>
        intercept(client, {
          unary: (request) => request.send(client),
          async *watch(request) {
            for await (const event of request.send(client)) if (event.type !== "DELETED") yield event;
          },
        }),
    });
    await cluster.client.create(resource, { metadata: key, spec: { replicas: 1, selector, template } } as KubeObject);
    await cluster.pass(1_000);
    await cluster.client.delete(resource, key, { propagationPolicy: "Background" });
    const orphan = { ...key, name: pods(cluster)[0]?.metadata?.name ?? "" };
    await cluster.client.patch(resources.pods, orphan, { type: "merge", body: { metadata: { ownerReferences: null } } });
    cluster.writes();
    await cluster.pass(1_000);
    expect(cluster.writes()).toEqual([]);
    await cluster.close();
  });
});

it.each([
  [true, "young"],
  [false, "old"],
])("with PodDeletionCost=%s, a ReplicaSet keeps the %s pod if the young one costs more", async (isOn, kept) => {
  const podNamed = (name: string, year: number, cost: string): KubeObject => ({
    ...template,
    metadata: {
      ...template.metadata,
      namespace: "shop",
      name,
      creationTimestamp: `${year}-01-01T00:00:00Z`,
      annotations: { "controller.kubernetes.io/pod-deletion-cost": cost },
    },
  });
  const cluster = await startTestCluster({
    controllers: [createReplicaSetController],
    gates: { PodDeletionCost: isOn },
    seed: (client) => client.seed(resources.pods, podNamed("old", 1990, "1"), podNamed("young", 2025, "2")),
  });
  const spec = { replicas: 1, selector: { matchLabels: { app: "web" } }, template };
  await cluster.client.create(resources.replicaSets, { metadata: key, spec } as KubeObject);
  await cluster.pass(1_000);
  expect(pods(cluster).map(({ metadata }) => metadata?.name)).toEqual([kept]);
  await cluster.close();
});

it("creates no pod without labels", async () => {
  const cluster = await startTestCluster({ controllers: [createReplicaSetController] });
  const spec = { selector: { matchExpressions: [{ key: "app", operator: "DoesNotExist" }] }, template: { spec: template.spec } };
  await cluster.client.create(resources.replicaSets, { metadata: key, spec } as KubeObject);
  await cluster.pass(1_000);
  expect(pods(cluster)).toEqual([]);
  expect(cluster.client.objects(resources.replicaSets)).toMatchObject([
    { status: { conditions: [{ reason: "FailedCreate", message: "unable to create pods, no labels" }] } },
  ]);
  await cluster.close();
});

it("does not count a pod of another namespace that names it as its controller", async () => {
  const cluster = await startTestCluster({ controllers: [createReplicaSetController] });
  const spec = { replicas: 0, selector: { matchLabels: { app: "web" } }, template };
  const { metadata } = await cluster.client.create(resources.replicaSets, { metadata: key, spec } as KubeObject);
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: metadata?.uid ?? "", controller: true }];
  await cluster.client.seed(resources.pods, { metadata: { ...template.metadata, namespace: "default", name: "copy", ownerReferences } });
  await cluster.client.patch(resources.replicaSets, key, { type: "merge", body: { spec: { replicas: 1 } } });
  await cluster.pass(1_000);
  expect(pods(cluster).map((pod) => pod.metadata?.namespace)).toEqual(["default", "shop"]);
  await cluster.close();
});
