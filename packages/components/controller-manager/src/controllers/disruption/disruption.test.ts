import { ApiError, type KubeObject, resources } from "@lenj/client";
import type { appsv1, corev1, policyv1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { testResources } from "../../testing/test-resources.js";
import { createDisruptionController } from "./controller.js";
import { DELETION_TIMEOUT_MS, type ObservedBudget, planBudget } from "./plan.js";
import { planStaleDisruption } from "./stale-condition.js";

const nowMs = Date.UTC(2026, 0, 1);

function pod(name: string, isReady = true, owner?: KubeObject): corev1.Pod {
  const { name: ownerName = "", uid = "" } = owner?.metadata ?? {};
  return {
    metadata: {
      name,
      namespace: "shop",
      labels: { app: "web" },
      ...(owner !== undefined && {
        ownerReferences: [{ apiVersion: owner.apiVersion ?? "", kind: owner.kind ?? "", name: ownerName, uid, controller: true }],
      }),
    },
    status: { phase: "Running", conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
  };
}

const budget = (
  spec: Partial<policyv1.PodDisruptionBudgetSpec>,
  status?: Partial<policyv1.PodDisruptionBudgetStatus>,
): policyv1.PodDisruptionBudget => ({
  metadata: { name: "web", namespace: "shop", generation: 2 },
  spec: { selector: { matchLabels: { app: "web" } }, ...spec },
  ...(status !== undefined && { status: status as policyv1.PodDisruptionBudgetStatus }),
});

const observe = (object: policyv1.PodDisruptionBudget, pods: corev1.Pod[], replicas = pods.length): ObservedBudget => ({
  object,
  pods,
  scale: { replicas },
  unmanagedPods: [],
  nowMs,
});

const statusOf = (observed: ObservedBudget): policyv1.PodDisruptionBudgetStatus =>
  planBudget(observed).status?.(undefined, []) as policyv1.PodDisruptionBudgetStatus;

describe("planBudget()", () => {
  const three = [pod("a"), pod("b"), pod("c", false)];

  it.each<[string, Partial<policyv1.PodDisruptionBudgetSpec>, number, [number, number, number, number]]>([
    ["a number that must be available counts the pods there are", { minAvailable: 1 }, 10, [3, 2, 1, 1]],
    ["a share is of what the owners want, rounded up", { minAvailable: "50%" }, 3, [3, 2, 2, 0]],
    ["so is what may be missing", { maxUnavailable: "34%" }, 3, [3, 2, 1, 1]],
    ["missing pods count as unavailable", { maxUnavailable: 1 }, 5, [5, 2, 4, 0]],
    ["more than all may be missing", { maxUnavailable: 9 }, 3, [3, 2, 0, 2]],
    ["neither given allows nothing", {}, 3, [0, 2, 0, 0]],
  ])("%s", (_rule, spec, replicas, expected) => {
    const status = statusOf(observe(budget(spec), three, replicas));
    expect([status.expectedPods, status.currentHealthy, status.desiredHealthy, status.disruptionsAllowed]).toEqual(expected);
    expect(status.observedGeneration).toBe(2);
    expect(status.conditions?.[0]).toMatchObject(
      status.disruptionsAllowed > 0 ? { status: "True", reason: "SufficientPods" } : { status: "False", reason: "InsufficientPods" },
    );
  });

  it("counts a pod as gone that was promised to an eviction, for two minutes", () => {
    const promised = { a: "2026-01-01T00:00:00Z", gone: "2026-01-01T00:00:00Z" };
    const observed = observe(budget({ minAvailable: 1 }, { disruptedPods: promised }), three);
    expect(statusOf(observed)).toMatchObject({ currentHealthy: 1, disruptionsAllowed: 0, disruptedPods: { a: promised.a } });
    expect(planBudget(observed).requeueAfterMs).toBe(DELETION_TIMEOUT_MS);
    const later = { ...observed, nowMs: nowMs + DELETION_TIMEOUT_MS };
    expect(statusOf(later)).toMatchObject({ currentHealthy: 2, disruptionsAllowed: 1, disruptedPods: {} });
    expect(planBudget(later).events).toEqual([expect.objectContaining({ reason: "NotDeleted" })]);
  });

  it("names its selector as upstream does when pods have no controller", () => {
    const { events } = planBudget({ ...observe(budget({ maxUnavailable: 1 }), three), unmanagedPods: three });
    expect(events?.[0]?.message).toContain(
      "(selector: &LabelSelector{MatchLabels:map[string]string{app: web,},MatchExpressions:[]LabelSelectorRequirement{},})",
    );
  });

  it("allows nothing when nobody knows how many pods there should be, and says why", () => {
    const error = "jobs.batch does not implement the scale subresource";
    const status = statusOf({
      ...observe(budget({ maxUnavailable: 1 }, { disruptionsAllowed: 3, expectedPods: 3 }), three),
      scale: { error },
    });
    expect(status).toMatchObject({ disruptionsAllowed: 0, expectedPods: 3 });
    expect(status.conditions?.[0]).toMatchObject({ type: "DisruptionAllowed", status: "False", reason: "SyncFailed", message: error });
  });
});

describe("planStaleDisruption()", () => {
  it("takes the condition back from a pod that lived on", () => {
    const condition: corev1.PodCondition = { type: "DisruptionTarget", status: "True", lastTransitionTime: "2026-01-01T00:00:00Z" };
    const marked = { ...pod("a"), status: { phase: "Running", conditions: [condition] } } as corev1.Pod;
    expect(planStaleDisruption({ object: marked, nowMs: nowMs + 20_000 })).toEqual({ requeueAfterMs: 100_000 });
    const plan = planStaleDisruption({ object: marked, nowMs: nowMs + 120_000 });
    expect(plan.status?.(undefined, [])).toMatchObject({ conditions: [{ type: "DisruptionTarget", status: "False" }] });
  });
});

describe("disruption controller", () => {
  it.each<[Partial<policyv1.PodDisruptionBudgetSpec>, string]>([
    [{ maxUnavailable: 1 }, "SyncFailed"],
    [{ minAvailable: 0 }, "SufficientPods"],
  ])("with %j and an owner whose scale cannot be read, says %s", async (spec, reason) => {
    const discover = () => ({
      ...testResources,
      resources: testResources.resources.map((entry) => ({ ...entry, subresources: ["scale"] })),
    });
    const cluster = await startTestCluster({ controllers: [createDisruptionController], discover });
    const { client } = cluster;
    client.onCall = ({ subresource }) => {
      if (subresource === "scale") throw new ApiError({ code: 500, reason: "InternalError", message: "no replicas" });
    };
    await client.seed(resources.pods, pod("a", true, { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "web", uid: "1" } }));
    await client.seed(resources.podDisruptionBudgets, budget(spec));
    await cluster.pass(1_000);
    const [condition] = client.objects<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets)[0]?.status?.conditions ?? [];
    expect(condition).toMatchObject({ reason, ...(reason === "SyncFailed" && { message: "no replicas" }) });
    await cluster.close();
  });

  it("asks a Deployment for the size of its ReplicaSets, and follows its pods", async () => {
    const cluster: TestCluster = await startTestCluster({ controllers: [createDisruptionController] });
    const { client } = cluster;
    const read = () => client.objects<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets)[0]?.status;
    const [deployment = {}] = await client.seed<appsv1.Deployment>(resources.deployments, {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web", namespace: "shop" },
      spec: { replicas: 4 } as appsv1.DeploymentSpec,
    });
    const owner = { apiVersion: "apps/v1", kind: "Deployment", name: "web", uid: deployment.metadata?.uid ?? "", controller: true };
    const [replicaSet = {}] = await client.seed<appsv1.ReplicaSet>(resources.replicaSets, {
      apiVersion: "apps/v1",
      kind: "ReplicaSet",
      metadata: { name: "web-1", namespace: "shop", ownerReferences: [owner] },
      spec: { replicas: 3 } as appsv1.ReplicaSetSpec,
    });
    await client.seed(resources.podDisruptionBudgets, budget({ maxUnavailable: 1 }));
    await cluster.pass(1_000);
    expect(read()).toMatchObject({ expectedPods: 0, disruptionsAllowed: 0 });
    for (const name of ["a", "b", "c", "d"]) await client.seed(resources.pods, pod(name, true, replicaSet));
    await cluster.pass(1_000);
    expect(read()).toMatchObject({ expectedPods: 4, currentHealthy: 4, desiredHealthy: 3, disruptionsAllowed: 1 });
    await client.delete(resources.pods, { namespace: "shop", name: "a" });
    await cluster.pass(1_000);
    expect(read()).toMatchObject({ expectedPods: 4, currentHealthy: 3, disruptionsAllowed: 0 });
    await cluster.close();
  });
});

