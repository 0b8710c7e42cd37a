import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createServiceLBController } from "./controller.js";

const start = (range = "10.200.64.0/29") =>
  startTestCluster({ controllers: [createServiceLBController], config: { loadBalancerRange: range } });

const service = (name: string, spec: Partial<corev1.ServiceSpec> = {}): corev1.Service => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { namespace: "default", name },
  spec: { type: "LoadBalancer", ports: [{ port: 80 }], ...spec },
});

describe("load balancers", () => {
  it("have an address of their own, which is free again when they are gone", async () => {
    const cluster = await start();
    const { client, pass } = cluster;
    const ips = async () =>
      Object.fromEntries(
        (await client.list<corev1.Service>(resources.services, { namespace: "default" })).items
          .filter(({ spec }) => spec?.type === "LoadBalancer")
          .map(({ metadata, status }) => [metadata?.name, status?.loadBalancer?.ingress?.[0]?.ip]),
      );
    await Promise.all(["a", "b", "c"].map((name) => client.create(resources.services, service(name))));
    await client.create(resources.services, service("elsewhere", { loadBalancerClass: "example.com/other" }));
    await client.create(resources.services, service("exact", { loadBalancerIP: "10.200.64.6" }));
    await pass(1_000);
    const given = await ips();
    expect(new Set([given["a"], given["b"], given["c"]])).toEqual(new Set(["10.200.64.1", "10.200.64.2", "10.200.64.3"]));
    expect(given).toMatchObject({ exact: "10.200.64.6" });
    expect(given["elsewhere"]).toBeUndefined();

    // Two are left for three.
    await Promise.all(["d", "e", "f"].map((name) => client.create(resources.services, service(name))));
    await pass(1_000);
    const waiting = Object.entries(await ips()).find(([name, ip]) => name !== "elsewhere" && ip === undefined)?.[0] ?? "";
    const events = await client.list<corev1.Event>(resources.events, { namespace: "default" });
    expect(events.items.find(({ reason }) => reason === "SyncLoadBalancerFailed")?.message).toMatch(/no address is free/);
    await client.delete(resources.services, { namespace: "default", name: "a" });
    await pass(60_000);
    expect((await ips())[waiting]).toBe(given["a"]);
    await cluster.close();
  }, 60_000);

  it("are left alone when they are of another's class, whose controller has the same finalizer", async () => {
    const cluster = await start();
    const { client, pass } = cluster;
    const metadata = { namespace: "default", name: "elsewhere", finalizers: ["service.kubernetes.io/load-balancer-cleanup"] };
    await client.create(resources.services, { ...service("", { loadBalancerClass: "example.com/other" }), metadata });
    await pass(1_000);
    const found = await client.get<corev1.Service>(resources.services, metadata);
    expect([found.metadata?.finalizers, found.status?.loadBalancer?.ingress]).toEqual([metadata.finalizers, undefined]);
    await cluster.close();
  });

  it("give the address back before their finalizer goes when the type changes", async () => {
    const cluster = await start();
    const { client, pass } = cluster;
    const key = { namespace: "default", name: "a" };
    await client.create(resources.services, service("a"));
    await pass(1_000);
    const before = await client.get<corev1.Service>(resources.services, key);
    expect(before.metadata?.finalizers).toEqual(["service.kubernetes.io/load-balancer-cleanup"]);
    expect(before.status?.loadBalancer?.ingress).toEqual([{ ip: "10.200.64.1", ipMode: "VIP" }]);
    await client.patch(resources.services, key, { type: "merge", body: { spec: { type: "ClusterIP" } } });
    await pass(1_000);
    const after = await client.get<corev1.Service>(resources.services, key);
    expect(after.metadata?.finalizers).toBeUndefined();
    expect(after.status?.loadBalancer).toEqual({});
    await cluster.close();
  }, 60_000);
});
