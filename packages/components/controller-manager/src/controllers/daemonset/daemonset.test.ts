import { ApiError, resources } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { revisionData } from "../../core/template-revisions.js";
import { runPods } from "../../testing/run-pods.js";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createDaemonSetController } from "./controller.js";
import { daemonPod, fitsOf, nodeOf } from "./daemon-pods.js";
import { FailedPods } from "./failed-pods.js";
import type { NodeState } from "./nodes.js";
import { planDaemonSet } from "./plan.js";
import { planRevisions } from "./revisions.js";
import { planUpdate } from "./update.js";

const key = { namespace: "kube-system", name: "agent" };

function daemonSet(spec: Partial<corev1.PodSpec> = {}, over: Partial<appsv1.DaemonSetSpec> = {}): appsv1.DaemonSet {
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: key,
    spec: {
      selector: { matchLabels: { app: "agent" } },
      template: { metadata: { labels: { app: "agent" } }, spec: { containers: [{ name: "agent", image: "agent:1" }], ...spec } },
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
      revisionHistoryLimit: 10,
      ...over,
    },
  };
}

const node = (name: string, labels: Record<string, string> = {}, taints: corev1.Taint[] = []): corev1.Node => ({
  metadata: { name, labels },
  spec: { taints },
});

describe("fitsOf()", () => {
  const taint = (key: string, effect: corev1.TaintEffect): corev1.Taint => ({ key, effect });
  const affinity = (key: string): corev1.Affinity => ({
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: "Exists" }] }] },
    },
  });

  it.each<[string, Partial<corev1.PodSpec>, corev1.Node, [shouldRun: boolean, mayStay: boolean]]>([
    ["a plain node", {}, node("a"), [true, true]],
    ["another node than the one named", { nodeName: "b" }, node("a"), [false, false]],
    ["a node without the label asked for", { nodeSelector: { disk: "ssd" } }, node("a"), [false, false]],
    ["a node with the label asked for", { nodeSelector: { disk: "ssd" } }, node("a", { disk: "ssd" }), [true, true]],
    ["a node that the affinity excludes", { affinity: affinity("gpu") }, node("a"), [false, false]],
    ["a node that the affinity admits", { affinity: affinity("gpu") }, node("a", { gpu: "" }), [true, true]],
    ["a cordoned node", {}, node("a", {}, [taint("node.kubernetes.io/unschedulable", "NoSchedule")]), [true, true]],
    ["a node that went silent", {}, node("a", {}, [taint("node.kubernetes.io/unreachable", "NoExecute")]), [true, true]],
    ["a node that takes no new pods", {}, node("a", {}, [taint("own", "NoSchedule")]), [false, true]],
    ["a node that throws pods out", {}, node("a", {}, [taint("own", "NoExecute")]), [false, false]],
    [
      "a node whose taint is tolerated",
      { tolerations: [{ operator: "Exists" }] },
      node("a", {}, [taint("own", "NoExecute")]),
      [true, true],
    ],
    ["a node without network", {}, node("a", {}, [taint("node.kubernetes.io/network-unavailable", "NoSchedule")]), [false, true]],
    [
      "a node without network, for the host's own",
      { hostNetwork: true },
      node("a", {}, [taint("node.kubernetes.io/network-unavailable", "NoSchedule")]),
      [true, true],
    ],
  ])("%s", (_name, spec, candidate, expected) => {
    const { shouldRun, mayStay } = fitsOf(daemonSet(spec))(candidate);
    expect([shouldRun, mayStay]).toEqual(expected);
  });

  it("binds a pod to its node, whatever the affinity said before", () => {
    const pod = daemonPod(daemonSet({ affinity: affinity("gpu"), tolerations: [{ key: "own", operator: "Exists" }] }), "a", "h");
    expect(nodeOf(pod)).toBe("a");
    expect(pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms).toHaveLength(1);
    expect(pod.spec?.tolerations).toHaveLength(7);
  });
});

