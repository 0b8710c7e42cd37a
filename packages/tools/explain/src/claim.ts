// Why a claim has no volume. Pure.
import { claimNamesOf, selectedNode } from "@lenj/api/volume-matching";
import { resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { byController, type Cause, conditionCause, sinceCreation, warningCauses } from "./cause.js";
import type { ClusterView } from "./view.js";

/** `whyPod` goes on from a claim that waits for its first pod to what that pod waits for. */
export function whyClaim(claim: corev1.PersistentVolumeClaim, view: ClusterView, whyPod?: (pod: corev1.Pod) => Cause): Cause {
  const { metadata, spec, status } = claim;
  const about = `claim ${metadata?.name ?? ""}`;
  if (status?.phase === "Bound") {
    const isMissing = view.get(resources.persistentVolumes, undefined, spec?.volumeName ?? "") === undefined;
    const causes: Cause[] = [
      ...(isMissing ? [{ code: "missing" as const, text: "that PersistentVolume does not exist" }] : []),
      ...(metadata?.deletionTimestamp === undefined
        ? []
        : [{ code: "blocked" as const, text: `it is being deleted, and waits for ${metadata.finalizers?.join(", ")}` }]),
      ...(status.conditions ?? []).map(conditionCause),
    ];
    return {
      code: "state",
      text: `${about} is bound to ${spec?.volumeName ?? ""}`,
      causes,
      notChecked: "whether the volume can be mounted",
    };
  }
  const className = spec?.storageClassName ?? "";
  const storageClass = view.get<storagev1.StorageClass>(resources.storageClasses, undefined, className);
  const node = metadata?.annotations?.[selectedNode];
  const text = `${about} is ${status?.phase ?? "Pending"}`;
  const link: Cause = {
    code: "state",
    text,
    ...sinceCreation(claim),
    decidedBy: byController("PersistentVolumeClaim", claim, ["claims", "volume_folder_claims"]),
  };
  const because = (cause: string, causes: readonly Cause[] = []): Cause => ({
    ...link,
    causes: [{ code: "blocked", text: cause, causes }, ...warningCauses(claim, view)],
  });
  if (spec?.volumeName) {
    const isThere = view.get(resources.persistentVolumes, undefined, spec.volumeName) !== undefined;
    return because(`it requests the volume ${spec.volumeName}${isThere ? "" : ", which does not exist"}`);
  }
  if (className === "") return because("it names no StorageClass and there is no default one: it waits for a matching volume");
  if (storageClass === undefined) return because(`there is no StorageClass ${className}`);
  if (storageClass.volumeBindingMode !== "WaitForFirstConsumer" || node !== undefined)
    return because(
      `it waits for the provisioner ${storageClass.provisioner ?? ""}${node === undefined ? "" : ` to create its volume on ${node}`}`,
    );
  const users = view
    .list<corev1.Pod>(resources.pods, metadata?.namespace)
    .filter((pod) => claimNamesOf(pod).some(({ claim: name }) => name === metadata?.name));
  if (users.length === 0) return because("no pod uses it yet: its volume is created on the node of the first pod that does");
  return because("it waits for its first pod to be scheduled: its volume is created on that node", whyPod && users.slice(0, 1).map(whyPod));
}
