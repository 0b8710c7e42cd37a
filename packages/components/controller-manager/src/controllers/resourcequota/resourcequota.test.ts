import { parseAmounts } from "@lenj/api/quota";
import { apiErrorFromBody, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createResourceQuotaController } from "./controller.js";
import { BOOKING_MS, planQuota, RECOUNT_MS } from "./plan.js";

describe("planQuota()", () => {
  const object: corev1.ResourceQuota = {
    spec: { hard: { pods: "9", secrets: "3" } },
    status: { hard: { pods: "5", services: "1" }, used: { pods: "4", services: "1" } },
  };
  const plan = (pods: string, bookedMsAgo?: number): unknown[] => {
    const { status, requeueAfterMs } = planQuota({ object, counted: parseAmounts({ pods, secrets: "2" }), bookedMsAgo });
    return [status?.(undefined, []), requeueAfterMs];
  };

  it("limits what the spec limits now, and counts what there is", () => {
    expect(plan("3")).toEqual([{ hard: { pods: "9", secrets: "3" }, used: { pods: "3", secrets: "2" } }, RECOUNT_MS]);
  });

  it("gives nothing back while a cache may lack what was just booked", () => {
    expect(plan("3", 400)).toEqual([expect.objectContaining({ used: { pods: "4", secrets: "2" } }), BOOKING_MS - 400]);
    expect(plan("3", BOOKING_MS)).toEqual([expect.objectContaining({ used: { pods: "3", secrets: "2" } }), RECOUNT_MS]);
    expect(plan("6", 400)).toEqual([expect.objectContaining({ used: { pods: "6", secrets: "2" } }), RECOUNT_MS]);
  });
});

