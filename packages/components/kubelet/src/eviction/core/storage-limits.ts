// Limits on what a pod writes to the node's disk: sizeLimit of emptyDir volumes, and ephemeral-storage of containers. Nothing keeps a program
// from writing more, so a pod beyond a limit is evicted. Upstream: localStorageEviction in pkg/kubelet/eviction.
import type { corev1 } from "@lenj/proto/k8s";
import { formatBinary, wholeUnits } from "../../cgroups/core/amount.js";
import type { PodUse } from "./eviction.js";

const resource = "ephemeral-storage";

const limitedVolumes = (pod: corev1.Pod): corev1.Volume[] =>
  (pod.spec?.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined && wholeUnits(emptyDir.sizeLimit) > 0);

const limitOf = (container: corev1.Container): number => wholeUnits(container.resources?.limits?.[resource]);

export function hasStorageLimit(pod: corev1.Pod): boolean {
  return limitedVolumes(pod).length > 0 || (pod.spec?.containers ?? []).some((container) => limitOf(container) > 0);
}

/** What the pod uses too much of, as upstream's eviction signal and in the words of its eviction; undefined: nothing. */
export function brokenStorageLimit(pod: corev1.Pod, used: PodUse): [signal: string, message: string] | undefined {
  for (const { name, emptyDir } of limitedVolumes(pod))
    if ((used.volumes.get(name) ?? 0) > wholeUnits(emptyDir?.sizeLimit))
      return [
        "emptydirfs.limit",
        `Usage of EmptyDir volume ${JSON.stringify(name)} exceeds the limit ${JSON.stringify(emptyDir?.sizeLimit)}. `,
      ];
  const containers = pod.spec?.containers ?? [];
  const total = containers.reduce((sum, container) => sum + limitOf(container), 0);
  if (total > 0 && used.storageBytes > total)
    return ["ephemeralpodfs.limit", `Pod ephemeral local storage usage exceeds the total limit of containers ${formatBinary(total)}. `];
  const greedy = containers.find(
    (container) => limitOf(container) > 0 && (used.containers.get(container.name)?.storageBytes ?? 0) > limitOf(container),
  );
  if (greedy === undefined) return undefined;
  const limit = JSON.stringify(greedy.resources?.limits?.[resource]);
  return ["ephemeralcontainerfs.limit", `Container ${greedy.name} exceeded its local ephemeral storage limit ${limit}. `];
}
