// A node can hold only so many volumes of a CSI driver. Source: pkg/scheduler/framework/plugins/nodevolumelimits.
import { claimNamesOf, storageClassOf } from "@lenj/api/volume-matching";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { Plugin } from "../../core/framework.js";
import type { VolumeView } from "../../core/node-snapshot.js";
import { namedClaimsOf, usesClaim } from "./claimed-volumes.js";

interface State {
  readonly view: VolumeView;
  /** Drivers by volume. */
  readonly wanted: ReadonlyMap<string, string>;
}

export const nodeVolumeLimits: Plugin<State> = {
  name: "NodeVolumeLimits",
  weight: 0,
  wakesOn: {
    CSINode: (_pod, { before, after }) =>
      before === undefined || (after?.spec?.drivers ?? []).some(({ name }) => limitOf(after, name) > limitOf(before, name)),
    PersistentVolumeClaim: (pod, { before, after }) => before === undefined && usesClaim(pod, after),
    PodDelete: (_pod, { before = {} }) => claimNamesOf(before).length > 0,
    // As upstream, not for a pod whose claims are all ephemeral.
    VolumeAttachmentDelete: (pod) => namedClaimsOf(pod).length > 0,
  },
  preFilter: ({ pod }, { volumes: view }) => {
    if (view?.csiNode === undefined) return "skip";
    const wanted = driversOf(pod, view);
    return wanted.size === 0 ? "skip" : { view, wanted };
  },
  filter: (_, node, { view, wanted }) => {
    const drivers = view.csiNode?.(node.name)?.spec?.drivers ?? [];
    for (const { name, allocatable } of drivers) {
      if (allocatable?.count === undefined || ![...wanted.values()].includes(name)) continue;
      const there = new Map(node.pods.flatMap((placed) => [...driversOf(placed.pod, view)]));
      const added = [...wanted].filter(([volume, driver]) => driver === name && !there.has(volume)).length;
      if (added === 0) continue;
      // Volumes that have yet to be detached take their place, too. As upstream, that is so even for one that the pod wants.
      for (const { spec } of view.attachmentsOn?.(node.name) ?? []) {
        const source = view.volume(spec.source.persistentVolumeName ?? "")?.spec?.csi;
        if (source !== undefined) there.set(`${spec.attacher}/${source.volumeHandle}`, spec.attacher);
      }

      const count = [...there.values()].filter((driver) => driver === name).length;
      if (count + added > allocatable.count) return { isResolvable: true, reasons: ["node(s) exceed max volume count"] };
    }
    return undefined;
  },
};

const limitOf = (node: storagev1.CSINode | undefined, driver: string): number =>
  node?.spec?.drivers?.find(({ name }) => name === driver)?.allocatable?.count ?? 0;

/** By the handle of each volume, or by its claim as long as there is no volume. */
function driversOf(pod: corev1.Pod, view: VolumeView): Map<string, string> {
  const { namespace = "" } = pod.metadata ?? {};
  return new Map(
    claimNamesOf(pod).flatMap(({ claim: name }): [string, string][] => {
      const claim = view.claim(namespace, name);
      const volume = view.volume(claim?.spec?.volumeName ?? "");
      const source = volume?.spec?.csi;
      if (source !== undefined) return [[`${source.driver}/${source.volumeHandle}`, source.driver]];
      const provisioner = claim && volume === undefined ? view.storageClass(storageClassOf(claim))?.provisioner : undefined;
      return provisioner === undefined ? [] : [[`${provisioner}/${namespace}/${name}`, provisioner]];
    }),
  );
}
