// Which of the cluster's own events belong into the record of a lab, and how they are told there. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import type { NewEvent } from "../api/lab-client.js";

/** Steps of a rollout, other numbers of pods, and pods that have to go. */
export const toldReasons = ["ScalingReplicaSet", "SuccessfulRescale", "Evicted", "TaintManagerEviction", "Preempted"] as const;

export function changeOf({ involvedObject, message = "" }: corev1.Event): NewEvent {
  const { kind = "", namespace = "default", name = "" } = involvedObject ?? {};
  const where = namespace === "default" ? "" : ` (namespace ${namespace})`;
  // Said of many pods at once, the same of each: so the dashboard says it once.
  const own = /^Marking for deletion Pod/.test(message)
    ? "is being evicted from its node"
    : /^Cancelling deletion of Pod/.test(message)
      ? "stays on its node"
      : `${message.slice(0, 1).toLowerCase()}${message.slice(1)}`;
  return { code: "object-changed", namespace, subject: `${kind.toLowerCase()}/${name}`, text: `${own}${where}` };
}

/** Whether a subject of the record is an object of the cluster, and not a part of the lab. */
export const isClusterObject = (subject: string): boolean => /^(?:pod|deployment|horizontalpodautoscaler)\//.test(subject);
