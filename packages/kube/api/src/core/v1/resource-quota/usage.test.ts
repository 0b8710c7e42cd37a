import type { corev1 } from "@lenj/proto/k8s";
import { formatAmounts } from "../resources/amounts.js";
import { isInQuota, quotaRulesOf, usageInQuota } from "./usage.js";

const nowMs = Date.UTC(2026, 0, 1);
const pods = quotaRulesOf({ group: "", resource: "pods" });
const container = (cpu: string, memory?: string, limit?: string): corev1.Container => ({
  name: `c${cpu}`,
  resources: { requests: { cpu, ...(memory !== undefined && { memory }) }, ...(limit !== undefined && { limits: { cpu: limit } }) },
});
const pod = (spec: Partial<corev1.PodSpec>, rest: Partial<corev1.Pod> = {}): corev1.Pod => ({ spec: { containers: [], ...spec }, ...rest });
const usage = (resource: string, object: object, group = ""): Record<string, string> =>
  formatAmounts(quotaRulesOf({ group, resource }).usage(object, nowMs));

describe("what a pod counts", () => {
  it("is the sum of its containers, or the worst moment of its start, and its overhead", () => {
    const containers = [container("100m", "64Mi", "1"), container("200m")];
    expect(usage("pods", pod({ containers }))).toEqual({
      "count/pods": "1",
      pods: "1",
      cpu: "300m",
      "requests.cpu": "300m",
      "limits.cpu": "1",
      memory: "64Mi",
      "requests.memory": "64Mi",
    });
    const sidecar = { ...container("50m"), restartPolicy: "Always" } as corev1.Container;
    expect(usage("pods", pod({ containers, initContainers: [sidecar, container("400m")] }))["cpu"]).toBe("450m");
    expect(usage("pods", pod({ containers, initContainers: [sidecar], overhead: { cpu: "10m" } }))["cpu"]).toBe("360m");
    expect(usage("pods", pod({ containers, resources: { requests: { cpu: "2" } } }))["cpu"]).toBe("2");
  });

  it("is only its existence once it has ended, or should have", () => {
    const spec = { containers: [container("1")] };
    expect(usage("pods", pod(spec, { status: { phase: "Succeeded" } as corev1.PodStatus }))).toEqual({ "count/pods": "1" });
    const deleted = (secondsAgo: number): corev1.Pod =>
      pod(spec, { metadata: { deletionTimestamp: new Date(nowMs - secondsAgo * 1_000).toISOString(), deletionGracePeriodSeconds: 30 } });
    expect(usage("pods", deleted(31))).toEqual({ "count/pods": "1" });
    expect(usage("pods", deleted(29))).toMatchObject({ pods: "1" });
  });

  it.each<[string, Partial<corev1.PodSpec>, string[]]>([
    ["nothing asked for", { containers: [{ name: "a" }] }, ["NotTerminating", "BestEffort"]],
    ["a deadline and requests", { activeDeadlineSeconds: 5, containers: [container("1")] }, ["Terminating", "NotBestEffort"]],
    [
      "a priority class, and affinity to other namespaces",
      {
        priorityClassName: "high",
        affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: "z", namespaces: ["b"] }] } },
      },
      ["NotTerminating", "BestEffort", "PriorityClass", "CrossNamespacePodAffinity"],
    ],
  ])("with %s falls into its scopes", (_what, spec, expected) => {
    const all: corev1.ResourceQuotaScope[] = [
      "Terminating",
      "NotTerminating",
      "BestEffort",
      "NotBestEffort",
      "PriorityClass",
      "CrossNamespacePodAffinity",
    ];
    expect(all.filter((scope) => isInQuota({ spec: { scopes: [scope] } }, ["pods"], pods, pod(spec)))).toEqual(expected);
  });

  it("can be chosen by the names of priority classes", () => {
    const quota = (operator: corev1.ScopeSelectorOperator, values: string[]): corev1.ResourceQuota => ({
      spec: { scopeSelector: { matchExpressions: [{ scopeName: "PriorityClass", operator, values }] } },
    });
    const high = pod({ priorityClassName: "high" });
    expect(isInQuota(quota("In", ["high"]), ["pods"], pods, high)).toBe(true);
    expect(isInQuota(quota("NotIn", ["high"]), ["pods"], pods, high)).toBe(false);
    expect(isInQuota(quota("In", ["high"]), ["pods"], pods, pod({}))).toBe(false);
  });
});