describe("resource quota controller", () => {
  it("counts the devices that claims request, by class", async () => {
    const claims = { group: "resource.k8s.io", version: "v1", resource: "resourceclaims" };
    const served = { ...claims, kind: "ResourceClaim", namespaced: true, verbs: ["create", "delete", "list", "watch"], subresources: [] };
    const cluster = await startTestCluster({
      controllers: [createResourceQuotaController],
      discover: () => ({ resources: [served], stale: [] }),
    });
    const { client } = cluster;
    const used = () => client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0]?.status?.used;
    const [metadata, name] = [{ name: "q", namespace: "shop" }, "fast.deviceclass.resource.k8s.io/devices"];
    await client.seed(resources.resourceQuotas, { metadata, spec: { hard: { [name]: "9" } } });
    await cluster.pass(1_000);
    expect(used()).toEqual({ [name]: "0" });
    await client.seed(claims, {
      metadata,
      spec: { devices: { requests: [{ name: "r", exactly: { deviceClassName: "fast", count: 5 } }] } },
    });
    await cluster.pass(RECOUNT_MS);
    expect(used()).toEqual({ [name]: "5" });
    await client.delete(claims, metadata);
    await cluster.pass(2_000);
    expect(used()).toEqual({ [name]: "0" });
    await cluster.close();
  });

  it("counts the rest, in every namespace, while one resource cannot be watched", async () => {
    const { client, controllers, pass, close } = await startTestCluster({ controllers: [createResourceQuotaController] });
    client.onCall = ({ verb, resource }) => {
      if (verb === "watch" && resource === "secrets") throw apiErrorFromBody(500, "");
    };
    const used = () => client.objects<corev1.ResourceQuota>(resources.resourceQuotas).map(({ status }) => status?.used);
    for (const namespace of "abcdef")
      await client.seed(resources.resourceQuotas, { metadata: { namespace, name: "q" }, spec: { hard: { pods: "2", secrets: "9" } } });
    await pass(60_000);
    expect(used()).toEqual(Array(6).fill({ pods: "0" }));
    expect(controllers[0]?.failing?.()).toMatchObject(Array(6).fill({ error: "cannot list secrets", isClusterFault: false }));
    client.onCall = undefined;
    await pass(60_000);
    expect(used()).toEqual(Array(6).fill({ pods: "0", secrets: "0" }));
    await close();
  });

  it("frees no room because of a cache that has lost its watch", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createResourceQuotaController] });
    const quota = () => client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0];
    const metadata = (name: string) => ({ name, namespace: "shop" });
    client.onCall = ({ verb, resource }) => {
      if (verb === "watch" && resource === "pods") throw apiErrorFromBody(500, "");
    };
    client.breakWatches();
    await pass(1_000);
    await client.seed(resources.pods, { metadata: metadata("a") });
    await client.seed(resources.resourceQuotas, { metadata: metadata("q"), spec: { hard: { pods: "2" } } });
    await pass(5_000);
    expect(quota()?.status?.used).toEqual({ pods: "1" });
    // What admission does for a second pod.
    await client.update(
      resources.resourceQuotas,
      { ...quota(), status: { hard: { pods: "2" }, used: { pods: "2" } } },
      { subresource: "status" },
    );
    await client.seed(resources.pods, { metadata: metadata("b") });
    await pass(2 * RECOUNT_MS);
    expect(quota()?.status?.used).toEqual({ pods: "2" });
    await client.delete(resources.pods, metadata("a"));
    client.onCall = undefined;
    await pass(60_000);
    expect(quota()?.status?.used).toEqual({ pods: "1" });
    await close();
  });

  it("keeps what was booked for a failed create until a pod ends", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createResourceQuotaController] });
    const quota = () => client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0];
    const [metadata, hard] = [{ namespace: "shop", name: "a" }, { pods: "2" }];
    await client.seed(resources.pods, { metadata });
    await client.seed(resources.resourceQuotas, { metadata, spec: { hard } });
    await pass(1_000);
    await client.update(resources.resourceQuotas, { ...quota(), status: { hard, used: hard } }, { subresource: "status" });
    await pass(60_000);
    expect(quota()?.status?.used).toEqual({ pods: "2" });
    await client.patch(resources.pods, metadata, { type: "merge", body: { status: { phase: "Failed" } } }, { subresource: "status" });
    await pass(1_000);
    expect(quota()?.status?.used).toEqual({ pods: "0" });
    await close();
  });

  it("follows a resource whose informer was stopped, as when its CRD is deleted and created again", async () => {
    const { client, context, pass, close } = await startTestCluster({ controllers: [createResourceQuotaController] });
    const metadata = { namespace: "shop", name: "q" };
    await client.seed(resources.resourceQuotas, { metadata, spec: { hard: { secrets: "9" } } });
    await pass(1_000);
    context.informers.forget(resources.secrets);
    await client.seed(resources.secrets, { metadata });
    await pass(RECOUNT_MS);
    expect(client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0]?.status?.used).toEqual({ secrets: "1" });
    await close();
  });

  it("counts objects of any resource, and follows them", async () => {
    const cluster = await startTestCluster({ controllers: [createResourceQuotaController] });
    const { client } = cluster;
    const status = () => client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0]?.status;
    const metadata = (name: string) => ({ name, namespace: "shop" });
    await client.seed(resources.secrets, { metadata: metadata("a") });
    await client.seed(resources.secrets, { metadata: { name: "a", namespace: "elsewhere" } });
    const hard = { pods: "2", secrets: "9", "count/deployments.apps": "1", "count/widgets.example.com": "1" };
    await client.seed(resources.resourceQuotas, { metadata: metadata("q"), spec: { hard } });
    await cluster.pass(1_000);
    expect(status()).toEqual({ hard, used: { pods: "0", secrets: "1", "count/deployments.apps": "0" } });
    await client.seed(resources.pods, { metadata: metadata("p") });
    await client.seed(resources.deployments, { metadata: metadata("d") });
    await cluster.pass(RECOUNT_MS);
    expect(status()?.used).toMatchObject({ pods: "1", "count/deployments.apps": "1" });
    await client.delete(resources.pods, metadata("p"));
    await client.delete(resources.secrets, metadata("a"));
    await cluster.pass(2_000);
    expect(status()?.used).toMatchObject({ pods: "0", secrets: "0", "count/deployments.apps": "1" });
    await cluster.close();
  });

  it("does not count Events", async () => {
    const served = { ...resources.events, kind: "Event", namespaced: true, verbs: ["create", "delete", "list", "watch"], subresources: [] };
    const discover = () => ({ resources: [served], stale: [] });
    const { client, pass, close } = await startTestCluster({ controllers: [createResourceQuotaController], discover });
    const hard = { "count/events": "1" };
    await client.seed(resources.resourceQuotas, { metadata: { name: "q", namespace: "shop" }, spec: { hard } });
    await pass(1_000);
    expect(client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0]?.status).toEqual({ hard });
    await close();
  });

  it("frees a node port at once only if its Service changes its type", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createResourceQuotaController] });
    const metadata = { name: "q", namespace: "shop" };
    const ports = [80, 81].map((port) => ({ name: `p${port}`, port }));
    await client.create<corev1.Service>(resources.services, { metadata, spec: { type: "NodePort", ports } });
    await client.seed(resources.resourceQuotas, { metadata, spec: { hard: { "services.nodeports": "9" } } });
    const usedAfter = async (spec: object): Promise<unknown> => {
      await pass(2_000);
      await client.patch(resources.services, metadata, { type: "merge", body: { spec } });
      await pass(2_000);
      return client.objects<corev1.ResourceQuota>(resources.resourceQuotas)[0]?.status?.used?.["services.nodeports"];
    };
    expect([await usedAfter({ ports: ports.slice(1) }), await usedAfter({ type: "ClusterIP" })]).toEqual(["2", "0"]);
    await close();
  });
});
