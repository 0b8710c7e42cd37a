import {
  type ApiClient,
  ApiError,
  type GroupVersionResource,
  type KubeObject,
  type ListOptions,
  type ListResult,
  resources,
} from "@lenj/client";
import { FaultyClient } from "@lenj/client/testing";
import type { appsv1, autoscalingv1, autoscalingv2, corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import type { History } from "./behavior.js";
import { createHorizontalPodAutoscaler } from "./controller.js";
import { AutoscalerMemory } from "./memory.js";
import type { Reading } from "./metrics.js";
import { needsMetrics, type ObservedAutoscaler, planAutoscaler } from "./plan.js";
import type { Sample } from "./usage.js";

const nowMs = Date.parse("2026-01-01T12:00:00Z");
const secondsAgo = (seconds: number): string => new Date(nowMs - seconds * 1000).toISOString();
const noHistory: History = { recommendations: [], rescales: [] };

describe("planAutoscaler()", () => {
  const pod = (name: string, over: Partial<corev1.PodStatus> = {}): corev1.Pod => ({
    metadata: { name },
    spec: { containers: [{ name: "main", resources: { requests: { cpu: "100m" } } }] },
    status: {
      phase: "Running",
      startTime: secondsAgo(3_600),
      conditions: [{ type: "Ready", status: "True", lastTransitionTime: secondsAgo(3_500) }],
      ...over,
    },
  });
  const samples = (values: Record<string, number>): Reading => ({
    samples: new Map<string, Sample>(Object.entries(values).map(([name, value]) => [name, { value, atMs: nowMs, windowMs: 15_000 }])),
  });
  const observed = (
    over: Partial<ObservedAutoscaler> & { readonly spec?: Partial<autoscalingv2.HorizontalPodAutoscalerSpec> },
  ): ObservedAutoscaler => ({
    object: {
      metadata: { name: "web", namespace: "default" },
      spec: {
        scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" },
        minReplicas: 1,
        maxReplicas: 10,
        metrics: [{ type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } }],
        ...over.spec,
      },
    },
    target: {
      scale: { metadata: { name: "web" }, spec: { replicas: 2 }, status: { replicas: 2, selector: "app=web" } },
      resource: { group: "apps", version: "v1", resource: "deployments" },
    },
    pods: [pod("a"), pod("b")],
    rivals: [],
    readings: [samples({ a: 50, b: 50 })],
    history: noHistory,
    nowMs,
    settings: {
      emulation: { release: "1.36", gates: {} },
      syncPeriodMs: 15_000,
      tolerance: 0.1,
      downscaleStabilizationMs: 0,
      cpuInitializationMs: 300_000,
      initialReadinessMs: 30_000,
    },
    ...over,
  });
  const outcome = (
    of: ObservedAutoscaler,
  ): { readonly size: unknown; readonly conditions: string[]; readonly status: autoscalingv2.HorizontalPodAutoscalerStatus } => {
    const plan = planAutoscaler(of);
    const [action] = plan.actions ?? [];
    const status = plan.status?.(undefined, []) as autoscalingv2.HorizontalPodAutoscalerStatus;
    return {
      size: action?.verb === "update" ? (action.object as autoscalingv1.Scale).spec : undefined,
      conditions: (status.conditions ?? []).map(({ type, status: holds, reason }) => `${type}=${holds} ${reason}`),
      status,
    };
  };

  it("leaves the number as it is while usage is near its target", () => {
    const { size, conditions, status } = outcome(observed({ readings: [samples({ a: 52, b: 53 })] }));
    expect(size).toBeUndefined();
    expect(conditions).toEqual([
      "AbleToScale=True ReadyForNewScale",
      "ScalingActive=True ValidMetricFound",
      "ScalingLimited=False DesiredWithinRange",
    ]);
    expect(status).toMatchObject({
      currentReplicas: 2,
      desiredReplicas: 2,
      currentMetrics: [{ type: "Resource", resource: { name: "cpu", current: { averageUtilization: 52, averageValue: "52m" } } }],
    });
  });

  it("counts an init container where the pod has no request of its own for the resource", () => {
    const initContainers = [{ name: "init", resources: { requests: { cpu: "500m" } } }];
    const pods = [pod("a")].map((one) => ({ ...one, spec: { ...one.spec, initContainers, resources: { requests: { memory: "1Gi" } } } }));
    const { status } = outcome(observed({ pods: pods as corev1.Pod[], readings: [samples({ a: 50 })] }));
    expect(status.currentMetrics?.[0]?.resource?.current.averageUtilization).toBe(10);
  });

  it.each([
    [1.5, "1m"],
    [-1.5, "-1m"],
  ])("rounds an average of %d thousandths to %s", (mean, text) => {
    const metrics = [{ type: "Pods", pods: { metric: { name: "lag" }, target: { type: "AverageValue", averageValue: "1" } } }] as const;
    const { status } = outcome(observed({ spec: { metrics: [...metrics] }, readings: [samples({ a: 2 * mean, b: 0 })] }));
    expect(status.currentMetrics?.[0]?.pods?.current.averageValue).toBe(text);
  });

  it("removes ScaledToZero when it rescales without HPAScaleToZero", () => {
    const of = observed({ readings: [samples({ a: 90, b: 90 })] });
    const status = { desiredReplicas: 0, conditions: [{ type: "ScaledToZero", status: "True" }] };
    expect(outcome({ ...of, object: { ...of.object, status } as typeof of.object }).conditions.join()).not.toContain("ScaledToZero");
  });

  it("needs no metrics for a target that is switched off or out of bounds", () => {
    expect([0, 1, 10, 11].map((current) => needsMetrics(observed({}), current))).toEqual([false, true, true, false]);
  });

  it("adds pods for work above the target, and says so", () => {
    const of = observed({ readings: [samples({ a: 90, b: 90 })] });
    expect(outcome(of)).toMatchObject({
      size: { replicas: 4 },
      status: { desiredReplicas: 4, lastScaleTime: "2026-01-01T12:00:00Z" },
    });
    expect(planAutoscaler(of).actions?.[0]?.report?.done).toEqual({
      reason: "SuccessfulRescale",
      message: "New size: 4; reason: cpu resource utilization (percentage of request) above target",
    });
  });

  const metric = { name: "requests" };
  const describedObject = { apiVersion: "v1", kind: "Service", name: "web" };
  const withSidecar = (name: string): corev1.Pod => ({
    ...pod(name),
    spec: { containers: [...(pod(name).spec?.containers ?? []), { name: "sidecar", resources: { requests: { cpu: "900m" } } }] },
  });

  it.each<[string, autoscalingv2.MetricSpec, Reading, object]>([
    [
      "what a pod uses of a resource",
      { type: "Resource", resource: { name: "cpu", target: { type: "AverageValue", averageValue: "60m" } } },
      samples({ a: 80, b: 100 }),
      { resource: { name: "cpu", current: { averageValue: "90m" } } },
    ],
    [
      "one container's share of its own request",
      {
        type: "ContainerResource",
        containerResource: { name: "cpu", container: "main", target: { type: "Utilization", averageUtilization: 60 } },
      },
      samples({ a: 80, b: 100 }),
      { containerResource: { name: "cpu", container: "main", current: { averageUtilization: 90, averageValue: "90m" } } },
    ],
    [
      "a metric of pods",
      { type: "Pods", pods: { metric, target: { type: "AverageValue", averageValue: "10" } } },
      samples({ a: 10_000, b: 20_000 }),
      { pods: { metric, current: { averageValue: "15" } } },
    ],
    [
      "an object's value",
      { type: "Object", object: { metric, describedObject, target: { type: "Value", value: "100" } } },
      { total: 150_000 },
      { object: { metric, describedObject, current: { value: "150" } } },
    ],
    [
      "an object's value for each pod",
      { type: "Object", object: { metric, describedObject, target: { type: "AverageValue", averageValue: "50" } } },
      { total: 150_000 },
      { object: { metric, describedObject, current: { averageValue: "75" } } },
    ],
    [
      "an external value",
      { type: "External", external: { metric, target: { type: "Value", value: "100" } } },
      { total: 150_000 },
      { external: { metric, current: { value: "150" } } },
    ],
  ])("grows by half where %s is half as much again as wanted, and shows it", (_what, spec, reading, shown) => {
    const { size, status } = outcome(observed({ spec: { metrics: [spec] }, pods: ["a", "b"].map(withSidecar), readings: [reading] }));
    expect(size).toEqual({ replicas: 3 });
    expect(status.currentMetrics).toEqual([{ type: spec.type, ...shown }]);
  });

  it("goes by the type of an object metric's target", () => {
    const of = (target: autoscalingv2.MetricTarget) =>
      observed({ spec: { metrics: [{ type: "Object", object: { metric, describedObject, target } }] }, readings: [{ total: 150_000 }] });
    expect(outcome(of({ type: "Value", value: "100", averageValue: "1000" })).size).toEqual({ replicas: 3 });
    expect(planAutoscaler(of({ type: "Value", averageValue: "50" })).events?.[0]?.message).toMatch(/^invalid object metric source/);
  });

  it("averages the samples of unknown pods too, but not for a utilization", () => {
    const shown = (target: autoscalingv2.MetricTarget): unknown => {
      const spec = { metrics: [{ type: "Resource" as const, resource: { name: "cpu", target } }] };
      return outcome(observed({ spec, readings: [samples({ a: 50, b: 50, gone: 200 })] })).status.currentMetrics?.[0]?.resource?.current;
    };
    expect(shown({ type: "AverageValue", averageValue: "50m" })).toEqual({ averageValue: "100m" });
    expect(shown({ type: "Utilization", averageUtilization: 50 })).toEqual({ averageValue: "50m", averageUtilization: 50 });
  });

  it("before 1.35 scales although a pod lacks the metric's container, and from 1.37 names two rivals", () => {
    const containerResource = { name: "cpu", container: "sidecar", target: { type: "Utilization", averageUtilization: 10 } } as const;
    const of = observed({
      spec: { metrics: [{ type: "ContainerResource", containerResource }] },
      pods: [withSidecar("a"), pod("b")],
      readings: [samples({ a: 180 })],
    });
    const plan = (release: string, rivals: string[] = []) =>
      planAutoscaler({ ...of, rivals, settings: { ...of.settings, emulation: { release, gates: {} } } });
    expect([plan("1.34").rescale, plan("1.35").rescale]).toEqual([2, undefined]);
    expect(plan("1.37", ["a", "b", "c"]).events?.[0]?.message).toMatch(/by more than one HPA \(e\.g\. \[a b\]\)$/);
  });

  it("gives each failed rescale a new transition time", () => {
    const of = observed({ readings: [samples({ a: 90, b: 90 })] });
    const conditions = [{ type: "AbleToScale", status: "False", lastTransitionTime: secondsAgo(60) }];
    const plan = planAutoscaler({ ...of, object: { ...of.object, status: { desiredReplicas: 2, conditions } } as typeof of.object });
    const [status] = (plan.actions ?? []).map((action) => plan.status?.({ action, error: new Error("denied") }, []));
    expect(status).toMatchObject({ conditions: [{ reason: "FailedUpdateScale", lastTransitionTime: "2026-01-01T12:00:00Z" }, {}, {}] });
  });

  it("gives no reason for a change that only an earlier recommendation asks for", () => {
    const { actions } = planAutoscaler(observed({ history: { recommendations: [{ replicas: 3, atMs: nowMs }], rescales: [] } }));
    expect(actions?.[0]?.report?.done).toMatchObject({ message: "New size: 3; reason: " });
  });

  it("from 1.36 leaves zero only if it scaled to zero itself", () => {
    const queue = { type: "External", external: { metric: { name: "queue" }, target: { type: "Value", value: "1" } } } as const;
    const base = observed({ spec: { minReplicas: 0, metrics: [queue] } });
    const plan = (replicas: number, total: number, status?: object) =>
      planAutoscaler({
        ...base,
        object: { ...base.object, status } as autoscalingv2.HorizontalPodAutoscaler,
        target: { scale: { spec: { replicas }, status: { replicas, selector: "app=web" } }, resource: resources.deployments },
        readings: [{ total }],
        settings: { ...base.settings, emulation: { release: "1.36", gates: { HPAScaleToZero: true } } },
      });
    const stopped = plan(2, 0).status?.(undefined, []);
    expect([plan(0, 2_000).rescale, plan(0, 2_000, stopped).rescale]).toEqual([undefined, 2]);
  });

  it("has a tolerance for each direction where its behaviour names one", () => {
    const behavior = { scaleUp: { tolerance: "10m" }, scaleDown: { tolerance: "600m", stabilizationWindowSeconds: 0 } };
    const sizeAt = (value: number): unknown => outcome(observed({ spec: { behavior }, readings: [samples({ a: value, b: value })] })).size;
    expect([52, 25, 15].map(sizeAt)).toEqual([{ replicas: 3 }, undefined, { replicas: 1 }]);
  });

  it("counts young pods as idle when it grows, so that they are not doubled", () => {
    const young = pod("b", {
      startTime: secondsAgo(20),
      conditions: [{ type: "Ready", status: "False", lastTransitionTime: secondsAgo(20) }],
    });
    expect(outcome(observed({ pods: [pod("a"), young], readings: [samples({ a: 110, b: 500 })] })).size).toBeUndefined();
  });

  it("shows only the usage of the pods that count", () => {
    const { status } = outcome(observed({ pods: [pod("a"), pod("b", { phase: "Pending" })], readings: [samples({ a: 50, b: 500 })] }));
    expect(status.currentMetrics?.[0]?.resource?.current).toEqual({ averageUtilization: 50, averageValue: "50m" });
  });

  it("desires no number while no metric answers, and says why in upstream's words", () => {
    const of = observed({ readings: [{ error: "no answer" }] });
    expect(outcome(of).status).toMatchObject({ currentReplicas: 2, desiredReplicas: 0 });
    expect(planAutoscaler(of).events?.map(({ message }) => message)).toEqual([
      "failed to get cpu utilization: no answer",
      "invalid metrics (1 invalid out of 1), first error is: failed to get cpu resource metric value: failed to get cpu utilization: no answer",
    ]);
  });

  it("takes the containers' requests for a resource that the pod's own requests lack", () => {
    const pods = ["a", "b"].map(
      (name) => ({ ...pod(name), spec: { ...pod(name).spec, resources: { requests: { memory: "1Gi" } } } }) as corev1.Pod,
    );
    expect(outcome(observed({ pods, readings: [samples({ a: 90, b: 90 })] })).size).toEqual({ replicas: 4 });
  });

  it("takes pods that cannot say for busy when it shrinks", () => {
    expect(outcome(observed({ readings: [samples({ a: 10 })] })).size).toBeUndefined();
    expect(outcome(observed({ readings: [samples({ a: 10, b: 10 })] })).size).toEqual({ replicas: 1 });
  });

  it("grows by the metrics that answer, but does not shrink by them", () => {
    const queue: autoscalingv2.MetricSpec = {
      type: "External",
      external: { metric: { name: "queue" }, target: { type: "AverageValue", averageValue: "10" } },
    };
    const cpu: autoscalingv2.MetricSpec = {
      type: "Resource",
      resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } },
    };
    const of = (total: number) => outcome(observed({ spec: { metrics: [cpu, queue] }, readings: [{ error: "no answer" }, { total }] }));
    expect(of(60_000).size).toEqual({ replicas: 4 });
    expect(of(60_000).status.currentMetrics?.map(({ type }) => type)).toEqual(["", "External"]);
    expect(of(5_000)).toMatchObject({
      size: undefined,
      conditions: ["AbleToScale=True SucceededGetScale", "ScalingActive=False FailedGetResourceMetric"],
    });
  });

  it.each<[string, Partial<ObservedAutoscaler>, string]>([
    ["its target is not there", { target: { error: 'deployments.apps "web" not found' } }, "AbleToScale=False FailedGetScale"],
    ["its selector is invalid", { selectorError: "unable to parse requirement" }, "ScalingActive=False InvalidSelector"],
    ["another counts the same pods", { rivals: ["default/a", "default/b"] }, "ScalingActive=False AmbiguousSelector"],
    [
      "somebody switched the target off",
      {
        target: {
          scale: { spec: { replicas: 0 }, status: { replicas: 0, selector: "app=web" } },
          resource: { group: "apps", version: "v1", resource: "deployments" },
        },
      },
      "ScalingActive=False ScalingDisabled",
    ],
  ])("does nothing when %s", (_why, over, condition) => {
    const { size, conditions } = outcome(observed(over));
    expect(size).toBeUndefined();
    expect(conditions).toContain(condition);
  });
});