describe("planUpdate()", () => {
  const nowMs = Date.UTC(2026, 0, 1);
  /** "-": no pod; "o": old, "O": old and available; "n", "N": new. */
  const states = (text: string, shouldRun = true): NodeState[] =>
    text.split(" ").map((letters, position) => ({
      name: `${position}`,
      fit: { shouldRun, mayStay: true },
      pods: [...letters.replace("-", "")].map((letter) => ({
        metadata: { name: `${letter}${position}` },
        status: { conditions: [{ type: "Ready", status: letter < "a" ? "True" : "False" }] },
      })),
    }));
  const rules = {
    minReadySeconds: 0,
    nowMs,
    isUpdated: ({ metadata }: corev1.Pod) => metadata?.name?.toLowerCase().startsWith("n") === true,
  };
  const step = (nodes: NodeState[], rollingUpdate: appsv1.RollingUpdateDaemonSet) => {
    const { surplus, surge } = planUpdate(daemonSet({}, { updateStrategy: { type: "RollingUpdate", rollingUpdate } }), nodes, rules);
    return { surplus: surplus.map(({ metadata }) => metadata?.name), surge };
  };

  it.each([
    ["as many as may be missing", "O O O O", 2, ["O0", "O1"]],
    ["fewer while new ones do not work yet", "n O O O", 2, ["O1"]],
    ["none when enough are missing", "n - O O", 2, []],
    ["what does not work anyway, at once", "o o O O", 1, ["o0", "o1"]],
    ["a share, rounded up", "O O O O", "30%", ["O0", "O1"]],
  ])("replaces %s", (_rule, nodes, maxUnavailable, surplus) => {
    expect(step(states(nodes), { maxUnavailable, maxSurge: 0 })).toEqual({ surplus, surge: [] });
  });

  it.each([
    ["makes new pods beside old ones", "O O O O", 2, [], ["0", "1"]],
    ["waits for them", "On On O O", 2, [], []],
    ["then takes the old ones away", "ON On O O", 2, ["O0"], ["2"]],
    ["makes one at once where the old one does not work", "On On o O", 2, [], ["2"]],
  ])("with surge %s", (_rule, nodes, maxSurge, surplus, surge) => {
    expect(step(states(nodes), { maxUnavailable: 0, maxSurge })).toEqual({ surplus, surge });
  });

  it("keeps what works on a node that is to have none until there are enough elsewhere", () => {
    const leaving = states("O", false);
    expect(step([...leaving, ...states("n")], { maxSurge: 1 }).surplus).toEqual([]);
    expect(step([...leaving, ...states("N")], { maxSurge: 1 }).surplus).toEqual(["O0"]);
  });
});

describe("FailedPods", () => {
  it("lets the first go at once and each next one twice as long after the one before", () => {
    const failed = new FailedPods();
    expect([failed.dueMs("a", "1", 0), failed.dueMs("a", "1", 500)]).toEqual([0, 0]);
    expect([failed.dueMs("a", "2", 100), failed.dueMs("a", "3", 1_100), failed.dueMs("b", "4", 1_100)]).toEqual([1_000, 3_000, 1_100]);
    expect(failed.dueMs("a", "5", 10_000_000)).toBe(10_000_000);
  });
});

