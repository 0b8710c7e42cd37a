// Attach and detach controller: a node gets the volumes of CSI drivers that its pods use, and loses those that none uses any more.
import { claimNamesOf } from "@lenj/api/volume-matching";
import { objectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isPodFinished } from "../../core/pod-state.js";
import { parseTime } from "../../core/time.js";
import { addNodeIndex } from "../../observe/index-names.js";
import { planAttachments, type WantedVolume } from "./plan.js";

const BY_NODE = "attachedTo";
const BY_VOLUME = "persistentVolume";

export function createVolumeAttachmentController(context: ControllerContext): Controller {
  const { informers, clock } = context;
  const nodes = informers.informer<corev1.Node>(resources.nodes);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const drivers = informers.informer<storagev1.CSIDriver>(resources.csiDrivers);
  const attachments = informers.informer<storagev1.VolumeAttachment>(resources.volumeAttachments);
  const podsOf = addNodeIndex(pods);
  attachments.addIndex(BY_NODE, ({ spec }) => [spec.nodeName]);
  attachments.addIndex(BY_VOLUME, ({ spec }) => [spec.source.persistentVolumeName ?? ""]);

  /** Drivers that say nothing of themselves want their volumes attached. */
  const isAttachable = ({ spec }: corev1.PersistentVolume): boolean =>
    spec?.csi !== undefined && drivers.lister.get(undefined, spec.csi.driver)?.spec?.attachRequired !== false;

  function wantedBy(nodeName: string): WantedVolume[] {
    const users = new Map<corev1.PersistentVolume, corev1.Pod[]>();
    for (const pod of podsOf(nodeName)) {
      if (isPodFinished(pod)) continue;
      for (const { claim } of claimNamesOf(pod)) {
        const name = claims.lister.get(pod.metadata?.namespace, claim)?.spec?.volumeName;
        const volume = name ? volumes.lister.get(undefined, name) : undefined;
        if (volume !== undefined && isAttachable(volume)) users.set(volume, [...(users.get(volume) ?? []), pod]);
      }
    }
    return [...users].map(([volume, its]) => ({
      volume,
      pods: its,
      elsewhere: attachments.lister.byIndex(BY_VOLUME, volume.metadata?.name ?? "").filter(({ spec }) => spec.nodeName !== nodeName),
    }));
  }

  return defineController(context, {
    apiVersion: "v1",
    kind: "Node",
    name: "attachdetach",
    component: "attachdetach-controller",
    resource: resources.nodes,
    watches: [
      watch(nodes, itself, { predicate: (before, after) => stateOf(before) !== stateOf(after) }),
      watch(pods, (pod) => (pod.spec?.nodeName && claimNamesOf(pod).length > 0 ? [pod.spec.nodeName] : [])),
      watch(attachments, ({ spec }) => [spec.nodeName]),
      ...[watch(claims), watch(volumes), watch(drivers)],
    ],
    observe: (name) => {
      const node = nodes.lister.getByKey(name);
      const own = attachments.lister.byIndex(BY_NODE, name);
      const wanted = node === undefined ? [] : wantedBy(name);
      if (own.length + wanted.length + (node?.status?.volumesAttached ?? []).length === 0) return undefined;
      const ready = node?.status?.conditions?.find(({ type }) => type === "Ready");
      const notReadyMs = ready?.status === "True" ? undefined : clock.wallMs() - (parseTime(ready?.lastTransitionTime) ?? clock.wallMs());
      return {
        object: node ?? { metadata: { name } },
        isGone: node === undefined,
        wanted,
        attachments: own,
        notReadyMs,
        volumeOf: ({ spec }: storagev1.VolumeAttachment) => volumes.lister.get(undefined, spec.source.persistentVolumeName ?? ""),
      };
    },
    plan: planAttachments,
  });
}

/** What of a node decides on its volumes; its heartbeats do not. */
function stateOf(node: corev1.Node | undefined): string {
  const { volumesInUse, volumesAttached, conditions } = node?.status ?? {};
  const ready = conditions?.find(({ type }) => type === "Ready")?.status;
  return node === undefined ? "" : JSON.stringify([objectName(node), node.spec?.taints, ready, volumesInUse, volumesAttached]);
}
