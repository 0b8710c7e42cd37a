import type { corev1 } from "@lenj/proto/k8s";
import { sharesOfWeight, weightOf } from "../../cgroups/core/cgroup.js";
import { container, pod, record, runtimeState, sandbox } from "../../testing/pod-fixtures.js";
import { isResized, restartsToResize, withApplied } from "./resize.js";
import { appliedBefore } from "./resource-status.js";
import { type PodStatusInput, podStatus } from "./status.js";

const passes = (): "success" => "success";
const statusOf = (wanted: corev1.Pod, more: Partial<PodStatusInput> = {}): corev1.PodStatus =>
  podStatus({
    pod: wanted,
    runtime: runtimeState([sandbox()], [record("app")]),
    runtimeName: "lenj",
    findings: { liveness: passes, startup: passes, readiness: passes },
    waiting: new Map(),
    previous: {},
    hostIPs: [],
    nowMs: 0,
    stage: "running",
    ...more,
  });
const resizePolicy: corev1.ContainerResizePolicy[] = [{ resourceName: "memory", restartPolicy: "RestartContainer" }];
const sized = (resources: corev1.ResourceRequirements, spec: Partial<corev1.PodSpec> = {}): corev1.Pod =>
  pod({ containers: [container("app", { resources, resizePolicy })], ...spec });
const both = (cpu: string, memory: string): corev1.ResourceRequirements => ({ limits: { cpu, memory }, requests: { cpu, memory } });
const ofApp = (status: corev1.PodStatus): corev1.ContainerStatus | undefined => status.containerStatuses?.[0];

describe("a running container", () => {
  it.each([
    [both("1m", "1G"), both("1m", "1G")],
    [both("1500m", "128M"), { limits: { cpu: "1500m", memory: "125000Ki" }, requests: { cpu: "1500m", memory: "128M" } }],
    [{ requests: { cpu: "300", "ephemeral-storage": "1Gi" } }, { requests: { cpu: "256", "ephemeral-storage": "1Gi" } }],
  ])("with %j shows what its cgroup holds", (resources, shown) => expect(ofApp(statusOf(sized(resources)))?.resources).toEqual(shown));

  it("shows its pod's limit beside one of its own", () => {
    const shown = (resources: corev1.ResourceRequirements) => ofApp(statusOf(sized(resources, { resources: both("1", "1Gi") })))?.resources;
    expect(shown({ limits: { memory: "64Mi" } })).toEqual({ limits: { cpu: "1", memory: "64Mi" } });
    expect(shown({})).toEqual({});
  });

  it("has the new requests allocated while it still runs with the old ones", () => {
    const [wanted, applied] = [sized(both("200m", "16Mi")), new Map([["app", both("100m", "64Mi")]])];
    const status = statusOf(wanted, { applied });
    expect(ofApp(status)).toMatchObject({ allocatedResources: { cpu: "200m", memory: "16Mi" }, resources: both("100m", "64Mi") });
    expect(status.allocatedResources).toEqual({ cpu: "200m", memory: "16Mi" });
    expect(statusOf(wanted, { applied, allocated: withApplied(wanted, applied) }).allocatedResources).toEqual({
      cpu: "100m",
      memory: "64Mi",
    });
  });
});

const roundedCgroup = { cpuShares: sharesOfWeight(weightOf(102)), cpuQuotaUs: 10_000, cpuPeriodUs: 100_000, memoryLimitBytes: 99_999_744 };

describe("a running pod", () => {
  it("shows the weight and the pages of its cgroup", () =>
    expect(statusOf(sized(both("100m", "100M")), { cgroup: roundedCgroup }).resources).toEqual({
      limits: { cpu: "100m", memory: "97656Ki" },
      requests: { cpu: "79m", memory: "100M" },
    }));

  it("keeps its first memory request after a resize", () =>
    expect(statusOf(sized(both("200m", "32Mi")), { previous: statusOf(sized(both("100m", "64Mi"))) }).resources).toEqual({
      limits: { cpu: "200m", memory: "32Mi" },
      requests: { cpu: "200m", memory: "64Mi" },
    }));
});

describe("a restarted kubelet", () => {
  it.each<[corev1.Pod, Partial<PodStatusInput>]>([
    [sized(both("300", "128M")), {}],
    [sized({ limits: { cpu: "50m" }, requests: { cpu: "50m" } }, { resources: both("100m", "100M") }), { cgroup: roundedCgroup }],
    [sized({ requests: { memory: "8Mi" } }, { resources: both("1", "1Gi"), overhead: { cpu: "100m", memory: "1Mi" } }), {}],
  ])("takes no rounded or inherited value for a resize: %#", (wanted, more) =>
    expect(isResized(wanted, appliedBefore({ ...wanted, status: statusOf(wanted, more) }))).toBe(false),
  );

  it("finds what was resized while it was away, and only that", () => {
    const status = statusOf(sized(both("50m", "50M"), { resources: both("100m", "100M") }), { cgroup: roundedCgroup });
    const wanted = { ...sized(both("60m", "50M"), { resources: both("200m", "100M") }), status };
    const applied = appliedBefore(wanted);
    expect(withApplied(wanted, applied).spec).toMatchObject({
      resources: both("100m", "100M"),
      containers: [{ resources: both("50m", "50M") }],
    });
    expect(wanted.spec?.containers.map((app) => restartsToResize(app, applied, wanted))).toEqual([false]);
  });

  it("resizes nothing that never started", () => expect(appliedBefore(sized(both("1", "1Gi"))).size).toBe(0));
});
