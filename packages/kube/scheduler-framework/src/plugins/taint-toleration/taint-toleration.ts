import { findUntolerated, tolerates } from "@lenj/api/node-selection";
import { hasChange } from "@lenj/component-base/emulation";

import { type Plugin, SameScore, scoreMax } from "../../core/framework.js";
import { type NodeSnapshot, nodeStatsOf } from "../../core/node-snapshot.js";

/** Keeps pods off tainted nodes, and prefers nodes with fewer soft taints that the pod does not tolerate. */
export const taintToleration: Plugin<Pick<NodeSnapshot, "emulation">> = {
  name: "TaintToleration",
  weight: 3,
  isLocal: true,
  wakesOn: ["NodeAdd", "NodeTaint", "PodUpdate"],
  preFilter: (_pod, snapshot) => (nodeStatsOf(snapshot).hasTaint("NoSchedule", "NoExecute") ? snapshot : "skip"),
  filter: ({ pod }, node, { emulation }) => {
    const taint = findUntolerated(node.taints, pod.spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]);
    if (taint === undefined) return undefined;
    const which = hasChange("schedulerHidesTaints", emulation) ? "(s)" : ` {${taint.key}: ${taint.value ?? ""}}`;
    return { isResolvable: false, reasons: [`node(s) had untolerated taint${which}`] };
  },
  isHelpedBy: (pod, _event, { node }) =>
    node === undefined || findUntolerated(node.spec?.taints ?? [], pod.spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]) === undefined,
  preScore: (_pod, _nodes, snapshot) => (nodeStatsOf(snapshot).hasTaint("PreferNoSchedule") ? snapshot : new SameScore(scoreMax)),
  score: ({ pod }, node) =>
    node.taints.filter((taint) => taint.effect === "PreferNoSchedule" && !pod.spec?.tolerations?.some((one) => tolerates(one, taint)))
      .length,
  normalize: "reversed",
};
