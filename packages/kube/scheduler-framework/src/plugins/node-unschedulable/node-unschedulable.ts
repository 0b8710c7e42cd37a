import { tolerates } from "@lenj/api/node-selection";
import type { Plugin } from "../../core/framework.js";
import { nodeStatsOf } from "../../core/node-snapshot.js";
import { cordoned } from "../../core/node-stats.js";

const taint = { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" } as const;

/** Cordoned nodes take only pods that tolerate it. */
export const nodeUnschedulable: Plugin = {
  name: "NodeUnschedulable",
  weight: 0,
  isLocal: true,
  wakesOn: ["NodeAdd", "NodeTaint"],
  isHelpedBy: (_pod, _event, { node }) => node?.spec?.unschedulable !== true,
  preFilter: (_pod, snapshot) => (nodeStatsOf(snapshot).hasTaint(cordoned) ? undefined : "skip"),
  filter: ({ pod }, { node }) => {
    if (node.spec?.unschedulable !== true || (pod.spec?.tolerations ?? []).some((toleration) => tolerates(toleration, taint)))
      return undefined;
    return { isResolvable: false, reasons: ["node(s) were unschedulable"] };
  },
};
