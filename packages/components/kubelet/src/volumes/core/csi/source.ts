// What a storage driver is asked for, from a persistent volume or from a pod's own one. Pure.
// Source: pkg/volume/csi, and the Container Storage Interface.
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { podName, podNamespace, podUID } from "../../../pods/core/identity.js";

export interface CSISource {
  readonly driver: string;
  readonly volumeHandle: string;
  /** Names its directories: the persistent volume's name, or the pod's for a volume of its own. */
  readonly specName: string;
  readonly fsType: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly mountOptions: readonly string[];
  readonly accessModes: readonly string[];
  readonly isReadOnly: boolean;
  readonly isBlock: boolean;
  /** Lives and ends with its pod, and is neither attached nor staged. */
  readonly isInline: boolean;
  readonly secrets: {
    readonly stage?: corev1.SecretReference | undefined;
    readonly publish?: corev1.SecretReference | undefined;
    readonly expand?: corev1.SecretReference | undefined;
  };
  /** The volume's capacity in bytes, as a string; undefined if unknown. */
  readonly capacity: string | undefined;
}

/** Undefined: no storage driver's. */
export function persistentSource({ metadata, spec }: corev1.PersistentVolume, isReadOnly: boolean): CSISource | undefined {
  const { csi } = spec ?? {};
  if (csi === undefined) return undefined;
  return {
    driver: csi.driver,
    volumeHandle: csi.volumeHandle,
    specName: metadata?.name ?? "",
    fsType: csi.fsType ?? "",
    attributes: csi.volumeAttributes ?? {},
    mountOptions: spec?.mountOptions ?? [],
    accessModes: spec?.accessModes ?? [],
    isReadOnly,
    isBlock: spec?.volumeMode === "Block",
    isInline: false,
    secrets: { stage: csi.nodeStageSecretRef, publish: csi.nodePublishSecretRef, expand: csi.nodeExpandSecretRef },
    capacity: spec?.capacity?.["storage"],
  };
}

/** `volumeHandle`: made for the pod's volume. */
export function inlineSource(volume: corev1.Volume, pod: corev1.Pod, volumeHandle: string): CSISource {
  const { driver = "", fsType = "", volumeAttributes = {}, readOnly = false, nodePublishSecretRef } = volume.csi ?? {};
  const publish = nodePublishSecretRef && { name: nodePublishSecretRef.name, namespace: podNamespace(pod) };
  return {
    driver,
    fsType,
    volumeHandle,
    specName: volume.name,
    attributes: volumeAttributes,
    isReadOnly: readOnly,
    isInline: true,
    mountOptions: [],
    accessModes: ["ReadWriteOnce"],
    isBlock: false,
    secrets: { publish },
    capacity: undefined,
  };
}

/** Why the driver takes no such volume; undefined: it does. A driver that says nothing of itself takes persistent ones. */
export function lifecycleProblem(source: CSISource, driver: storagev1.CSIDriver | undefined): string | undefined {
  const mode = source.isInline ? "Ephemeral" : "Persistent";
  const refused = `volume mode ${JSON.stringify(mode)} not supported by driver ${source.driver}`;
  if (driver === undefined) return source.isInline ? `${refused} (no CSIDriver object)` : undefined;
  const modes: readonly string[] = driver.spec?.volumeLifecycleModes ?? ["Persistent"];
  return modes.includes(mode) ? undefined : `${refused} (only supports ${JSON.stringify(modes)})`;
}

/** The volume context for the driver. It includes pod information only if the driver asks for that. */
export function volumeContext(source: CSISource, driver: storagev1.CSIDriver | undefined, pod: corev1.Pod): Record<string, string> {
  if (driver?.spec?.podInfoOnMount !== true) return { ...source.attributes };
  return {
    ...source.attributes,
    "csi.storage.k8s.io/pod.name": podName(pod),
    "csi.storage.k8s.io/pod.namespace": podNamespace(pod),
    "csi.storage.k8s.io/pod.uid": podUID(pod),
    "csi.storage.k8s.io/serviceAccount.name": pod.spec?.serviceAccountName ?? "",
    "csi.storage.k8s.io/ephemeral": String(source.isInline),
  };
}

// Numbers of the protocol's VolumeCapability.AccessMode.
const accessModes: Readonly<Record<string, number>> = { ReadWriteOnce: 1, ReadOnlyMany: 3, ReadWriteMany: 5, ReadWriteOncePod: 1 };
const finerAccessModes: Readonly<Record<string, number>> = { ...accessModes, ReadWriteOnce: 7, ReadWriteOncePod: 6 };

/** `isFine`: the driver distinguishes single-writer from multi-writer access on one node. */
export function accessModeNumber({ accessModes: modes }: CSISource, isFine: boolean): number {
  return (isFine ? finerAccessModes : accessModes)[modes[0] ?? "ReadWriteOnce"] ?? 0;
}

/** Files are to be given to the pod's group by the kubelet. Drivers that do it themselves are not asked about here. */
export function isToOwn(source: CSISource, driver: storagev1.CSIDriver | undefined, group: number | undefined): boolean {
  const policy = driver?.spec?.fsGroupPolicy ?? "ReadWriteOnceWithFSType";
  if (group === undefined || source.isReadOnly || source.isBlock || policy === "None") return false;
  return (
    policy === "File" ||
    (source.fsType !== "" && source.accessModes.some((mode) => mode === "ReadWriteOnce" || mode === "ReadWriteOncePod"))
  );
}
