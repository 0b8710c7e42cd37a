import type { corev1 } from "@lenj/proto/k8s";
import { resources, startCluster } from "./index.js";

describe("what a cluster lets in", () => {
  it("is what the namespace's quota has room for, and again what was given back", async () => {
    const cluster = await startCluster({ nodes: 1 });
    const { client } = cluster;
    await cluster.apply(`
apiVersion: v1
kind: ResourceQuota
metadata: { name: few }
spec: { hard: { pods: "3", count/deployments.apps: "1" } }
`);
    const used = async (): Promise<Record<string, string> | undefined> =>
      (await client.get<corev1.ResourceQuota>(resources.resourceQuotas, { namespace: "default", name: "few" })).status?.used;
    await cluster.until("a counted quota", async () => (await used())?.["pods"] === "0");
    const pod = (name: string): corev1.Pod => ({
      metadata: { name, namespace: "default" },
      spec: { containers: [{ name: "c", image: "x" }] },
    });
    const answers = await Promise.allSettled(["a", "b", "c", "d", "e"].map((name) => client.create(resources.pods, pod(name))));
    const refusals = answers.filter((answer): answer is PromiseRejectedResult => answer.status === "rejected");
    expect(refusals).toHaveLength(2);
    expect(String(refusals[0]?.reason)).toContain("exceeded quota: few, requested: pods=1, used: pods=3, limited: pods=3");
    await cluster.advance("1m");
    expect(await used()).toEqual({ pods: "3", "count/deployments.apps": "0" });
    const [first] = await cluster.pods("default");
    await client.delete(resources.pods, { namespace: "default", name: first?.metadata?.name ?? "" });
    await cluster.until("room for another", async () => (await used())?.["pods"] === "2");
    await client.create(resources.pods, pod("f"));
    await cluster.close();
  }, 60_000);
});
