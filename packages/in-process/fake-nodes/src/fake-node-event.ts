// The event that tells a user that their pod is on a fake node, where it looks healthy although nothing runs. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import { fakeNodeLabel, hasFakeNodeLabel } from "./labels.js";

export interface FakeNodeEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

/** A warning, unless the pod's `nodeSelector` asks for a fake node. */
export function fakeNodeEvent(pod: corev1.Pod, nodeName: string): FakeNodeEvent {
  const reason = "FakeNode";
  const fact = `Node ${nodeName} is a fake node: the pod's status is simulated, and no container really runs.`;
  if (hasFakeNodeLabel(pod.spec?.nodeSelector)) return { type: "Normal", reason, message: fact };
  const advice =
    `To run it on a real node, give it a required node affinity with key ${fakeNodeLabel} and operator DoesNotExist, ` +
    `or keep all new pods off fake nodes: kubectl taint nodes -l ${fakeNodeLabel} ${fakeNodeLabel}=true:NoSchedule`;
  return { type: "Warning", reason, message: `${fact} ${advice}` };
}
