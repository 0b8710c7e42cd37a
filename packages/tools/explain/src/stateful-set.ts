// The pods of a StatefulSet that its controller will not replace. Pure.
import { isReady } from "@lenj/client/object-state";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Cause } from "./cause.js";

const namesMax = 10;

/** See "Forced rollback" in https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/. */
export function stuckPodCauses({ metadata, spec, status }: appsv1.StatefulSet, pods: readonly corev1.Pod[]): Cause[] {
  const isOnDelete = spec?.updateStrategy?.type === "OnDelete";
  if (!isOnDelete && spec?.podManagementPolicy === "Parallel") return [];
  const firstUpdated = (spec?.ordinals?.start ?? 0) + (spec?.updateStrategy?.rollingUpdate?.partition ?? 0);
  const names = pods.flatMap((pod) => {
    const { name = "", labels, deletionTimestamp } = pod.metadata ?? {};
    const wanted = Number(name.split("-").at(-1)) < firstUpdated ? status?.currentRevision : status?.updateRevision;
    const isOutdated = wanted !== undefined && labels?.["controller-revision-hash"] !== wanted;
    return isOutdated && !isReady(pod) && deletionTimestamp === undefined ? name : [];
  });
  if (names.length === 0) return [];
  const shown = names.slice(0, namesMax);
  const subject = names.length === 1 ? `pod ${shown[0]} is` : `${names.length} pods are`;
  const rule = isOnDelete ? "the update strategy OnDelete replaces no pod" : "the controller replaces no pod until all are ready";
  return [
    {
      code: "blocked",
      text: `${subject} not ready and not of the current template, and ${rule}`,
      remedies: [`delete ${names.length === 1 ? "it" : "them"}: \`kubectl delete pod ${shown.join(" ")} -n ${metadata?.namespace}\``],
    },
  ];
}
