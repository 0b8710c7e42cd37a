import { isUnavailable } from "@lenj/client";
import { type Cluster, type corev1, type Fault, resources, startCluster } from "../index.js";

const web = (replicas: number, nodeName?: string): object => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web" },
  spec: {
    replicas,
    selector: { matchLabels: { app: "web" } },
    template: { metadata: { labels: { app: "web" } }, spec: { nodeName, containers: [{ name: "web", image: "web" }] } },
  },
});
const isReady = ({ status }: corev1.Pod | corev1.Node): boolean =>
  status?.conditions?.some((condition) => condition.type === "Ready" && condition.status === "True") ?? false;
const defaultNamespace = { name: "default" };

let cluster: Cluster;
const pods = (): Promise<corev1.Pod[]> => cluster.pods("default");
const untilReady = (count: number): Promise<unknown> =>
  cluster.until(`${count} ready pods`, async () => (await pods()).filter(isReady).length === count);
const isNodeReady = async (name: string): Promise<boolean> => isReady(await cluster.client.get(resources.nodes, { name }));

beforeEach(async () => {
  cluster = await startCluster({ nodes: 2 });
}, 60_000);
afterEach(() => cluster.close());

describe("faults of an in-process cluster", () => {
  it.each<Fault>([
    { type: "kill", target: "controller-manager-1", hold: true },
    { type: "pause", target: "controller-manager-1" },
    { type: "partition", target: "controller-manager-1" },
    { type: "partition", target: "apiserver-1", from: "controller-manager-1", oneWay: true },
    { type: "throttle", target: "controller-manager-1" },
  ])("creates no pod during %j, and all of them afterwards", async (fault) => {
    await cluster.inject(fault);
    await cluster.apply(web(2));
    await cluster.advance("40s");
    expect({ pods: await pods(), faults: cluster.faults() }).toEqual({ pods: [], faults: [fault] });
    await cluster.clear(fault);
    expect(cluster.faults()).toEqual([]);
    await untilReady(2);
  });

  it.each(["pause", "partition", "power-off"] as const)("a node under %s starts no pod, becomes NotReady, and recovers", async (type) => {
    await cluster.inject({ type, target: "node-2" }, { for: "2m" });
    await cluster.apply(web(1, "node-2"));
    await cluster.advance("110s");
    expect((await pods()).map(({ status }) => status?.phase)).toEqual(["Pending"]);
    expect([await isNodeReady("node-1"), await isNodeReady("node-2")]).toEqual([true, false]);
    await untilReady(1);
    await cluster.until("node-2", () => isNodeReady("node-2"));
    expect(cluster.faults()).toEqual([]);
  });

  it("keeps the containers of a partitioned node running", async () => {
    await cluster.apply(web(1, "node-2"));
    await untilReady(1);
    const [before] = await pods();
    await cluster.inject({ type: "partition", target: "node-2" }, { for: "2m" });
    await cluster.advance("2m");
    await untilReady(1);
    expect((await pods())[0]?.status?.containerStatuses?.[0]?.containerID).toBe(before?.status?.containerStatuses?.[0]?.containerID);
  });

  it("refuses requests and breaks watches while the api-server is down, and loses no data", async () => {
    await cluster.apply(web(1));
    await untilReady(1);
    const watch = cluster.client.watch(resources.pods)[Symbol.asyncIterator]();
    await watch.next();
    await cluster.inject({ type: "kill", target: "apiserver-1" });
    expect(isUnavailable(await watch.next().catch((error: unknown) => error))).toBe(true);
    await expect(pods()).rejects.toThrow("connection refused");
    expect(cluster.components()[0]).toMatchObject({ name: "apiserver-1", state: "backoff" });
    await untilReady(1);
    await cluster.inject({ type: "restart", target: "apiserver-1" });
    expect(cluster.components()[0]).toMatchObject({ state: "running", restarts: 2 });
    await cluster.apply(web(3));
    await untilReady(3);
  });

  it("times a request to a paused api-server out, and executes it after the pause", async () => {
    await cluster.inject({ type: "pause", target: "apiserver-1" });
    await expect(cluster.apply(web(1))).rejects.toThrow("i/o timeout");
    await expect(cluster.until("pods", async () => (await pods()).length > 0, "1m")).rejects.toThrow("cannot list pods: i/o timeout");
    await cluster.clear();
    await untilReady(1);
  });

  it("adds a delay to the request and to the response", async () => {
    await cluster.inject({ type: "delay", target: "apiserver-1", delayMs: 300 });
    const startMs = cluster.nowMs;
    const response = cluster.client.get(resources.namespaces, defaultNamespace).then(() => cluster.nowMs - startMs);
    await cluster.advance("1s");
    expect(await response).toBe(600);
  });

  it("skews the timestamps of one component", async () => {
    await cluster.inject({ type: "clock-skew", target: "apiserver-1", skewMs: 86_400_000 });
    const [created] = await cluster.apply(web(0));
    expect(created?.metadata?.creationTimestamp).toMatch(/^2026-01-02T/);
  });

  it("throttles only the target", async () => {
    await cluster.inject({ type: "throttle", target: "node-1/kubelet" });
    await cluster.until("node-1 to be NotReady", async () => !(await isNodeReady("node-1")));
    expect(await isNodeReady("node-2")).toBe(true);
  });

  it("lists the released powerOff as a fault", () => {
    cluster.powerOff("node-1");
    expect(cluster.faults()).toEqual([{ type: "power-off", target: "node-1" }]);
    cluster.powerOn("node-1");
    expect(cluster.faults()).toEqual([]);
  });

  it.each<[Fault, string]>([
    [{ type: "stress", target: "node-1", cpus: 1 }, "does not support the stress fault. It supports kill, pause,"],
    [{ type: "kill", target: "store-1" }, 'Cannot inject kill into "store-1": must be one of apiserver-1,'],
    [{ type: "partition", target: "node-1", from: "node-9" }, '"node-9"'],
    [{ type: "power-off", target: "node-1", graceful: true }, "does not support a graceful power-off"],
    [{ type: "delay", target: "node-1", delayMs: -1 }, "latency must be"],
  ])("refuses %j", async (fault, message) => {
    await expect(cluster.inject(fault)).rejects.toThrow(message);
    expect(cluster.faults()).toEqual([]);
  });

  it("repeats a run with faults write by write, and closes with faults in effect", async () => {
    const run = async (one: Cluster): Promise<string> => {
      await one.apply(web(3));
      await one.inject({ type: "kill", target: "apiserver-1" }, { for: "5s" });
      await one.inject({ type: "delay", target: "scheduler-1", delayMs: 200 });
      await one.inject({ type: "pause", target: "node-1" });
      await one.inject({ type: "partition", target: "controller-manager-1" });
      await one.advance("30s");
      return one.historyHash();
    };
    const other = await startCluster({ nodes: 2 });
    expect(await run(other)).toBe(await run(cluster));
    await other.close();
  });
});