describe("what other objects count", () => {
  it("is ports and balancers for services", () => {
    const ports = [{ port: 80 }, { port: 81, nodePort: 30_000 }];
    const counts = (spec: corev1.ServiceSpec): string[] => Object.values(usage("services", { spec })).slice(2);
    expect(counts({ type: "ClusterIP", ports })).toEqual(["0", "0"]);
    expect(counts({ type: "NodePort", ports })).toEqual(["2", "0"]);
    expect(counts({ type: "LoadBalancer", ports })).toEqual(["2", "1"]);
    expect(counts({ type: "LoadBalancer", ports, allocateLoadBalancerNodePorts: false })).toEqual(["1", "1"]);
  });

  it("is storage for claims, in all and by class", () => {
    expect(usage("persistentvolumeclaims", { spec: { storageClassName: "gold", resources: { requests: { storage: "10Gi" } } } })).toEqual({
      "count/persistentvolumeclaims": "1",
      persistentvolumeclaims: "1",
      "requests.storage": "10Gi",
      "gold.storageclass.storage.k8s.io/persistentvolumeclaims": "1",
      "gold.storageclass.storage.k8s.io/requests.storage": "10Gi",
    });
  });

  it("is their number for any resource", () => {
    expect(usage("widgets", {}, "example.com")).toEqual({ "count/widgets.example.com": "1" });
    expect(usage("secrets", {})).toEqual({ "count/secrets": "1", secrets: "1" });
  });
});

describe("usageInQuota()", () => {
  it("names everything that the quota limits, used or not", () => {
    const quota: corev1.ResourceQuota = { spec: { hard: { pods: "5", "limits.memory": "1Gi", secrets: "1" } } };
    const objects = [pod({ containers: [container("1")] }), pod({})] as never[];
    expect(formatAmounts(usageInQuota(quota, { rules: pods, objects, nowMs }))).toEqual({ pods: "2", "limits.memory": "0" });
  });
});

it("counts a claim's devices under the extended resource of their class, except those that its pod is charged for", () => {
  const [explicit, implicit] = ["example.com/card", "deviceclass.resource.kubernetes.io/cards"];
  const user = pod(
    { containers: [{ name: "c", resources: { requests: { [explicit]: "2", [implicit]: "3" } } }] },
    { metadata: { uid: "u1" } },
  );
  const claim = (name: string, metadata: object) => ({
    metadata: { name, ...metadata },
    spec: { devices: { requests: [{ name: "r", exactly: { deviceClassName: "cards", count: 5 } }] } },
  });
  const owned = {
    annotations: { "resource.kubernetes.io/extended-resource-claim": "true" },
    ownerReferences: [{ uid: "u1", controller: true }],
  };
  const objects: Record<string, object[]> = {
    pods: [user],
    deviceclasses: [{ metadata: { name: "cards" }, spec: { extendedResourceName: explicit } }],
    resourceclaims: [claim("a", owned)],
  };
  const rules = quotaRulesOf({ group: "resource.k8s.io", resource: "resourceclaims" }, ({ resource }) => objects[resource] ?? []);
  const requested = (amounts: Record<string, string>) => [explicit, implicit].map((name) => amounts[`requests.${name}`]);
  expect(requested(usage("pods", user))).toEqual(["2", "3"]);
  expect([claim("a", owned), claim("b", owned), claim("c", {})].map((one) => requested(formatAmounts(rules.usage(one, nowMs))))).toEqual([
    ["3", "2"],
    ["5", "5"],
    ["5", "5"],
  ]);
});

it.each([
  ["100m", "", "300m"],
  ["500m", "Deferred", "500m"],
  ["500m", "Infeasible", "300m"],
])("counts a container of 300m that is resized to %s (%s) as %s", (cpu, reason, counted) => {
  const containerStatuses = [{ name: `c${cpu}`, resources: { requests: { cpu: "300m" } } }];
  const status = { containerStatuses, conditions: [{ type: "PodResizePending", status: "True", reason }] };
  expect(usage("pods", { ...pod({ containers: [container(cpu)] }), status })["cpu"]).toBe(counted);
});
