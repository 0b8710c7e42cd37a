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
