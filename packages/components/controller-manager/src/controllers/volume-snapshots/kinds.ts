// Snapshots of volumes as the definitions of external-snapshotter have them: a snapshot in a namespace, and what is behind it.
// Source: kubernetes-csi/external-snapshotter client/apis/volumesnapshot/v1.
import type { KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";

const group = { group: "snapshot.storage.k8s.io", version: "v1" } as const;
export const snapshotResources = {
  classes: { ...group, resource: "volumesnapshotclasses" },
  snapshots: { ...group, resource: "volumesnapshots" },
  contents: { ...group, resource: "volumesnapshotcontents" },
} as const;
export const snapshotVersion = "snapshot.storage.k8s.io/v1";

export const defaultClass = "snapshot.storage.kubernetes.io/is-default-class";
export const boundProtection = "snapshot.storage.kubernetes.io/volumesnapshot-bound-protection";
export const contentProtection = "snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection";

/** Other kinds are not watched: while something is under way there, they are asked as often as this. */
export const lookAgainMs = 1_000;

export interface SnapshotError {
  readonly message: string;
  readonly time: string;
}

export interface VolumeSnapshotClass extends KubeObject {
  readonly driver: string;
  readonly deletionPolicy: "Delete" | "Retain";
}

export interface VolumeSnapshot extends KubeObject {
  readonly spec: {
    readonly volumeSnapshotClassName?: string;
    readonly source: { readonly persistentVolumeClaimName?: string; readonly volumeSnapshotContentName?: string };
  };
  readonly status?: {
    readonly boundVolumeSnapshotContentName?: string;
    readonly creationTime?: string;
    readonly readyToUse?: boolean;
    readonly restoreSize?: string;
    readonly error?: SnapshotError;
  };
}

export interface VolumeSnapshotContent extends KubeObject {
  readonly spec: {
    readonly deletionPolicy: "Delete" | "Retain";
    readonly driver: string;
    readonly volumeSnapshotClassName?: string;
    readonly sourceVolumeMode?: string;
    readonly source: { readonly volumeHandle?: string; readonly snapshotHandle?: string };
    readonly volumeSnapshotRef: corev1.ObjectReference;
  };
  readonly status?: {
    readonly snapshotHandle?: string;
    /** Nanoseconds since 1970. */
    readonly creationTime?: number;
    readonly readyToUse?: boolean;
    /** Bytes. */
    readonly restoreSize?: number;
    readonly error?: SnapshotError;
  };
}

/** What stands for a snapshot that is taken of a claim: one name a snapshot, so that none is taken twice. */
export function contentNameOf({ metadata, spec }: VolumeSnapshot): string {
  return spec.source.volumeSnapshotContentName ?? `snapcontent-${metadata?.uid ?? ""}`;
}

export function isAbout({ spec }: VolumeSnapshotContent, { metadata }: VolumeSnapshot): boolean {
  const { namespace, name, uid } = spec.volumeSnapshotRef;
  return namespace === metadata?.namespace && name === metadata?.name && (uid === undefined || uid === metadata?.uid);
}
