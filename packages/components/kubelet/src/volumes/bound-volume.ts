// Finds the PersistentVolume behind a pod's volume. Upstream: pkg/kubelet/volumemanager/populator.
import { ownerProblem } from "@lenj/api/volume-matching";
import { type GroupVersionResource, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { podContainers } from "../pods/core/containers.js";
import { podName, podNamespace } from "../pods/core/identity.js";
import type { APIObjects } from "../pods/pod-ports.js";
import { noPluginFor, StepError } from "./core/volume-error.js";
import type { VolumeRequest } from "./plugin.js";

export interface BoundVolume {
  readonly claim: corev1.PersistentVolumeClaim;
  readonly volume: corev1.PersistentVolume;
}

/** Rejects with a StepError if the pod cannot use it. */
export async function readBound(objects: APIObjects, { volume, facts: { pod }, signal }: VolumeRequest): Promise<BoundVolume> {
  const namespace = podNamespace(pod);
  const name = volume.persistentVolumeClaim?.claimName ?? `${podName(pod)}-${volume.name}`;
  const refuse = (why: string): never => {
    throw new StepError("resolve", `error processing PVC ${namespace}/${name}: ${why}`);
  };
  const fetch = async <T extends object>(what: string, type: GroupVersionResource, key: string, within?: string): Promise<T> => {
    const fail = (why: string): never => refuse(`failed to fetch ${what} from API server: ${why}`);
    const found = await objects.get<T>(type, within, key, signal).catch((error: Error) => fail(error.message));
    return found ?? fail(`${type.resource} ${JSON.stringify(key)} not found`);
  };
  const claim = await fetch<corev1.PersistentVolumeClaim>("PVC", resources.persistentVolumeClaims, name, namespace);
  const { uid, deletionTimestamp, finalizers = [] } = claim.metadata ?? {};
  if (deletionTimestamp !== undefined && !finalizers.includes("kubernetes.io/pvc-protection")) refuse("PVC is being deleted");
  if (claim.status?.phase !== "Bound") refuse("PVC is not bound");
  const volumeName = claim.spec?.volumeName || refuse("PVC has empty pvc.Spec.VolumeName");
  const problem = volume.ephemeral === undefined ? undefined : ownerProblem(claim, pod);
  if (problem !== undefined) throw new StepError("resolve", problem);
  const bound = await fetch<corev1.PersistentVolume>(`PV ${volumeName}`, resources.persistentVolumes, volumeName);
  const { claimRef, volumeMode = "Filesystem", csi, local, hostPath } = bound.spec ?? {};
  if (claimRef?.uid !== uid) {
    const why =
      claimRef === undefined
        ? "it has a nil pv.Spec.ClaimRef indicating it is not yet bound to the claim"
        : `its pv.Spec.ClaimRef.UID ${claimRef.uid ?? ""} does not point to claim.UID ${uid}`;
    refuse(`found PV object ${volumeName} but ${why}`);
  }
  const wrong = volumeMode === "Block" ? "volumeMounts" : "volumeDevices";
  if (podContainers(pod).some(({ container }) => container[wrong]?.some((use) => use.name === volume.name)))
    throw new StepError("resolve", `volume ${volume.name} has volumeMode ${volumeMode}, but is specified in ${wrong}`);
  // A hostPath cannot be a raw block volume.
  if ((csi ?? local ?? (volumeMode === "Block" ? undefined : hostPath)) === undefined) throw noPluginFor(volumeName);
  return { claim, volume: bound };
}
