import type { corev1 } from "@lenj/proto/k8s";
import { describeProblem } from "./problems.js";
import {
  hasCrashedSince,
  isHealthy,
  observeWorkloads,
  type Workload,
  type WorkloadObjects,
  withoutDeadContainers,
  workloadProblems,
} from "./workloads.js";

const describeProblems = (before: Workload[], now: Workload[]): string[] => workloadProblems(before, now).map(describeProblem);

const pod = (name: string, isReady: boolean, ownerKind?: string, namespace = "shop"): corev1.Pod => ({
  metadata: {
    name,
    namespace,
    uid: name,
    labels: { app: "web" },
    ownerReferences: ownerKind === undefined ? [] : [{ apiVersion: "v1", kind: ownerKind, name: "db", uid: ownerKind, controller: true }],
  },
  status: { phase: "Running", conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
});
const observe = (replicas: number, ...pods: corev1.Pod[]): Workload[] =>
  observeWorkloads({
    deployments: [
      {
        metadata: { name: "web", namespace: "shop", uid: "d" },
        spec: { replicas, selector: { matchLabels: { app: "web" } }, template: {} },
        status: { readyReplicas: replicas },
      },
    ],
    namespaces: [{ metadata: { name: "old", deletionTimestamp: "2026-01-01T00:00:00Z" } }],
    statefulSets: [],
    daemonSets: [],
    pods,
  });

describe("workloads", () => {
  const others = [pod("broken", false), pod("work", true, "Job"), pod("leaving", true, undefined, "old")];
  const before = observe(1, pod("web-a", true, "ReplicaSet"), pod("db-1", true, "Cluster"), pod("bare", true), ...others).filter(isHealthy);

  test("count if they were healthy before and are meant to stay", () => {
    expect(before.map(({ name }) => name)).toEqual(["deployment shop/web", "cluster shop/db", "pod shop/bare"]);
  });

  test("that an operator has replaced are judged by their successors", () => {
    const of = (name: string, ready: number, desired: number, uid = "rollout") =>
      ({ name: `replicaset shop/${name}`, uid: name, ready, desired, hasSpec: true, owner: { uid } }) as Workload;
    const problemsOf = (...now: Workload[]) => describeProblems([of("old", 0, 0), of("a", 2, 2)], now);
    expect(problemsOf(of("b", 2, 2))).toEqual([]);
    expect(problemsOf(of("a", 0, 0), of("b", 1, 2))).toEqual(["replicaset shop/b has 1 of 2 pods Ready"]);
    expect(problemsOf(of("b", 2, 2, "other"))).toEqual(["replicaset shop/a is gone"]);
  });

  test("a bare pod is not gone when a controller has adopted it", () => {
    const problemsIf = (isReady: boolean) => describeProblems(before.slice(2), observe(0, pod("bare", isReady, "Cluster")));
    expect([problemsIf(true), problemsIf(false)]).toEqual([[], ["pod shop/bare has 0 of 1 pods Ready"]]);
  });

  test("have recovered when other pods have taken their place", () => {
    expect(describeProblems(before, observe(1, pod("web-b", true, "ReplicaSet"), pod("db-2", true, "Cluster"), pod("bare", true)))).toEqual(
      [],
    );
  });

  test("have recovered when a bare pod was created again, or an owner that is no controller has replaced its pod", () => {
    const podsOf = (uid: string): corev1.Pod[] => {
      const ownerReferences = [{ apiVersion: "v1", kind: "Cache", name: "c", uid: "c" }];
      return [{ name: "bare" }, { name: uid, ownerReferences }].map((own) => ({
        ...pod("", true),
        metadata: { namespace: "shop", uid, ...own },
      }));
    };
    const first = observe(0, ...podsOf("first"));
    expect(describeProblems(first, observe(0, ...podsOf("second")))).toEqual([]);
    expect(describeProblems(first, observe(0))).toEqual(["pod shop/bare is gone", "cache shop/c has no pods left"]);
  });

  test("have not recovered from a power loss while their status names the old containers", () => {
    const objects = (containerID: string) => {
      const { metadata = {}, status } = pod("bare", true);
      const containerStatuses = [{ containerID } as corev1.ContainerStatus];
      const pods = [{ metadata, spec: { nodeName: "node-1", containers: [] }, status: { ...status, containerStatuses } }];
      return { deployments: [], statefulSets: [], daemonSets: [], namespaces: [], pods };
    };
    const isRecovered = (containerID: string, node: string): boolean =>
      observeWorkloads(withoutDeadContainers(objects(containerID), objects("old"), new Set([node]))).every(isHealthy);
    expect([isRecovered("old", "node-1"), isRecovered("new", "node-1"), isRecovered("old", "node-2")]).toEqual([false, true, true]);
    const survives = (id: string): boolean =>
      observeWorkloads(withoutDeadContainers(objects(id), objects(id), new Set(["node-1"]))).every(isHealthy);
    expect(["lenj-lab://dns-1@1.0", "lenj-lab://node-1/proxy@1.0"].map(survives)).toEqual([true, false]);
  });

  test("have not recovered while pods are missing, whatever their status says", () => {
    expect(describeProblems(before, observe(2, pod("web-a", true, "ReplicaSet"), pod("db-1", false, "Cluster")))).toEqual([
      "deployment shop/web has 1 of 2 pods Ready",
      "cluster shop/db has 0 of 1 pods Ready",
      "pod shop/bare is gone",
    ]);
  });
});

it.each([
  [1, "Error", 2, true],
  [1, "Error", 1, false],
  [137, "Error", 2, false],
  [137, "OOMKilled", 2, true],
])(
  "a Ready container that last ended with %i (%s) and has %i restarts has crashed since it had one: %s",
  (exitCode, reason, restarts, expected) => {
    const objects = (restartCount: number): WorkloadObjects => {
      const containerStatuses = [{ name: "a", ready: true, restartCount, lastState: { terminated: { exitCode, reason } } }];
      return { pods: [{ metadata: { uid: "1" }, status: { containerStatuses } }] } as unknown as WorkloadObjects;
    };
    expect(hasCrashedSince(objects(1), objects(restarts))).toBe(expected);
  },
);

test("a workload does not borrow the Ready pods of another with the same selector", () => {
  const names = ["web", "web-canary"];
  const deployments = names.map((name) => ({ metadata: { namespace: "n", name }, spec: { selector: { matchLabels: { app: "web" } } } }));
  const pods = names.map((name) => ({
    metadata: {
      namespace: "n",
      labels: { app: "web", "pod-template-hash": "5f" },
      ownerReferences: [{ kind: "ReplicaSet", name: `${name}-5f`, controller: true }],
    },
    status: { phase: "Running", conditions: [{ type: "Ready", status: name === "web" ? "True" : "False" }] },
  }));
  const found = observeWorkloads({ deployments, pods, statefulSets: [], daemonSets: [], namespaces: [] } as never);
  expect(found.map(({ ready }) => ready)).toEqual([1, 0]);
});
