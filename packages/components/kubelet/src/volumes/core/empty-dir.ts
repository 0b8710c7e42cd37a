// What an emptyDir volume is made of. Upstream: pkg/volume/emptydir.
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../../cgroups/core/amount.js";
import { podLimits } from "../../cgroups/core/pod-resources.js";
import { KubeletCoreError } from "../../pods/core/errors.js";

export type EmptyDirPlan =
  | { readonly medium: "disk"; readonly mode: number; readonly gid: number | undefined }
  | { readonly medium: "memory"; readonly mode: number; readonly gid: number | undefined; readonly sizeBytes: number };

/**
 * `allocatableBytes`: memory that all pods of the node may use together; it bounds what is kept in memory, and so do
 * the pod's own memory limit and the volume's sizeLimit. Throws KubeletCoreError "CONFIG" for a medium this node lacks.
 */
export function planEmptyDir(source: corev1.EmptyDirVolumeSource, pod: corev1.Pod, allocatableBytes: number): EmptyDirPlan {
  const gid = pod.spec?.securityContext?.fsGroup;
  // The group bit makes what is created inside belong to the group.
  const groupBit = gid === undefined ? 0 : 0o2000;
  const medium = source.medium ?? "";
  if (medium === "") return { medium: "disk", mode: 0o777 | groupBit, gid };
  // No node has huge pages, so no pod on it requests any.
  if (/^HugePages(-|$)/.test(medium))
    throw new KubeletCoreError("CONFIG", `medium ${medium}: hugePages storage requested, but there is no resource request for huge pages`);
  if (medium !== "Memory") throw new KubeletCoreError("CONFIG", `unknown storage medium ${JSON.stringify(medium)}`);
  const bounds = [allocatableBytes, podLimits(pod)["memory"] ?? 0, wholeUnits(source.sizeLimit)].filter((bytes) => bytes > 0);
  return { medium: "memory", mode: 0o1777 | groupBit, gid, sizeBytes: bounds.length === 0 ? 0 : Math.min(...bounds) };
}
