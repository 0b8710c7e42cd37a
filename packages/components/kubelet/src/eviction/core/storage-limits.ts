// Limits on what a pod writes to the node's disk: sizeLimit of emptyDir volumes, and ephemeral-storage of containers. Nothing keeps a program
// from writing more, so a pod beyond a limit is evicted. Upstream: localStorageEviction in pkg/kubelet/eviction.
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../../cgroups/core/amount.js";
import { podTotal } from "../../pods/core/pod-totals.js";
import type { PodUse } from "./eviction.js";

const resource = "ephemeral-storage";

const limitedVolumes = (pod: corev1.Pod): corev1.Volume[] =>
  (pod.spec?.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined && wholeUnits(emptyDir.sizeLimit) > 0);

const limitOf = (container: corev1.Container): number => wholeUnits(container.resources?.limits?.[resource]);

export function hasStorageLimit(pod: corev1.Pod): boolean {
  return limitedVolumes(pod).length > 0 || podTotal(pod, "limits")[resource] !== undefined;
}

/** What the pod uses too much of, as upstream's eviction signal and in the words of its eviction; undefined: nothing. */
export function brokenStorageLimit(pod: corev1.Pod, used: PodUse): [signal: string, message: string] | undefined {
  for (const { name, emptyDir } of limitedVolumes(pod))
    if ((used.volumes.get(name) ?? 0) > wholeUnits(emptyDir?.sizeLimit))
      return [
        "emptydirfs.limit",
        `Usage of EmptyDir volume ${JSON.stringify(name)} exceeds the limit ${JSON.stringify(emptyDir?.sizeLimit)}. `,
      ];
  const total = podTotal(pod, "limits")[resource];
  if (total !== undefined && used.storageBytes > wholeUnits(total))
    return ["ephemeralpodfs.limit", `Pod ephemeral local storage usage exceeds the total limit of containers ${total}. `];
  // The limit of an init container or sidecar counts only towards the total.
  const greedy = (pod.spec?.containers ?? []).find(
    (container) => limitOf(container) > 0 && (used.containers.get(container.name)?.storageBytes ?? 0) > limitOf(container),
  );
  if (greedy === undefined) return undefined;
  const limit = JSON.stringify(greedy.resources?.limits?.[resource]);
  return ["ephemeralcontainerfs.limit", `Container ${greedy.name} exceeded its local ephemeral storage limit ${limit}. `];
}
