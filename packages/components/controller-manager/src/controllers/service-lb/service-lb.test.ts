import { resources } from "@lenj/client";
import type { corev1, rbacv1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createServiceLBController } from "./controller.js";
import { CLEANUP_FINALIZER, planBalancer } from "./plan.js";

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

  it("stay pending, and say why, without IPv4", () => {
    const object = { ...service("a", { ipFamilies: ["IPv6"] }), metadata: { finalizers: [CLEANUP_FINALIZER] } };
    expect(planBalancer({ object, address: "10.200.64.1" })).toEqual({
      problem: expect.stringContaining("only IPv4"),
      events: [expect.objectContaining({ type: "Warning", reason: "SyncLoadBalancerFailed" })],
    });
  });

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

describe("beside another load balancer", () => {
  const finalizer = "service.kubernetes.io/load-balancer-cleanup";
  const key = (name: string) => ({ namespace: "default", name });
  const statusRule = { apiGroups: [""], resources: ["services/status"], verbs: ["update"] };

  /** One role for each rule. */
  async function install({ client, pass }: TestCluster, ...rules: rbacv1.PolicyRule[]): Promise<void> {
    await client.create(resources.serviceAccounts, { metadata: key("balancer") });
    for (const [at, rule] of rules.entries()) {
      const metadata = { name: `balancer-${at}` };
      const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", ...metadata };
      const subjects = [{ kind: "ServiceAccount", ...key("balancer") }];
      await client.create<rbacv1.ClusterRoleBinding>(resources.clusterRoleBindings, { metadata, roleRef, subjects });
      await client.create<rbacv1.ClusterRole>(resources.clusterRoles, { metadata, rules: [rule] });
    }
    await pass(1_000);
  }

  async function stateOf({ client, pass }: TestCluster, name: string): Promise<unknown[]> {
    await pass(1_000);
    const { metadata, status } = await client.get<corev1.Service>(resources.services, key(name));
    return [...(status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip), ...(metadata?.finalizers ?? [])];
  }

  const assign = ({ client }: TestCluster, name: string, ip: string) =>
    client.patch(
      resources.services,
      key(name),
      { type: "merge", body: { status: { loadBalancer: { ingress: [{ ip }] } } } },
      { subresource: "status" },
    );

  it("leave all Services to it from when it has its rights until its account is gone, and say so", async () => {
    const cluster = await start();
    const { client } = cluster;
    await client.create(resources.services, service("early"));
    expect(await stateOf(cluster, "early")).toEqual(["10.200.64.1", finalizer]);
    await install(cluster, statusRule);
    const late = await client.create(resources.services, service("late"));
    expect([await stateOf(cluster, "early"), await stateOf(cluster, "late")]).toEqual([[], []]);
    expect((await client.get(resources.services, key("late"))).metadata?.resourceVersion).toBe(late.metadata?.resourceVersion);
    const { items } = await client.list<corev1.Event>(resources.events, { namespace: "default" });
    const told = items.filter(({ reason }) => reason === "LeftToOtherLoadBalancer");
    expect(told.map(({ involvedObject }) => involvedObject?.name).sort()).toEqual(["early", "late"]);
    expect(told[0]?.message).toContain("service account default/balancer");

    await assign(cluster, "late", "10.200.64.5");
    expect(await stateOf(cluster, "late")).toEqual(["10.200.64.5"]);
    await client.delete(resources.services, key("late"));
    await client.delete(resources.serviceAccounts, key("balancer"));
    expect(await stateOf(cluster, "early")).toEqual(["10.200.64.1", finalizer]);
    await cluster.close();
  }, 60_000);

  it.each([
    ["an operator", { apiGroups: [""], resources: ["services"], verbs: ["*"] }],
    ["an ingress controller", { apiGroups: ["networking.k8s.io"], resources: ["ingresses/status"], verbs: ["patch"] }],
    ["an administrator", { apiGroups: ["*"], resources: ["*"], verbs: ["*"] }],
  ])("do not take %s for one", async (_, rule) => {
    const cluster = await start();
    await install(cluster, rule, statusRule);
    await cluster.client.create(resources.services, service("a"));
    expect(await stateOf(cluster, "a")).toEqual(["10.200.64.1", finalizer]);
    await cluster.close();
  });

  it("notice it by its first address, and remove only their own finalizers", async () => {
    const cluster = await start();
    const { client } = cluster;
    for (const name of ["a", "b"]) await client.create(resources.services, service(name));
    expect(await stateOf(cluster, "a")).toContain(finalizer);
    await assign(cluster, "a", "203.0.113.1");
    await client.create(resources.services, { ...service(""), metadata: { ...key("guarded"), finalizers: [finalizer] } });
    expect([await stateOf(cluster, "a"), await stateOf(cluster, "b"), await stateOf(cluster, "guarded")]).toEqual([
      ["203.0.113.1"],
      [],
      [finalizer],
    ]);
    await cluster.close();
  }, 60_000);
});
