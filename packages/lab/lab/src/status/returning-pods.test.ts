import type { corev1 } from "@lenj/proto/k8s";
import { findReturningPods, returnMsMax } from "./returning-pods.js";

const [before, start, after] = ["2030-01-01T10:00:00Z", "2030-01-01T11:00:00Z", "2030-01-01T11:00:03Z"];
const kubelet = { name: "node-1/kubelet", kind: "kubelet", args: [], address: "", startedAtMs: Date.parse(start) };

function podOf(ready: string, since: string, startedAt?: string, phase: corev1.PodPhase = "Running"): corev1.Pod {
  const state = startedAt === undefined ? { waiting: {} } : { running: { startedAt } };
  const containerStatuses = [{ name: "c", ready: false, restartCount: 0, image: "", imageID: "", state }];
  const status = { phase, conditions: [{ type: "Ready", status: ready, lastTransitionTime: since }], containerStatuses };
  return { metadata: { namespace: "a", name: "b" }, status };
}

it.each([
  ["a Ready status from before the start", podOf("True", before, before), true, true],
  ["a pod that lost its readiness with the start", podOf("False", after), true, false],
  ["a restarted container that is not ready yet", podOf("False", after, after), true, false],
  ["a pod that is Ready again", podOf("True", after, after), false, false],
  ["a pod that was already failing", podOf("False", before), false, false],
  ["a finished pod", podOf("False", after, undefined, "Succeeded"), false, false],
])("%s", (_, pod, atFirst, later) => {
  const isReturning = (elapsedMs: number): boolean => findReturningPods([pod], kubelet, kubelet.startedAtMs + elapsedMs).includes("a/b");
  expect([isReturning(5_000), isReturning(returnMsMax)]).toEqual([atFirst, later]);
});
