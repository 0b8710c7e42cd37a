// Attach and detach controller: a node gets the volumes that its pods use, and loses those that none uses any more.
import { attachedFolderName, isExclusive, isFolderName } from "@lenj/api/volume-attachment";
import { claimNamesOf } from "@lenj/api/volume-matching";
import { objectName, resources } from "@lenj/client";
import { isPodFinished, isReady } from "@lenj/client/object-state";
import { defineController, watch } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { addNodeIndex } from "../../observe/index-names.js";
import { AttachmentLedger } from "./ledger.js";
import {
  ATTACH_TIMEOUT_MS,
  DETACH_AFTER_MS,
  findUnwanted,
  isOutOfService,
  type ObservedNodeVolumes,
  planAttachments,
  reportedBy,
  uniqueName,
  type WantedVolume,
  waitKey,
} from "./plan.js";

/** Without it, a node attaches its volumes by itself. */
const MANAGED = "volumes.kubernetes.io/controller-managed-attach-detach";
const BY_NODE = "attachedTo";
const BY_VOLUME = "persistentVolume";
const BY_CLAIM = "attachedClaim";

export function createVolumeAttachmentController(context: ControllerContext): Controller {
  const { informers, clock } = context;
  const nodes = informers.informer<corev1.Node>(resources.nodes);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const drivers = informers.informer<storagev1.CSIDriver>(resources.csiDrivers);
  const attachments = informers.informer<storagev1.VolumeAttachment>(resources.volumeAttachments);
  const podsOf = addNodeIndex(pods);
  const ledger = new AttachmentLedger(clock);
  /** Deleted nodes as they were last seen, but not ready, until they have lost the volumes that they were using (VA2). */
  const lost = new Map<string, corev1.Node>();
  nodes.addHandler({
    onAdd: (node) => lost.delete(objectName(node)),
    onDelete: (node) => {
      const { volumesInUse = [], volumesAttached = [] } = node.status ?? {};
      const status = { volumesInUse, volumesAttached: volumesAttached.filter(({ name }) => volumesInUse.includes(name)) };
      if (volumesInUse.length > 0 && !isOutOfService(node)) lost.set(objectName(node), { ...node, status });
    },
  });
  attachments.addIndex(BY_NODE, ({ spec }) => [spec.nodeName]);
  attachments.addIndex(BY_VOLUME, ({ spec }) => [spec.source.persistentVolumeName ?? ""]);
  nodes.addIndex(BY_VOLUME, (node) => reportedBy(node).filter(isFolderName));
  pods.addIndex(BY_CLAIM, (pod) => claimNamesOf(pod).map(({ claim }) => `${pod.metadata?.namespace}/${claim}`));

  /** Drivers that say nothing of themselves want their volumes attached. */
  const isAttachable = (volume: corev1.PersistentVolume): boolean =>
    volume.spec?.csi === undefined
      ? attachedFolderName(volume) !== undefined
      : drivers.lister.get(undefined, volume.spec.csi.driver)?.spec?.attachRequired !== false;

  function usersOn(nodeName: string): Map<corev1.PersistentVolume, corev1.Pod[]> {
    const users = new Map<corev1.PersistentVolume, corev1.Pod[]>();
    for (const pod of podsOf(nodeName)) {
      if (isTerminated(pod)) continue;
      for (const claim of new Set(claimNamesOf(pod).map((one) => one.claim))) {
        const { metadata, spec, status } = claims.lister.get(pod.metadata?.namespace, claim) ?? {};
        const volume = status?.phase === "Pending" ? undefined : volumes.lister.get(undefined, spec?.volumeName ?? "");
        // A PVC can name any volume, also that of another PVC.
        if (volume !== undefined && volume.spec?.claimRef?.uid === metadata?.uid && isAttachable(volume))
          users.set(volume, [...(users.get(volume) ?? []), pod]);
      }
    }
    return users;
  }

  function findBlockers(volume: corev1.PersistentVolume, nodeName: string): WantedVolume["blockedBy"] {
    if (!isExclusive(volume)) return undefined;
    const holders = new Set([
      ...attachments.lister.byIndex(BY_VOLUME, volume.metadata?.name ?? "").map(({ spec }) => spec.nodeName),
      ...nodes.lister.byIndex(BY_VOLUME, uniqueName(volume)).map(objectName),
      ...[...lost.values()].filter((node) => reportedBy(node).includes(uniqueName(volume))).map(objectName),
      ...ledger.nodesPromised(uniqueName(volume)),
    ]);
    if (holders.size === 0 || holders.has(nodeName)) return undefined;
    return [...holders]
      .flatMap((holder) => usersOn(holder).get(volume) ?? [])
      .map(({ metadata }) => metadata?.name ?? "")
      .sort();
  }

  function isBusy(volume: corev1.PersistentVolume): boolean {
    const hasSettled = ({ metadata, status }: storagev1.VolumeAttachment): boolean => {
      const since = metadata?.deletionTimestamp ?? metadata?.creationTimestamp ?? "";
      const outcome = metadata?.deletionTimestamp === undefined ? status?.attached || status?.attachError : status?.detachError;
      return Boolean(outcome) || clock.wallMs() - Date.parse(since) >= ATTACH_TIMEOUT_MS;
    };
    return volume.spec?.csi !== undefined && !attachments.lister.byIndex(BY_VOLUME, objectName(volume)).some(hasSettled);
  }

  function observe(name: string): ObservedNodeVolumes | undefined {
    const node = nodes.lister.getByKey(name) ?? lost.get(name);
    const users = node?.metadata?.annotations?.[MANAGED] === undefined ? [] : [...usersOn(name)];
    const wanted = users.map(([volume, its]) => ({ volume, pods: its, blockedBy: findBlockers(volume, name), isBusy: isBusy(volume) }));
    const state = { object: node ?? { metadata: { name } }, wanted, attachments: attachments.lister.byIndex(BY_NODE, name) };
    const history = ledger.record(name, {
      promised: wanted.flatMap(({ volume, blockedBy }) => (blockedBy === undefined ? [uniqueName(volume)] : [])),
      unwanted: findUnwanted(state),
      waiting: wanted.flatMap(({ volume, pods: its, blockedBy, isBusy }) =>
        blockedBy === undefined ? [] : its.map((pod) => waitKey(pod, volume) + (isBusy ? " busy" : "")),
      ),
    });
    if (wanted.length === 0 && [...history.unwantedMs.values()].every((ms) => ms >= DETACH_AFTER_MS)) lost.delete(name);
    if (state.attachments.length + wanted.length + reportedBy(state.object).length === 0) return undefined;
    return {
      ...state,
      ...history,
      emulation: context.emulation,
      nowMs: clock.wallMs(),
      isGone: nodes.lister.getByKey(name) === undefined,
      volumeOf: ({ spec }) => volumes.lister.get(undefined, spec.source.persistentVolumeName ?? ""),
    };
  }

  const nodesUsing = (claim: string): string[] => pods.lister.byIndex(BY_CLAIM, claim).flatMap(({ spec }) => spec?.nodeName || []);

  return defineController(context, {
    apiVersion: "v1",
    kind: "Node",
    name: "attachdetach",
    component: "attachdetach-controller",
    resource: resources.nodes,
    watches: [
      watch(nodes, (node) => [objectName(node), ...ledger.waitingNodes], {
        predicate: (before, after) => stateOf(before) !== stateOf(after),
      }),
      watch(pods, (pod) => (pod.spec?.nodeName && claimNamesOf(pod).length > 0 ? [pod.spec.nodeName] : [])),
      watch(attachments, ({ spec }) => [spec.nodeName, ...ledger.waitingNodes]),
      watch(claims, (claim) => nodesUsing(objectName(claim))),
      watch(volumes, ({ spec }) => nodesUsing(`${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`)),
      watch(drivers),
    ],
    observe,
    plan: planAttachments,
  });
}

/** A terminating pod on a lost node still shows running containers, and so keeps its volumes. Source: pkg/volume/util IsPodTerminated. */
function isTerminated(pod: corev1.Pod): boolean {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {};
  const statuses = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
  const runsNothing = statuses.every(({ state }) => state?.terminated !== undefined || state?.waiting !== undefined);
  return isPodFinished(pod) || (pod.metadata?.deletionTimestamp !== undefined && runsNothing);
}

/** What of a node decides on its volumes; its heartbeats do not. */
function stateOf(node: corev1.Node | undefined): string {
  const { volumesInUse, volumesAttached } = node?.status ?? {};
  return node === undefined
    ? ""
    : JSON.stringify([
        objectName(node),
        node.metadata?.annotations?.[MANAGED],
        node.spec?.taints,
        isReady(node),
        volumesInUse,
        volumesAttached,
      ]);
}
