import type { corev1 } from "@lenj/proto/k8s";
import { explain } from "./explain.js";

const pod = (name: string, status: corev1.PodStatus): corev1.Pod => ({
  metadata: { namespace: "default", name },
  spec: { nodeName: "n", containers: [] },
  status,
});
const state = (container: corev1.ContainerState, restartCount = 0): corev1.PodStatus => ({
  phase: "Running",
  containerStatuses: [{ name: "c", restartCount, state: container } as corev1.ContainerStatus],
});

describe("explain()", () => {
  it.each<[string, corev1.Pod]>([
    [
      "Unschedulable: 0/1 nodes are available",
      pod("a", { conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable", message: "0/1 nodes are available" }] }),
    ],
    ["container c exited with code 3, restarted 2 times", pod("a", state({ terminated: { exitCode: 3 } }, 2))],
    ["container c: ErrImagePull no such image", pod("a", state({ waiting: { reason: "ErrImagePull", message: "no such image" } }))],
    ["Pending, not ready on n", pod("a", { phase: "Pending" })],
    ["being deleted on n", { ...pod("a", {}), metadata: { namespace: "default", name: "a", deletionTimestamp: "2026-01-01T00:00:00Z" } }],
  ])("says %j", (why, given) => {
    expect(explain([given], [])).toEqual([`pod default/a: ${why}`]);
  });

  it("keeps silent about pods that are ready or done", () => {
    const done = [pod("a", { phase: "Succeeded" }), pod("b", { phase: "Running", conditions: [{ type: "Ready", status: "True" }] })];
    expect(explain(done, [])).toEqual([]);
  });

  it("tells each warning once, and of many things only some", () => {
    const about = { kind: "ReplicaSet", namespace: "default", name: "web" };
    const warning = (message: string): corev1.Event =>
      ({ type: "Warning", reason: "FailedCreate", message, involvedObject: about }) as corev1.Event;
    const lines = explain([], [warning("no"), warning("no"), ...Array.from({ length: 12 }, (_, n) => warning(`${n}`))]);
    expect(lines.slice(0, 2)).toEqual(["there are no pods", "ReplicaSet default/web: FailedCreate: no"]);
    expect(lines.at(-1)).toBe("and 3 more warnings");
  });
});
