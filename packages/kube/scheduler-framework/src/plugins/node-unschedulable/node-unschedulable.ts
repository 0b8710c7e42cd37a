import { tolerates } from "@lenj/api/node-selection";
import type { corev1 } from "@lenj/proto/k8s";
import { isOwnChange } from "../../core/cluster-events.js";
import type { Plugin } from "../../core/framework.js";
import { nodeStatsOf } from "../../core/node-snapshot.js";
import { cordoned } from "../../core/node-stats.js";

const taint = { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" } as const;
const toleratesCordon = ({ spec }: corev1.Pod): boolean => (spec?.tolerations ?? []).some((toleration) => tolerates(toleration, taint));

/** Cordoned nodes take only pods that tolerate it. */
export const nodeUnschedulable: Plugin = {
  name: "NodeUnschedulable",
  weight: 0,
  isLocal: true,
  wakesOn: {
    NodeAdd: (_pod, { after }) => after?.spec?.unschedulable !== true,
    NodeTaint: (_pod, { before, after }) => before?.spec?.unschedulable === true && after?.spec?.unschedulable !== true,
    PodToleration: (pod, change, view) => isOwnChange(pod, change, view) && toleratesCordon(pod),
  },
  preFilter: (_pod, snapshot) => (nodeStatsOf(snapshot).hasTaint(cordoned) ? undefined : "skip"),
  filter: ({ pod }, { node }) => {
    if (node.spec?.unschedulable !== true || toleratesCordon(pod)) return undefined;
    return { isResolvable: false, reasons: ["node(s) were unschedulable"] };
  },
};
