import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Cluster, resources, startCluster } from "./index.js";

const web = (image: string, replicas = 4): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: "${image}", resources: { requests: { cpu: "1" } } }] }
`;
const isReady = (pod: corev1.Pod): boolean =>
  pod.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;
const deployment = (cluster: Cluster): Promise<appsv1.Deployment> =>
  cluster.client.get(resources.deployments, { namespace: "default", name: "web" });

describe("a cluster in a test", () => {
  it("rolls a Deployment out, within its surge and its availability", async () => {
    const cluster = await startCluster({ nodes: 3, seed: 7 });
    await cluster.apply(web("one"));
    await cluster.until("four ready pods", async () => (await cluster.pods("default")).filter(isReady).length === 4);
    expect(new Set((await cluster.pods("default")).map(({ spec }) => spec?.nodeName)).size).toBe(3);
    expect(cluster.decisions.find(({ resource }) => resource === "replicasets.apps")).toMatchObject({
      verb: "create",
      object: expect.stringMatching(/^default\/web-/),
      because: expect.stringMatching(/./),
    });
    await cluster.apply(web("two"));
    await cluster.until("the new version everywhere", async () => {
      const pods = await cluster.pods("default");
      expect(pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined).length).toBeLessThanOrEqual(5);
      expect(pods.filter(isReady).length).toBeGreaterThanOrEqual(3);
      return pods.length === 4 && pods.every((pod) => isReady(pod) && pod.spec?.containers?.[0]?.image === "two");
    });
    await cluster.until("a status that says so", async () => {
      const { updatedReplicas, availableReplicas } = (await deployment(cluster)).status ?? {};
      return updatedReplicas === 4 && availableReplicas === 4;
    });
    await cluster.close();
  }, 60_000);

  it("moves pods away from a node that lost its power, after the time that they tolerate it", async () => {
    const cluster = await startCluster({ nodes: 2 });
    await cluster.apply(web("one", 2));
    await cluster.until("two ready pods", async () => (await cluster.pods("default")).filter(isReady).length === 2);
    cluster.powerOff("node-2");
    await cluster.advance("5m");
    expect((await cluster.pods("default")).filter((pod) => isReady(pod) && pod.spec?.nodeName === "node-1")).toHaveLength(1);
    await cluster.advance("2m");
    expect((await cluster.pods("default")).filter((pod) => isReady(pod) && pod.spec?.nodeName === "node-1")).toHaveLength(2);
    await cluster.close();
  }, 60_000);

  it("has the same history for the same seed, and another for another", async () => {
    const run = async (seed: number): Promise<string> => {
      const cluster = await startCluster({ nodes: 2, seed });
      await cluster.apply(web("one"));
      await cluster.advance("1m");
      await cluster.close();
      return cluster.historyHash();
    };
    const [first, again, other] = [await run(1), await run(1), await run(2)];
    expect(again).toBe(first);
    expect(other).not.toBe(first);
  }, 60_000);

  it("lets pods end as the test says, and restarts them later and later", async () => {
    const cluster = await startCluster({ behaviourOf: () => ({ startsAfterMs: 100, exit: { afterMs: 100, code: 1 } }) });
    await cluster.apply({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "once" },
      spec: { restartPolicy: "Never", containers: [{ name: "c", image: "x" }] },
    } as corev1.Pod);
    await cluster.apply({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "again" },
      spec: { containers: [{ name: "c", image: "x" }] },
    } as corev1.Pod);
    await cluster.advance("35s");
    const [again, once] = await cluster.pods("default");
    expect(once?.status?.phase).toBe("Failed");
    expect(again?.status?.containerStatuses?.[0]?.restartCount).toBe(3);
    await cluster.close();
  }, 60_000);

  it("starts many pods at once, and Node.js takes none of it for a leak", async () => {
    const warnings: string[] = [];
    const onWarning = ({ message }: Error): number => warnings.push(message);
    process.on("warning", onWarning);
    const cluster = await startCluster();
    await cluster.apply(web("one", 32).replace('cpu: "1"', 'cpu: "10m"'));
    await cluster.advance("10s");
    expect((await cluster.pods("default")).filter(isReady)).toHaveLength(32);
    await cluster.close();
    process.off("warning", onWarning);
    expect(warnings).toEqual([]);
  }, 60_000);

  it("takes away what a manifest no longer names, and leaves what others wrote", async () => {
    const cluster = await startCluster();
    const key = { namespace: "default", name: "settings" };
    const settings = (data: object): string => JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: key, data });
    await cluster.apply(settings({ a: "1", b: "1" }));
    await cluster.client.patch(resources.configMaps, key, { type: "merge", body: { data: { theirs: "1" } } });
    const [applied = {}] = await cluster.apply(settings({ a: "2" }));
    expect(applied).toMatchObject({ data: { a: "2", theirs: "1" } });
    expect(applied).not.toHaveProperty("data.b");
    await cluster.apply(applied);
    await cluster.close();
  }, 60_000);

  it("refuses what the api-server refuses, and names what it does not know", async () => {
    const cluster = await startCluster();
    await expect(cluster.apply(web("one").replace("app: web }", "app: other }"))).rejects.toThrow(
      "`selector` does not match template `labels`",
    );
    await expect(cluster.apply("apiVersion: v1\nkind: Deploymnet")).rejects.toThrow('no matches for kind "Deploymnet" in version "v1"');
    await cluster.apply(web("one", 1).replace('cpu: "1"', 'cpu: "64"'));
    await expect(cluster.until("a ready pod", async () => (await cluster.pods()).some(isReady), "1m")).rejects.toThrow(
      /^Waited 1m of the cluster's time for a ready pod\n {2}pod default\/web-\S+: Unschedulable: 0\/1 nodes are available: 1 Insufficient cpu/,
    );
    expect(() => cluster.powerOff("node-9")).toThrow("No node node-9: there are node-1");
    await cluster.close();
  }, 60_000);
});
