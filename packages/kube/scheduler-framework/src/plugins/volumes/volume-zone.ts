// Volumes that carry the labels of a zone are reached only from there. Source: pkg/scheduler/framework/plugins/volumezone.

import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { always } from "../../core/cluster-events.js";
import type { Plugin } from "../../core/framework.js";
import { namedClaimsOf, namesClaim } from "./claimed-volumes.js";

const zoneLabels = [
  "topology.kubernetes.io/zone",
  "topology.kubernetes.io/region",
  "failure-domain.beta.kubernetes.io/zone",
  "failure-domain.beta.kubernetes.io/region",
];

interface Place {
  readonly label: string;
  readonly values: readonly string[];
}

export const volumeZone: Plugin<readonly Place[]> = {
  name: "VolumeZone",
  weight: 0,
  wakesOn: {
    NodeAdd: always,
    NodeLabel: always,
    PersistentVolume: (_pod, { before, after }) => before === undefined || !semanticEqual(placesOf(before), placesOf(after)),
    PersistentVolumeClaim: (pod, { after }) => namesClaim(pod, after),
    StorageClass: (_pod, { before, after }) => before === undefined && after?.volumeBindingMode === "WaitForFirstConsumer",
  },
  preFilter: ({ pod }, { volumes }) => {
    const places = namedClaimsOf(pod).flatMap((name) => {
      const volume = volumes?.volume(volumes.claim(pod.metadata?.namespace ?? "", name)?.spec?.volumeName ?? "");
      return placesOf(volume);
    });
    return places.length === 0 ? "skip" : places;
  },
  filter: (_, { labels }, places) => {
    // Where a node knows no zones, nobody meant any.
    const hasZone = zoneLabels.some((label) => labels[label] !== undefined);
    return !hasZone ||
      places.every(({ label, values }) => values.includes(labels[label] ?? labels[label.replace("failure-domain.beta", "topology")] ?? ""))
      ? undefined
      : { isResolvable: false, reasons: ["node(s) had no available volume zone"] };
  },
};

function placesOf(volume: corev1.PersistentVolume | undefined): Place[] {
  return zoneLabels.flatMap((label) => {
    const values = (volume?.metadata?.labels?.[label] ?? "").split("__").sort();
    // A list with an empty zone is ignored as a whole.
    return values.includes("") ? [] : [{ label, values }];
  });
}