describe("DaemonSet controller", () => {
  const pods = ({ client }: TestCluster) => client.objects<corev1.Pod>(resources.pods);
  const status = ({ client }: TestCluster) => client.objects<appsv1.DaemonSet>(resources.daemonSets)[0]?.status;
  const change = ({ client }: TestCluster, spec: object) => client.patch(resources.daemonSets, key, { type: "merge", body: { spec } });
  const setImage = (cluster: TestCluster, image: string) =>
    change(cluster, { template: { spec: { containers: [{ name: "agent", image }] } } });

  async function start(set = daemonSet()): Promise<TestCluster> {
    const cluster = await startTestCluster({
      controllers: [createDaemonSetController],
      seed: (client) => client.seed(resources.nodes, node("a"), node("b"), node("c", {}, [{ key: "own", effect: "NoSchedule" }])),
    });
    await cluster.client.create(resources.daemonSets, set);
    await step(cluster);
    return cluster;
  }
  const step = async (cluster: TestCluster, isHealthy?: (pod: corev1.Pod) => boolean): Promise<void> => {
    await cluster.pass(1_000);
    await runPods(cluster.client, isHealthy);
    await cluster.pass(1_000);
  };

  it("labels pods with the generation of the template, and replaces a toleration in its place", async () => {
    const unreachable = { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute" } as const;
    const cluster = await start(daemonSet({ tolerations: [{ ...unreachable, tolerationSeconds: 5 }] }));
    expect(pods(cluster)[0]?.metadata?.labels).toMatchObject({ "pod-template-generation": "1" });
    expect(pods(cluster)[0]?.spec?.tolerations?.[0]).toEqual(unreachable);
    await cluster.close();
  });

  it("deletes pods while it cannot create others, and keeps conditions that others wrote", async () => {
    const cluster = await start();
    const conditions = [{ type: "Checked", status: "True" }];
    await cluster.client.patch(resources.daemonSets, key, { type: "merge", body: { status: { conditions } } }, { subresource: "status" });
    cluster.client.onCall = ({ verb, resource }) => {
      if (verb === "create" && resource === "pods") throw new ApiError({ code: 403, reason: "Forbidden", message: "exceeded quota" });
    };
    await cluster.client.create(resources.nodes, node("d"));
    await cluster.client.patch(
      resources.nodes,
      { name: "a" },
      { type: "merge", body: { spec: { taints: [{ key: "own", effect: "NoExecute" }] } } },
    );
    await step(cluster);
    expect(pods(cluster).map(nodeOf)).toEqual(["b"]);
    expect(status(cluster)).toMatchObject({ desiredNumberScheduled: 2, conditions });
    await cluster.close();
  });

  it("runs one pod on each node that fits, and follows the nodes", async () => {
    const cluster = await start();
    expect(pods(cluster).map(nodeOf)).toEqual(["a", "b"]);
    expect(status(cluster)).toMatchObject({
      desiredNumberScheduled: 2,
      numberAvailable: 2,
      updatedNumberScheduled: 2,
      numberMisscheduled: 0,
    });
    await cluster.client.create(resources.nodes, node("d"));
    await cluster.client.patch(
      resources.nodes,
      { name: "a" },
      { type: "merge", body: { spec: { taints: [{ key: "own", effect: "NoExecute" }] } } },
    );
    await step(cluster);
    expect(pods(cluster).map(nodeOf)).toEqual(["b", "d"]);
    await cluster.client.delete(resources.nodes, { name: "d" });
    await cluster.client.delete(resources.pods, { ...key, name: pods(cluster)[1]?.metadata?.name ?? "" });
    await cluster.pass(1_000);
    expect(status(cluster)).toMatchObject({ desiredNumberScheduled: 1 });
    await cluster.close();
  });

  it("updates node by node, and goes back to the template of an earlier revision", async () => {
    const cluster = await start();
    await setImage(cluster, "agent:2");
    cluster.writes();
    await cluster.pass(1_000);
    expect(cluster.writes().filter((write) => write.startsWith("delete"))).toHaveLength(1);
    for (let round = 0; round < 3; round += 1) await step(cluster);
    expect(pods(cluster).map(({ spec }) => spec?.containers[0]?.image)).toEqual(["agent:2", "agent:2"]);
    await setImage(cluster, "agent:1");
    for (let round = 0; round < 3; round += 1) await step(cluster);
    const revisions = cluster.client.objects<appsv1.ControllerRevision>(resources.controllerRevisions);
    expect(revisions.map(({ revision }) => revision).sort()).toEqual([2, 3]);
    expect(status(cluster)).toMatchObject({ updatedNumberScheduled: 2, numberAvailable: 2 });
    await cluster.close();
  });

  it("leaves a copy of its revision alone until something else happens, then keeps the newest", async () => {
    const cluster = await start();
    const revisions = () => cluster.client.objects<appsv1.ControllerRevision>(resources.controllerRevisions);
    const [first] = revisions();
    const copy = { ...first, metadata: { ...first?.metadata, name: "copy", uid: undefined, resourceVersion: undefined }, revision: 2 };
    await cluster.client.create(resources.controllerRevisions, copy as appsv1.ControllerRevision);
    await cluster.pass(1_000);
    expect(revisions()).toHaveLength(2);
    await cluster.client.delete(resources.controllerRevisions, { ...key, name: first?.metadata?.name ?? "" });
    await cluster.pass(1_000);
    expect(revisions().map(({ metadata }) => metadata?.name)).toEqual(["copy"]);
    await cluster.close();
  });

  it("leaves what failed on a node that was gone meanwhile until its next sync, as upstream", async () => {
    const cluster = await start(daemonSet({ nodeName: "a" }));
    const name = pods(cluster)[0]?.metadata?.name ?? "";
    // The controller learns of the failure when the node is not there.
    await cluster.client.delete(resources.nodes, { name: "a" });
    await cluster.client.patch(
      resources.pods,
      { ...key, name },
      { type: "merge", body: { spec: { nodeName: "a" }, status: { phase: "Failed" } } },
      { subresource: "status" },
    );
    await cluster.pass(10_000);
    expect(pods(cluster).map(({ metadata }) => metadata?.name)).toEqual([name]);
    await cluster.client.create(resources.nodes, node("a"));
    await cluster.pass(10_000);
    expect(pods(cluster).map(({ metadata }) => metadata?.name)).toEqual([name]);
    await cluster.client.patch(resources.daemonSets, key, { type: "merge", body: { metadata: { annotations: { a: "b" } } } });
    await cluster.pass(10_000);
    expect(pods(cluster).map(({ metadata }) => metadata?.name)).not.toContain(name);
    expect(pods(cluster).map(nodeOf)).toEqual(["a"]);
    await cluster.close();
  });

  it("replaces failed pods later and later, and says so", async () => {
    const cluster = await start(daemonSet({ nodeName: "a" }));
    const fail = async (): Promise<void> => {
      const [pod] = pods(cluster);
      const name = pod?.metadata?.name ?? "";
      await cluster.client.patch(
        resources.pods,
        { ...key, name },
        { type: "merge", body: { status: { phase: "Failed" } } },
        { subresource: "status" },
      );
      cluster.writes();
    };
    await fail();
    await cluster.pass();
    expect(cluster.writes()).toHaveLength(2);
    await fail();
    await cluster.pass();
    expect(cluster.writes()).toEqual([]);
    await cluster.pass(1_000);
    expect(cluster.writes()).toHaveLength(2);
    await cluster.pass(5_000);
    const events = cluster.client.objects<corev1.Event>(resources.events).map(({ message }) => message);
    expect(events).toContainEqual(expect.stringMatching(/^Found failed daemon pod kube-system\/agent-\w+ on node a, will try to kill it$/));
    await cluster.close();
  });
});

describe("a DaemonSet with one node", () => {
  let cluster: TestCluster;
  const pods = () => cluster.client.objects<corev1.Pod>(resources.pods);
  const status = () => cluster.client.objects<appsv1.DaemonSet>(resources.daemonSets)[0]?.status;
  beforeEach(async () => {
    cluster = await startTestCluster({ controllers: [createDaemonSetController] });
    await cluster.client.seed(resources.nodes, node("a"));
    await cluster.client.create(resources.daemonSets, daemonSet());
    await cluster.pass(1_000);
  });
  afterEach(() => cluster.close());

  it("counts a deleted node until its next event", async () => {
    await cluster.client.delete(resources.nodes, { name: "a" });
    await cluster.pass(1_000);
    expect(status()?.desiredNumberScheduled).toBe(1);
  });

  it("does not notice that a terminating pod is orphaned", async () => {
    const pod = { ...key, name: pods()[0]?.metadata?.name ?? "" };
    const change = (metadata: object) => cluster.client.patch(resources.pods, pod, { type: "merge", body: { metadata } });
    await change({ finalizers: ["example.com/hold"] });
    await cluster.client.delete(resources.pods, pod);
    await cluster.pass(1_000);
    await change({ ownerReferences: null });
    await cluster.pass(1_000);
    expect(pods()).toHaveLength(1);
  });

  it("keeps an adopted pod that is meant for no node", async () => {
    const { metadata, spec } = daemonSet().spec?.template ?? {};
    await cluster.client.seed(resources.pods, { metadata: { ...metadata, ...key }, spec } as corev1.Pod);
    await cluster.pass(1_000);
    expect(pods().map(({ metadata }) => metadata?.ownerReferences?.length)).toEqual([1, 1]);
  });

  it("uses the revision that its predecessor left behind", async () => {
    await cluster.client.delete(resources.daemonSets, key);
    await cluster.client.create(resources.daemonSets, daemonSet());
    await cluster.pass(1_000);
    expect(pods()).toHaveLength(2);
  });
});

describe("a DaemonSet's update", () => {
  const set = daemonSet();
  const podOn = (nodeName: string, status: "True" | "False"): corev1.Pod => ({
    metadata: { name: nodeName, labels: { "controller-revision-hash": "old" } },
    spec: { containers: [], nodeName },
    status: { conditions: [{ type: "Ready", status }] },
  });

  it("counts the unready pod of a deleted node as unavailable", () => {
    const none = { owned: [], adopt: [], release: [] };
    const { actions = [] } = planDaemonSet({
      object: set,
      pods: { ...none, owned: [podOn("a", "True"), podOn("gone", "False")] },
      revisions: none,
      nodes: [node("a")],
      failedDueMs: () => 0,
      revisionNamed: () => undefined,
      nowMs: 0,
    });
    expect(actions.filter(({ verb }) => verb === "delete").map(({ object }) => object.metadata?.name)).toEqual(["gone"]);
  });

  it.each([
    [{ maxUnavailable: "10%" }, 0],
    [{ maxUnavailable: 0, maxSurge: "10%" }, 0],
    [{ maxUnavailable: 1 }, 1],
  ])("with %j deletes %i working pods if no node takes a new one", (rollingUpdate, count) => {
    const nodes = [{ name: "a", fit: { shouldRun: false, mayStay: true }, pods: [podOn("a", "True")] }];
    const rules = { isUpdated: () => false, minReadySeconds: 0, nowMs: 0 };
    expect(planUpdate(daemonSet({}, { updateStrategy: { rollingUpdate } }), nodes, rules).surplus).toHaveLength(count);
  });

  it("keeps its history while its pods are refused", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createDaemonSetController] });
    let isRefusing = true;
    client.onCall = ({ verb, resource }) => {
      if (isRefusing && verb === "create" && resource === "pods") throw new ApiError({ code: 403, reason: "Forbidden", message: "denied" });
    };
    await client.create(resources.nodes, node("a"));
    await client.create(resources.daemonSets, daemonSet({}, { revisionHistoryLimit: 0 }));
    await pass(1_000);
    await client.patch(resources.daemonSets, key, { type: "merge", body: { spec: { template: { spec: { hostname: "other" } } } } });
    await pass(1_000);
    expect(client.objects(resources.controllerRevisions)).toHaveLength(2);
    isRefusing = false;
    await pass(60_000);
    expect(client.objects(resources.controllerRevisions)).toHaveLength(1);
    await close();
  });

  it("labels revisions by their names, and gives all pods to the newest of equal ones", () => {
    const revisions = [1, 2].map((revision) => ({
      metadata: { name: `r${revision}` },
      revision,
      data: revisionData(set.spec?.template ?? {}),
    }));
    const { actions } = planRevisions(set, revisions, [podOn("a", "True")], () => undefined);
    expect(actions.map(({ verb, object }) => `${verb} ${object.metadata?.name}`)).toEqual(["patch r1", "patch r2", "patch a", "delete r1"]);
  });
});
