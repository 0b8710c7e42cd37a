// Which volumes a node has to have. Pure. A volume of a CSI driver gets a VolumeAttachment, on which the driver's attacher acts.
// A volume of Lenj's provisioner is attached by listing it in the node's volumesAttached, for which the kubelet waits.
//
// VA1. A volume that one node may have at a time is attached to the next only when it is detached from the other.
// VA2. A volume is detached when no pod of the node uses it and the node has released it. A node that is not ready or is deleted has six
//      minutes for that, and one that is out of service has none.
// VA3. Attachments that somebody else made are theirs to delete.
// Source: pkg/controller/volume/attachdetach reconciler, pkg/volume/csi/csi_attacher.go.

import { attachedFolderName, attachedVolumeName, attachmentName, isFolderName } from "@lenj/api/volume-attachment";
import { resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { NodeHistory } from "./ledger.js";

const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";
/** How long a node that is not ready may keep what no pod uses. */
export const DETACH_AFTER_MS = 360_000;
/** Between two reconciles of a node that waits for another's volume, if no event comes first. */
const BUSY_RETRY_MS = 10_000;
/** How long an attacher may stay silent before the pods are told. */
export const ATTACH_TIMEOUT_MS = 120_000;

export interface WantedVolume {
  readonly volume: corev1.PersistentVolume;
  /** Of this node. */
  readonly pods: readonly corev1.Pod[];
  /** VA1. Defined if another node has the volume: the names of the pods that use it there. */
  readonly blockedBy: readonly string[] | undefined;
  /** Its attacher is attaching or detaching it. Pods that are blocked are told only afterwards. */
  readonly isBusy: boolean;
}

export interface NodeVolumes {
  /** A node that is gone has its last known volumes, or only its name. */
  readonly object: corev1.Node;
  readonly wanted: readonly WantedVolume[];
  readonly attachments: readonly storagev1.VolumeAttachment[];
}

export interface ObservedNodeVolumes extends NodeVolumes, NodeHistory {
  readonly isGone: boolean;
  readonly nowMs: number;
  readonly emulation: Emulation;
  /** Undefined: it is gone. */
  readonly volumeOf: (attachment: storagev1.VolumeAttachment) => corev1.PersistentVolume | undefined;
}

/** How nodes call a volume in their status. */
export const uniqueName = (volume: corev1.PersistentVolume): string =>
  attachedFolderName(volume) ?? attachedVolumeName(volume.spec?.csi?.volumeHandle ?? "", volume.spec?.csi?.driver ?? "");

export const reportedBy = (node: corev1.Node): string[] => node.status?.volumesAttached?.map(({ name }) => name) ?? [];

export const isOutOfService = ({ spec }: corev1.Node): boolean => spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true;

export const waitKey = (pod: corev1.Pod, volume: corev1.PersistentVolume): string => `${pod.metadata?.uid} ${volume.metadata?.name}`;

/** What the node has and no pod needs: VolumeAttachments by their names, and volumes of Lenj's provisioner by their unique names. */
export function findUnwanted({ object: node, wanted, attachments }: NodeVolumes): string[] {
  const needed = new Set(wanted.map(({ volume }) => attachedFolderName(volume) ?? attachmentNameOf(volume, node)));
  const own = attachments.flatMap(({ metadata: { name = "", deletionTimestamp } = {} }) =>
    deletionTimestamp === undefined && ownName.test(name) ? [name] : [],
  );
  return [...own, ...reportedBy(node).filter(isFolderName)].filter((name) => !needed.has(name));
}

export function planAttachments(observed: ObservedNodeVolumes): Plan {
  const { object: node, isGone, wanted, attachments, unwantedMs, known } = observed;
  const byName = new Map(attachments.map((one) => [one.metadata?.name ?? "", one]));
  const kept = [...unwantedMs].filter(([name, forMs]) => !mayDetach(observed, byName.get(name) ?? name, forMs));
  const keptNames = kept.map(([name]) => name);
  const idle = [...unwantedMs.keys()].flatMap((name) => (keptNames.includes(name) ? [] : (byName.get(name) ?? [])));
  const granted = wanted.filter(({ blockedBy }) => blockedBy === undefined);
  const isFolder = ({ volume }: WantedVolume): boolean => attachedFolderName(volume) !== undefined;
  const missing = granted.filter((one) => !isFolder(one) && !byName.has(attachmentNameOf(one.volume, node)));
  const attached = granted.filter((one) => isFolder(one) || byName.get(attachmentNameOf(one.volume, node))?.status?.attached === true);
  const fresh = attached.filter(({ volume }) => !isGone && !reportedBy(node).includes(uniqueName(volume)));
  const waitedMs = ({ volume }: WantedVolume): number => {
    const created = byName.get(attachmentNameOf(volume, node))?.metadata?.creationTimestamp;
    return created === undefined ? 0 : observed.nowMs - Date.parse(created);
  };
  // A volume stays in the node's status until it is detached.
  const lingering = keptNames.flatMap((name) => {
    const attachment = byName.get(name);
    const volume = attachment?.status?.attached === true ? observed.volumeOf(attachment) : undefined;
    return isFolderName(name) ? name : volume === undefined ? [] : uniqueName(volume);
  });
  const waitsMs = [
    ...granted.filter((one) => !attached.includes(one)).map((one) => ATTACH_TIMEOUT_MS - (Math.max(waitedMs(one), 0) % ATTACH_TIMEOUT_MS)),
    ...(granted.length < wanted.length ? [BUSY_RETRY_MS] : []),
    ...(isReady(node) ? [] : kept.map(([, forMs]) => DETACH_AFTER_MS - forMs)),
  ];
  return {
    actions: [
      ...(isGone ? [] : report(node, [...attached.map(({ volume }) => uniqueName(volume)), ...lingering])),
      ...idle.map(
        (object): Action => ({ verb: "delete", resource: resources.volumeAttachments, object, because: "no pod of the node uses it" }),
      ),
      ...missing.map(({ volume }) => attach(volume, node)),
    ],
    events: wanted.flatMap((one) => {
      const { volume, pods, blockedBy } = one;
      return blockedBy === undefined
        ? attachFailures(pods, volume, byName.get(attachmentNameOf(volume, node)), waitedMs(one) >= ATTACH_TIMEOUT_MS)
        : pods
            .filter((pod) => !one.isBusy && !known.has(waitKey(pod, volume)))
            .map((pod) => multiAttach(pod, volume, blockedBy, observed.emulation));
    }),
    outcomeEvents: fresh.flatMap(({ volume, pods }) =>
      pods.map((pod) =>
        about(
          pod,
          "Normal",
          "SuccessfulAttachVolume",
          `AttachVolume.Attach succeeded for volume ${JSON.stringify(volume.metadata?.name)} `,
        ),
      ),
    ),
    requeueAfterMs: waitsMs.length > 0 ? Math.min(...waitsMs) : undefined,
  };
}

/** VA2 */
function mayDetach(
  { object: node, volumeOf }: ObservedNodeVolumes,
  attachment: storagev1.VolumeAttachment | string,
  unwantedMs: number,
): boolean {
  if (isOutOfService(node)) return true;
  if (!isReady(node) && unwantedMs >= DETACH_AFTER_MS) return true;
  const inUse = node.status?.volumesInUse ?? [];
  if (typeof attachment === "string") return !inUse.includes(attachment);
  const volume = volumeOf(attachment);
  return volume === undefined || !inUse.includes(uniqueName(volume));
}

const attachmentNameOf = ({ spec }: corev1.PersistentVolume, node: corev1.Node): string =>
  attachmentName(spec?.csi?.volumeHandle ?? "", spec?.csi?.driver ?? "", node.metadata?.name ?? "");

/** What `attachmentName` makes. */
const ownName = /^csi-[0-9a-f]{64}$/;

function attach(volume: corev1.PersistentVolume, node: corev1.Node): Action {
  const nodeName = node.metadata?.name ?? "";
  const object: storagev1.VolumeAttachment = {
    apiVersion: "storage.k8s.io/v1",
    kind: "VolumeAttachment",
    metadata: { name: attachmentNameOf(volume, node) },
    spec: { attacher: volume.spec?.csi?.driver ?? "", nodeName, source: { persistentVolumeName: volume.metadata?.name } },
  };
  return { verb: "create", resource: resources.volumeAttachments, object, because: `pods of ${nodeName} use it` };
}

/** The kubelet mounts only what its node's status has. */
function report(node: corev1.Node, names: readonly string[]): Action[] {
  const lost = reportedBy(node).filter((name) => !names.includes(name));
  if (lost.length === 0 && names.length === reportedBy(node).length) return [];
  const body = {
    // The kubelet may have taken the volume into use again since.
    ...(lost.some(isFolderName) && { metadata: { resourceVersion: node.metadata?.resourceVersion } }),
    status: { volumesAttached: names.map((name) => ({ name, devicePath: "" })) },
  };
  const because = "its attached volumes changed";
  return [{ verb: "patch", type: "merge", subresource: "status", resource: resources.nodes, object: node, body, because }];
}

/** What the driver's attacher has reported, or that it has not. */
function attachFailures(
  pods: readonly corev1.Pod[],
  volume: corev1.PersistentVolume,
  attachment: storagev1.VolumeAttachment | undefined,
  isOverdue: boolean,
): PlannedEvent[] {
  const { attached, attachError } = attachment?.status ?? {};
  if (attached === true || (attachError === undefined && !isOverdue)) return [];
  const { driver, volumeHandle } = volume.spec?.csi ?? {};
  const cause = attachError ?? {
    message: `timed out waiting for external-attacher of ${driver} CSI driver to attach volume ${volumeHandle}`,
  };
  const message = `AttachVolume.Attach failed for volume ${JSON.stringify(volume.metadata?.name)} : ${cause.message ?? ""}`;
  return pods.map((pod) => about(pod, "Warning", "FailedAttachVolume", message));
}

function multiAttach(pod: corev1.Pod, volume: corev1.PersistentVolume, users: readonly string[], emulation: Emulation): PlannedEvent {
  const [title, consequence] = hasChange("attachEventsWaitForDetach", emulation)
    ? ["Waiting for detach", ", waiting on detach before it can be attached to another node"]
    : ["Multi-Attach error", " and can't be attached to another"];
  const reason =
    users.length > 0
      ? `Volume is already used by pod(s) ${users.join(", ")}`
      : `Volume is already exclusively attached to one node${consequence}`;
  return about(pod, "Warning", "FailedAttachVolume", `${title} for volume ${JSON.stringify(volume.metadata?.name)} ${reason}`);
}

const about = (object: corev1.Pod, type: PlannedEvent["type"], reason: string, message: string): PlannedEvent => ({
  about: { object, apiVersion: "v1", kind: "Pod" },
  type,
  reason,
  message,
});
