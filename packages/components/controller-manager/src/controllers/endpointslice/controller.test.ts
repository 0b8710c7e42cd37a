import { resources } from "@lenj/client";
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

const start = (): Promise<TestCluster> => startTestCluster({ controllers: [createEndpointSliceController, createEndpointsController] });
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