it("a change of a pod's labels reconciles only the budgets that select it afterwards, and warns if there are several", async () => {
  const cluster = await startTestCluster({ controllers: [createDisruptionController] });
  await cluster.client.seed(resources.pods, pod("a"));
  for (const [name, app] of [
    ["web", "web"],
    ["x", "other"],
    ["y", "other"],
  ] as const)
    await cluster.client.create(resources.podDisruptionBudgets, {
      ...budget({ minAvailable: 0, selector: { matchLabels: { app } } }),
      metadata: { namespace: "shop", name },
    });
  await cluster.pass(1_000);
  const body = { metadata: { labels: { app: "other" } } };
  await cluster.client.patch(resources.pods, { namespace: "shop", name: "a" }, { type: "merge", body });
  await cluster.pass(1_000);
  const budgets = cluster.client.objects<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets);
  expect(budgets.map(({ status }) => status?.currentHealthy)).toEqual([1, 1, 1]);
  expect(cluster.client.objects<corev1.Event>(resources.events).map(({ reason }) => reason)).toContain("MultiplePodDisruptionBudgets");
  await cluster.close();
});

it("counts a pod named constructor, and keeps the order of a budget's conditions", () => {
  const conditions = ["DisruptionAllowed", "Audited"].map((type) => ({ type, status: "True" }));
  const object = budget({ minAvailable: 0 }, { conditions } as policyv1.PodDisruptionBudgetStatus);
  expect(statusOf(observe(object, [pod("constructor")]))).toMatchObject({ currentHealthy: 1, conditions });
});

it("finds no StatefulSet by a reference to another group", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createDisruptionController] });
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web:1" }] } };
  const set = await client.create<appsv1.StatefulSet>(resources.statefulSets, {
    metadata: { namespace: "shop", name: "web" },
    spec: { selector: { matchLabels: labels }, template },
  });
  await client.seed(resources.pods, { ...pod("a", true, { ...set, apiVersion: "extensions/v1beta1" }), spec: template.spec } as corev1.Pod);
  await client.create(resources.podDisruptionBudgets, budget({ maxUnavailable: 1 }));
  await pass(1_000);
  expect(client.objects<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets)[0]?.status?.conditions).toMatchObject([
    { reason: "SyncFailed", message: 'no matches for kind "StatefulSet" in version "extensions/v1beta1"' },
  ]);
  await close();
});
