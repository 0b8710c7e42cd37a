// What an attempt may leave where the API does not show it, so that only a rewind removes it. Pure.
import { objectName } from "@lenj/client";
import { componentOf } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { checksOf, type Experiment } from "../experiment.js";

/** The counters of a process start anew only with the process. */
export const findExperimentObstacle = (experiment: Experiment): string | undefined =>
  checksOf(experiment).some((check) => check.type === "promql" || (check.type === "metric" && "component" in check))
    ? "a check may read the metrics of the lab's components"
    : undefined;

/** Of the pods that exist before an attempt, which may change their memory and volumes. A system pod has no container. */
export function findResidentObstacle(pods: readonly corev1.Pod[]): string | undefined {
  const resident = pods.find((pod) => componentOf(pod) === undefined && !["Succeeded", "Failed"].includes(pod.status?.phase ?? ""));
  return resident && `pod ${objectName(resident)} is part of the snapshot`;
}

export function findPodObstacle(pod: corev1.Pod): string | undefined {
  const { containers = [], initContainers = [], ephemeralContainers = [], volumes = [], hostNetwork, hostPID, hostIPC } = pod.spec ?? {};
  const isPrivileged = [...containers, ...initContainers, ...ephemeralContainers].some(
    ({ securityContext }) =>
      securityContext?.privileged || securityContext?.capabilities?.add?.some((name) => !name.endsWith("NET_BIND_SERVICE")),
  );
  const reachesNode = isPrivileged || hostNetwork || hostPID || hostIPC || volumes.some(({ hostPath }) => hostPath !== undefined);
  return reachesNode ? `pod ${objectName(pod)} had access to its node` : undefined;
}

export function findVolumeObstacle({ metadata, spec }: corev1.PersistentVolume): string | undefined {
  const isProvisioned = metadata?.annotations?.["pv.kubernetes.io/provisioned-by"] !== undefined;
  return isProvisioned && spec?.persistentVolumeReclaimPolicy === "Delete"
    ? undefined
    : `the files of PersistentVolume ${metadata?.name} outlast it`;
}
