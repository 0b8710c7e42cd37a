import { apiErrorFromBody, intercept, resources } from "@lenj/client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createEndpointsController } from "../endpoints/controller.js";
import { createEndpointSliceController } from "./controller.js";

const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "web", namespace: "shop" },
  spec: { selector: { app: "web" }, ports: [{ port: 80 }] },
} as corev1.Service;

const pod = (name: string, ip: string): corev1.Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "shop", labels: { app: "web" } },
  spec: { nodeName: "n1", containers: [{ name: "c", image: "web:1" }] },
  status: { phase: "Running", podIPs: [{ ip }], conditions: [{ type: "Ready", status: "True" }] },
});

const start = (...endpoints: corev1.Endpoints[]): Promise<TestCluster> =>
  startTestCluster({
    controllers: [createEndpointSliceController, createEndpointsController],
    seed: async (client) => {
      await client.seed(resources.nodes, { metadata: { name: "n1" } });
      await client.seed(resources.endpoints, ...endpoints);
    },
  });
const slicesOf = ({ client }: TestCluster): discoveryv1.EndpointSlice[] =>
  client.objects<discoveryv1.EndpointSlice>(resources.endpointSlices);
const addressesOf = (cluster: TestCluster): unknown[] =>
  slicesOf(cluster).flatMap(({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => addresses));
const listed = ({ client }: TestCluster): unknown[] =>
  client
    .objects<corev1.Endpoints>(resources.endpoints)
    .flatMap(({ subsets }) => (subsets ?? []).flatMap(({ addresses }) => (addresses ?? []).map(({ ip }) => ip)));

describe("endpoint slices and endpoints of a Service", () => {
  it("follow its pods, and come back as they were when somebody changes them", async () => {
    const cluster = await start();
    const { client } = cluster;
    await client.create(resources.services, service);
    for (const [name, ip] of [
      ["a", "10.1.0.1"],
      ["b", "10.1.0.2"],
    ] as const)
      await client.seed(resources.pods, pod(name, ip));
    await cluster.pass(1_000);
    const both = ["10.1.0.1", "10.1.0.2"];
    expect([addressesOf(cluster), listed(cluster)]).toEqual([both, both]);
    const key = { namespace: "shop", name: slicesOf(cluster)[0]?.metadata?.name ?? "" };
    await client.patch(resources.endpointSlices, key, { type: "merge", body: { endpoints: [] } });
    await client.delete(resources.endpoints, { namespace: "shop", name: "web" });
    await cluster.pass(1_000);
    expect([addressesOf(cluster), listed(cluster)]).toEqual([both, both]);
    await client.delete(resources.pods, { namespace: "shop", name: "a" }, { gracePeriodSeconds: 0 });
    await cluster.pass(1_000);
    expect([addressesOf(cluster), listed(cluster)]).toEqual([["10.1.0.2"], ["10.1.0.2"]]);
    await cluster.close();
  });

  it("keep an unready pod that ends, until the next reconcile", async () => {
    const cluster = await start();
    const setStatus = async (status: corev1.PodStatus): Promise<void> => {
      const key = { namespace: "shop", name: "a" };
      await cluster.client.patch(resources.pods, key, { type: "merge", body: { status } }, { subresource: "status" });
      await cluster.pass(2_000);
    };
    await cluster.client.create(resources.services, service);
    await cluster.client.seed(resources.pods, pod("a", "10.1.0.1"));
    await setStatus({ conditions: [{ type: "Ready", status: "False" }] });
    expect(addressesOf(cluster)).toEqual(["10.1.0.1"]);
    await setStatus({ phase: "Failed" });
    const key = { namespace: "shop", name: "a" };
    await cluster.client.patch(resources.pods, key, { type: "merge", body: { metadata: { labels: { tier: "front" } } } });
    await cluster.pass(10_000);
    expect(addressesOf(cluster)).toEqual(["10.1.0.1"]);
    await cluster.client.seed(resources.pods, pod("b", "10.1.0.2"));
    await cluster.pass(1_000);
    expect(addressesOf(cluster)).toEqual(["10.1.0.2"]);
    await cluster.close();
  });

  it("are not written again while nothing changes", async () => {
    const cluster = await start();
    await cluster.client.create(resources.services, service);
    await cluster.client.seed(resources.pods, pod("a", "10.1.0.1"));
    await cluster.pass(1_000);
    const before = cluster.client.calls.length;
    await cluster.client.patch(
      resources.pods,
      { namespace: "shop", name: "a" },
      { type: "merge", body: { metadata: { annotations: { x: "y" } } } },
    );
    await cluster.pass(60_000);
    expect(cluster.client.calls.slice(before).filter(({ resource, verb }) => resource.startsWith("endpoint") && verb !== "watch")).toEqual(
      [],
    );
    await cluster.close();
  });
});

describe("Endpoints", () => {
  const key = { namespace: "shop", name: "web" };
  const byHand = (metadata: object = {}): corev1.Endpoints => ({
    metadata: { ...key, ...metadata },
    subsets: [{ addresses: [{ ip: "192.0.2.7" }], ports: [{ port: 80 }] }],
  });

  it("may be created before a Service without a selector, and are deleted with it", async () => {
    const cluster = await start();
    await cluster.client.create(resources.endpoints, byHand());
    await cluster.pass(1_000);
    await cluster.client.create<corev1.Service>(resources.services, { ...service, spec: { ports: [{ port: 80 }] } });
    await cluster.pass(1_000);
    expect(listed(cluster)).toEqual(["192.0.2.7"]);
    await cluster.client.delete(resources.services, key);
    await cluster.pass(1_000);
    expect(listed(cluster)).toEqual([]);
    await cluster.close();
  });

  it("without a Service are deleted when the controller starts, unless they are a leader election lock", async () => {
    const cluster = await start(byHand(), byHand({ name: "lock", annotations: { "control-plane.alpha.kubernetes.io/leader": "{}" } }));
    await cluster.pass(1_000);
    expect(cluster.client.objects(resources.endpoints).filter(({ metadata }) => metadata?.namespace === "shop")).toMatchObject([
      { metadata: { name: "lock" } },
    ]);
    await cluster.close();
  });

  it("are not created for an ExternalName Service with a selector", async () => {
    const cluster = await start();
    await cluster.client.create<corev1.Service>(resources.services, {
      ...service,
      spec: { ...service.spec, type: "ExternalName", externalName: "example.com" },
    });
    await cluster.pass(1_000);
    expect(cluster.writes()).toEqual(["create services/web"]);
    await cluster.close();
  });

  it("keep an edit until a pod changes, and carry the time of that change, as the slice does", async () => {
    const cluster = await start();
    const { client } = cluster;
    const times = (): unknown[] =>
      [...client.objects(resources.endpoints), ...slicesOf(cluster)].map(
        ({ metadata }) => metadata?.annotations?.["endpoints.kubernetes.io/last-change-trigger-time"],
      );
    const createdAt = (await client.create(resources.services, service)).metadata?.creationTimestamp;
    await cluster.pass(1_000);
    expect(times()).toEqual([createdAt, createdAt]);
    await client.patch(resources.endpoints, key, { type: "merge", body: { subsets: byHand().subsets } });
    await cluster.pass(10_000);
    expect(listed(cluster)).toEqual(["192.0.2.7"]);
    const lastTransitionTime = "2030-01-01T00:00:00Z";
    const ready = pod("a", "10.1.0.1");
    await client.seed(resources.pods, {
      ...ready,
      status: { ...ready.status, conditions: [{ type: "Ready", status: "True", lastTransitionTime }] },
    } as corev1.Pod);
    await cluster.pass(1_000);
    expect([listed(cluster), times()]).toEqual([["10.1.0.1"], [lastTransitionTime, lastTransitionTime]]);
    await client.delete(resources.pods, { ...key, name: "a" }, { gracePeriodSeconds: 0 });
    await cluster.pass(1_000);
    expect(times()).toEqual([undefined, undefined]);
    await cluster.close();
  });
});

it("a slice lists a pod only once its node exists, and keeps its name meanwhile", async () => {
  const cluster = await start();
  const { client } = cluster;
  await client.delete(resources.nodes, { name: "n1" });
  await client.create(resources.services, service);
  await client.seed(resources.pods, pod("a", "10.1.0.1"));
  await cluster.pass(1_000);
  const name = slicesOf(cluster)[0]?.metadata?.name;
  expect([addressesOf(cluster), listed(cluster)]).toEqual([[], ["10.1.0.1"]]);
  expect(client.objects<corev1.Event>(resources.events)).toMatchObject([
    { message: "Error updating Endpoint Slices for Service shop/web: skipping Pod a for Service shop/web: Node n1 Not Found" },
  ]);
  await client.create(resources.nodes, { metadata: { name: "n1" } });
  await cluster.pass(100);
  expect(slicesOf(cluster)).toMatchObject([{ metadata: { name }, endpoints: [{ addresses: ["10.1.0.1"] }] }]);
  await cluster.close();
});

it("says why a Service has no topology aware hints, also if no slice changes", async () => {
  const { client, pass, close } = await start();
  await client.create(resources.services, service);
  await pass(1_000);
  const body = { metadata: { annotations: { "service.kubernetes.io/topology-mode": "Auto" } } };
  await client.patch(resources.services, { namespace: "shop", name: "web" }, { type: "merge", body });
  await pass(1_000);
  expect(client.objects(resources.events)).toMatchObject([{ reason: "TopologyAwareHintsDisabled" }]);
  await close();
});

it("does not look at a Service without hints again when a node changes", async () => {
  const { client, pass, close } = await start();
  await client.seed(resources.pods, pod("a", "10.1.0.1"));
  const annotations = { "service.kubernetes.io/topology-mode": "Auto" };
  await client.create(resources.services, { ...service, metadata: { ...service.metadata, annotations } });
  await pass(5_000);
  const before = client.objects(resources.endpointSlices);
  const body = { metadata: { labels: { "topology.kubernetes.io/zone": "north" } } };
  await client.patch(resources.nodes, { name: "n1" }, { type: "merge", body });
  await pass(5_000);
  expect(client.objects(resources.endpointSlices)).toEqual(before);
  await close();
});

it("retries a slice after 1, 2, 4 seconds and so on, 15 times", async () => {
  const attemptsMs: number[] = [];
  const { client, pass, close } = await startTestCluster({
    controllers: [createEndpointSliceController],
    between: (inner, clock) =>
      intercept(inner, {
        unary: (request) => {
          if (request.verb !== "create" || request.resource.resource !== "endpointslices") return request.send(inner);
          attemptsMs.push(clock.monotonicMs());
          return Promise.reject(apiErrorFromBody(403, ""));
        },
      }),
  });
  await client.create(resources.services, service);
  await pass(9_000_000);
  const gaps = attemptsMs.slice(1).map((atMs, position) => (atMs - (attemptsMs[position] ?? 0)) / 1_000);
  expect(gaps).toEqual([1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_000, 1_000, 1_000, 1_000, 1_000]);
  await close();
});
