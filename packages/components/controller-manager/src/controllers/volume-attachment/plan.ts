// Which volumes of CSI drivers a node has to have, as VolumeAttachments: the driver's own attacher acts on these. Pure.
//
// VA1. A volume that one node may have at a time is attached to the next only when its attachment to the other is gone.
// VA2. A volume is detached when no pod of the node uses it and the node has let it go, or can use nothing any more.
// VA3. Attachments that somebody else made are theirs to delete.
// Source: pkg/controller/volume/attachdetach reconciler, pkg/volume/csi/csi_attacher.go.
import { attachedVolumeName, attachmentName as nameOfAttachment } from "@lenj/api/volume-attachment";
import { resources } from "@lenj/client";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";

const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";
/** How long a node that is not ready may keep what nobody uses. */
export const DETACH_AFTER_MS = 360_000;
/** Between two looks at a volume that another node still has. */
const BUSY_RETRY_MS = 2_000;

export interface WantedVolume {
  readonly volume: corev1.PersistentVolume;
  /** Of this node. */
  readonly pods: readonly corev1.Pod[];
  /** Its attachments to other nodes. */
  readonly elsewhere: readonly storagev1.VolumeAttachment[];
}

export interface ObservedNodeVolumes {
  /** A node that is gone has only its name. */
  readonly object: corev1.Node;
  readonly isGone: boolean;
  readonly wanted: readonly WantedVolume[];
  readonly attachments: readonly storagev1.VolumeAttachment[];
  /** Undefined: it is gone. */
  readonly volumeOf: (attachment: storagev1.VolumeAttachment) => corev1.PersistentVolume | undefined;
  /** Since when the node is not ready; undefined: it is. */
  readonly notReadyMs: number | undefined;
}

export function planAttachments({ object: node, isGone, wanted, attachments, volumeOf, notReadyMs }: ObservedNodeVolumes): Plan {
  const nodeName = node.metadata?.name ?? "";
  const known = new Map(attachments.map((one) => [one.metadata?.name, one]));
  const names = new Map(wanted.map((one) => [attachmentName(one.volume, nodeName), one]));
  const missing = [...names].filter(([name]) => !known.has(name));
  const blocked = missing.filter(([, one]) => isExclusive(one.volume) && one.elsewhere.length > 0);
  const inUse = new Set(node.status?.volumesInUse ?? []);
  const isOff = isGone || node.spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true || (notReadyMs ?? 0) >= DETACH_AFTER_MS;
  const unwanted = attachments.filter(
    ({ metadata: { name = "", deletionTimestamp } = {} }) => deletionTimestamp === undefined && ownName.test(name) && !names.has(name),
  );
  const idle = unwanted.filter((one) => {
    const volume = volumeOf(one);
    return isOff || volume === undefined || !inUse.has(uniqueName(volume));
  });
  const attached = [...names].filter(([name]) => isAttached(known.get(name)));
  const reported = new Set(node.status?.volumesAttached?.map(({ name }) => name));
  const fresh = attached.filter(([, { volume }]) => !reported.has(uniqueName(volume)));
  const isReported = fresh.length === 0 && reported.size === attached.length;
  return {
    actions: [
      ...idle.map(
        (one): Action => ({ verb: "delete", resource: resources.volumeAttachments, object: one, because: "no pod of the node uses it" }),
      ),
      ...missing
        .filter((entry) => !blocked.includes(entry))
        .map(
          ([name, one]): Action => ({
            verb: "create",
            resource: resources.volumeAttachments,
            object: attachmentOf(name, one.volume, nodeName),
            because: `pods of ${nodeName} use it`,
          }),
        ),
      ...(isGone || isReported
        ? []
        : [
            report(
              node,
              attached.map(([, { volume }]) => volume),
            ),
          ]),
    ],
    events: blocked.flatMap(([, { volume, pods }]) =>
      pods.map((pod) =>
        about(
          pod,
          "Warning",
          "FailedAttachVolume",
          `Multi-Attach error for volume ${JSON.stringify(volume.metadata?.name)} Volume is already exclusively attached to one node and can't be attached to another`,
        ),
      ),
    ),
    outcomeEvents: fresh.flatMap(([, { volume, pods }]) =>
      pods.map((pod) =>
        about(
          pod,
          "Normal",
          "SuccessfulAttachVolume",
          `AttachVolume.Attach succeeded for volume ${JSON.stringify(volume.metadata?.name)} `,
        ),
      ),
    ),
    requeueAfterMs:
      blocked.length > 0
        ? BUSY_RETRY_MS
        : idle.length < unwanted.length && notReadyMs !== undefined
          ? DETACH_AFTER_MS - notReadyMs
          : undefined,
  };
}

const attachmentName = ({ spec }: corev1.PersistentVolume, nodeName: string): string =>
  nameOfAttachment(spec?.csi?.volumeHandle ?? "", spec?.csi?.driver ?? "", nodeName);

/** What `attachmentName` makes. */
const ownName = /^csi-[0-9a-f]{64}$/;

/** How nodes call a volume in their status. */
const uniqueName = ({ spec }: corev1.PersistentVolume): string =>
  attachedVolumeName(spec?.csi?.volumeHandle ?? "", spec?.csi?.driver ?? "");

const isAttached = (attachment: storagev1.VolumeAttachment | undefined): boolean => attachment?.status?.attached === true;

/** VA1. */
const isExclusive = ({ spec }: corev1.PersistentVolume): boolean =>
  (spec?.accessModes ?? []).every((mode) => mode === "ReadWriteOnce" || mode === "ReadWriteOncePod");

function attachmentOf(name: string, volume: corev1.PersistentVolume, nodeName: string): storagev1.VolumeAttachment {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "VolumeAttachment",
    metadata: { name },
    spec: { attacher: volume.spec?.csi?.driver ?? "", nodeName, source: { persistentVolumeName: volume.metadata?.name } },
  };
}

/** The kubelet mounts only what its node's status has. */
function report(node: corev1.Node, volumes: readonly corev1.PersistentVolume[]): Action {
  const body = { status: { volumesAttached: volumes.map((volume) => ({ name: uniqueName(volume), devicePath: "" })) } };
  const because = "its attached volumes changed";
  return { verb: "patch", type: "merge", subresource: "status", resource: resources.nodes, object: node, body, because };
}

const about = (object: corev1.Pod, type: PlannedEvent["type"], reason: string, message: string): PlannedEvent => ({
  about: { object, apiVersion: "v1", kind: "Pod" },
  type,
  reason,
  message,
});
