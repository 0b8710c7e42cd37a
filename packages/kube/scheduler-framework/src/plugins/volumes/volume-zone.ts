// Volumes that carry the labels of a zone are reached only from there. Source: pkg/scheduler/framework/plugins/volumezone.
import type { Plugin } from "../../core/framework.js";
import { readClaims } from "./claimed-volumes.js";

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
  wakesOn: ["NodeAdd", "NodeLabel", "Volume"],
  preFilter: ({ pod }, { volumes }) => {
    const places = (volumes && readClaims(pod, volumes)?.bound)?.flatMap((volume) =>
      zoneLabels.flatMap((label) => {
        const value = volume.metadata?.labels?.[label];
        return value === undefined ? [] : [{ label, values: value.split("__") }];
      }),
    );
    return places === undefined || places.length === 0 ? "skip" : places;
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