describe("horizontal pod autoscaler", () => {
  /** With a metrics server behind the api-server, by which all pods use the same. */
  let cpu = "50m";
  class MeteredClient extends FaultyClient {
    override async list<T extends KubeObject>(gvr: GroupVersionResource, options?: ListOptions): Promise<ListResult<T>> {
      if (gvr.group !== "metrics.k8s.io") return super.list<T>(gvr, options);
      const { items } = await super.list(resources.pods, options);
      const measured = { timestamp: secondsAgo(0), window: "10s", containers: [{ name: "main", usage: { cpu } }] };
      return { items: items.map(({ metadata }) => ({ metadata, ...measured }) as unknown as T), resourceVersion: "" };
    }
  }

  it("looks at the clock, not only at changes, and scales what it is told to", async () => {
    const cluster = await startTestCluster({
      controllers: [createHorizontalPodAutoscaler],
      between: (inner: ApiClient, clock) => new MeteredClient(inner, { clock }),
    });
    const { client } = cluster;
    const key = { namespace: "default", name: "web" };
    const labels = { app: "web" };
    await client.seed<appsv1.Deployment>(resources.deployments, {
      metadata: key,
      spec: {
        replicas: 1,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name: "main", image: "web:1" }] } },
      },
      status: { replicas: 1 },
    });
    const started = new Date(cluster.clock.wallMs() - 3_600_000).toISOString();
    await client.seed(resources.pods, {
      metadata: { namespace: "default", name: "a", labels },
      spec: { containers: [{ name: "main", resources: { requests: { cpu: "100m" } } }] },
      status: { phase: "Running", startTime: started, conditions: [{ type: "Ready", status: "True", lastTransitionTime: started }] },
    } as KubeObject);
    await client.create(resources.horizontalPodAutoscalers, {
      metadata: key,
      spec: {
        scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" },
        minReplicas: 1,
        maxReplicas: 5,
        metrics: [{ type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } }],
      },
    } as KubeObject);
    await cluster.pass(14_000);
    expect(client.calls.filter(({ subresource }) => subresource === "scale")).toEqual([]);
    await cluster.pass(2_000);
    const replicas = async (): Promise<unknown> => (await client.get<appsv1.Deployment>(resources.deployments, key)).spec?.replicas;
    expect(await replicas()).toBe(1);
    cpu = "150m";
    await cluster.pass(15_000);
    expect(await replicas()).toBe(3);
    const { status } = await client.get<autoscalingv2.HorizontalPodAutoscaler>(resources.horizontalPodAutoscalers, key);
    expect(status).toMatchObject({ currentReplicas: 1, desiredReplicas: 3, conditions: [{ reason: "SucceededRescale" }, {}, {}] });
    await cluster.close();
  });

  it("is inactive while the selector of another autoscaler's target takes one of its pods", async () => {
    const cluster = await startTestCluster({
      controllers: [createHorizontalPodAutoscaler],
      between: (inner: ApiClient, clock) => new MeteredClient(inner, { clock }),
    });
    const { client } = cluster;
    const namespace = "default";
    const selectors = { web: { app: "web" }, canary: { track: "canary" }, other: { app: "other" } };
    const addPod = (name: string, labels: Record<string, string>): Promise<unknown> =>
      client.seed(resources.pods, { metadata: { namespace, name, labels }, spec: { containers: [{ name: "main" }] } } as KubeObject);
    for (const [name, labels] of Object.entries(selectors)) {
      const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "web:1" }] } };
      const spec = { replicas: 1, selector: { matchLabels: labels }, template };
      await client.seed<appsv1.Deployment>(resources.deployments, { metadata: { namespace, name }, spec, status: { replicas: 1 } });
      await addPod(name, labels);
      await client.create(resources.horizontalPodAutoscalers, {
        metadata: { namespace, name },
        spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name }, minReplicas: 1, maxReplicas: 5 },
      } as KubeObject);
    }
    const ambiguous = async (): Promise<unknown> => {
      await cluster.pass(31_000);
      const { items } = await client.list<autoscalingv2.HorizontalPodAutoscaler>(resources.horizontalPodAutoscalers);
      return items.flatMap(({ status }) => status?.conditions?.find(({ reason }) => reason === "AmbiguousSelector")?.message ?? []).sort();
    };
    expect(await ambiguous()).toEqual([]);
    await addPod("both", { ...selectors.web, ...selectors.canary });
    expect(await ambiguous()).toEqual([
      "pods by selector app=web are controlled by multiple HPAs: [default/canary default/web]",
      "pods by selector track=canary are controlled by multiple HPAs: [default/canary default/web]",
    ]);
    await client.delete(resources.horizontalPodAutoscalers, { namespace, name: "canary" });
    expect(await ambiguous()).toEqual([]);
    await cluster.close();
  });

  it("stabilizes on the first size of a target that appears later, whose kind may be in lower case", async () => {
    const { client, pass, close } = await startTestCluster({
      controllers: [createHorizontalPodAutoscaler],
      between: (inner: ApiClient, clock) => new MeteredClient(inner, { clock }),
    });
    const [metadata, labels] = [{ namespace: "default", name: "web" }, { app: "web" }];
    const metrics = [{ type: "Resource", resource: { name: "cpu", target: { type: "AverageValue", averageValue: "10" } } }];
    const scaleTargetRef = { apiVersion: "apps/v1", kind: "deployment", name: "web" };
    await client.create(resources.horizontalPodAutoscalers, { metadata, spec: { scaleTargetRef, maxReplicas: 5, metrics } } as KubeObject);
    await pass(31_000);
    const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "web:1" }] } };
    await client.seed<appsv1.Deployment>(resources.deployments, {
      metadata,
      spec: { replicas: 4, selector: { matchLabels: labels }, template },
    });
    const status = { phase: "Running", startTime: secondsAgo(90_000), conditions: [{ type: "Ready", status: "True" }] };
    await client.seed(resources.pods, { ...template, metadata: { ...metadata, labels }, status } as KubeObject);
    const replicasAfter = async (ms: number): Promise<unknown> => {
      await pass(ms);
      return (await client.get<appsv1.Deployment>(resources.deployments, metadata)).spec?.replicas;
    };
    expect([await replicasAfter(60_000), await replicasAfter(300_000)]).toEqual([4, 1]);
    await close();
  });
});

it("AM2 keeps the history of a name when its autoscaler is replaced", () => {
  const memory = new AutoscalerMemory();
  memory.of("default/web", 4, nowMs);
  memory.forgetSelector("first");
  expect(memory.of("default/web", 1, nowMs).recommendations).toEqual([{ replicas: 4, atMs: nowMs }]);
});

it("reports a status update that fails", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createHorizontalPodAutoscaler] });
  client.onCall = ({ subresource }) => {
    if (subresource === "status") throw new ApiError({ code: 403, reason: "Forbidden", message: "denied" });
  };
  const spec = { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" }, maxReplicas: 5 };
  await client.create(resources.horizontalPodAutoscalers, { metadata: { namespace: "default", name: "web" }, spec } as KubeObject);
  await pass(16_000);
  expect(client.objects(resources.events)).toContainEqual(expect.objectContaining({ reason: "FailedUpdateStatus", message: "denied" }));
  await close();
});
