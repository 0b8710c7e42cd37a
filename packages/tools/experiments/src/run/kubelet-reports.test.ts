import { ManualClock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { isServing, type WorkloadObjects } from "../workloads.js";
import { KubeletReports } from "./kubelet-reports.js";

const clock = new ManualClock();

function podOf({ uid = "u", ready = "True", containerID = "old", ageMs = 60_000, annotations = {}, probes = {} } = {}): corev1.Pod {
  const state = { running: { startedAt: new Date(clock.wallMs() - ageMs).toISOString() } };
  return {
    metadata: { namespace: "shop", name: "web", uid, annotations },
    spec: { nodeName: "node-1", containers: [{ name: "app", ...probes }] },
    status: { conditions: [{ type: "Ready", status: ready }], containerStatuses: [{ name: "app", containerID, state }] },
  } as corev1.Pod;
}

const objectsOf = (pod: corev1.Pod) => ({ pods: [pod] }) as unknown as WorkloadObjects;

function reportsOf(readPods: () => corev1.Pod[], readProbes = () => "") {
  const readPath = async (path: string) => (path.endsWith("/pods") ? JSON.stringify({ items: readPods() }) : readProbes());
  const lab = { backend: "namespaces", nodes: [{ name: "node-1" }] } as never;
  return new KubeletReports({ clock, readPath }, lab, objectsOf(podOf()), clock.wallMs());
}

it("prefers the kubelet's status to the API's", async () => {
  const { pods } = await reportsOf(() => [podOf({ ready: "False" })]).observe(objectsOf(podOf()));
  expect(pods.map(isServing)).toEqual([false]);
});

it.each<[string, corev1.Pod, () => corev1.Pod[], string[]]>([
  ["a pod that the kubelet reports", podOf(), () => [podOf()], []],
  ["a mirror pod", podOf({ uid: "m", annotations: { "kubernetes.io/config.mirror": "u" } }), () => [podOf()], []],
  ["a pod that the kubelet does not know", podOf(), () => [], ["whether pod shop/web runs (the kubelet of node-1 does not report it)"]],
  [
    "a new container",
    podOf(),
    () => [podOf({ containerID: "new", ageMs: 2_000 })],
    ["whether container app of pod shop/web keeps running (it has just started)"],
  ],
  [
    "a kubelet that does not answer",
    podOf(),
    () => {
      throw new Error("refused");
    },
    ["the pods on node-1 as its kubelet sees them (refused)"],
  ],
])("says what it cannot confirm about %s", async (_, listed, readPods, unconfirmed) => {
  const reports = reportsOf(readPods);
  await reports.observe(objectsOf(listed));
  expect(reports.unconfirmed).toEqual(unconfirmed);
});

it("confirms a probe only when it succeeds again", async () => {
  const pod = podOf({ probes: { livenessProbe: {} } });
  let count = 7;
  const reports = reportsOf(
    () => [pod],
    () => `prober_probe_total{container="app",pod_uid="u",probe_type="Liveness",result="successful"} ${count}\n`,
  );
  await reports.observe(objectsOf(pod));
  expect(reports.unconfirmed).toEqual(["the livenessProbe of container app of pod shop/web (it has not succeeded since the end)"]);
  count++;
  await reports.observe(objectsOf(pod));
  expect(reports.unconfirmed).toEqual([]);
});

// The last fault ended at 100 s, and it is now 200 s.
it.each([
  ["was killed by the fault", [90, 100, 189], 0, []],
  ["exited by itself at a higher age", [170, 185, 188], 0, [/last exited after 15.0 s/]],
  ["has outlived its predecessor", [150, 165, 170], 0, []],
  ["has just become Ready again", [90, 100, 101], 195, [/stays Ready/]],
])("doubts the right things about a container that %s", async (_, times, readySince, expected) => {
  const [startedAt, finishedAt, restartedAt, lastTransitionTime] = [...times, readySince].map((second) =>
    new Date(second * 1_000).toISOString(),
  );
  const lastState = { terminated: { containerID: "1", exitCode: 0, startedAt, finishedAt } };
  const status = {
    conditions: [{ type: "Ready", status: "True", lastTransitionTime }],
    containerStatuses: [{ name: "a", containerID: "2", lastState, state: { running: { startedAt: restartedAt } } }],
  };
  const pods = [{ metadata: { uid: "u", name: "p" }, spec: { nodeName: "n", containers: [{ name: "a", readinessProbe: {} }] }, status }];
  const ports = {
    clock: Object.assign(new ManualClock(), { wallMs: () => 200_000 }),
    readPath: async () => JSON.stringify({ items: pods }),
  };
  const reports = new KubeletReports(ports, { backend: "namespaces", nodes: [{ name: "n" }] } as never, { pods: [] } as never, 100_000);
  await reports.observe({ pods } as never);
  expect(reports.unconfirmed).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});
