import { findUntolerated, tolerates } from "@lenj/api/node-selection";
import type { corev1 } from "@lenj/proto/k8s";
import { type Plugin, SameScore, scoreMax } from "../../core/framework.js";
import { nodeStatsOf } from "../../core/node-snapshot.js";

/** Keeps pods off tainted nodes, and prefers nodes with fewer soft taints that the pod does not tolerate. */
export const taintToleration: Plugin<readonly corev1.Toleration[]> = {
  name: "TaintToleration",
  weight: 3,
  isLocal: true,
  wakesOn: ["NodeAdd", "NodeTaint", "PodUpdate"],
  preFilter: ({ pod }, snapshot) => (nodeStatsOf(snapshot).hasTaint("NoSchedule", "NoExecute") ? (pod.spec?.tolerations ?? []) : "skip"),
  filter: (_pod, node, tolerations) =>
    findUntolerated(node.taints, tolerations, ["NoSchedule", "NoExecute"]) === undefined
      ? undefined
      : { isResolvable: false, reasons: ["node(s) had untolerated taint(s)"] },
  isHelpedBy: (pod, _event, { node }) =>
    node === undefined || findUntolerated(node.spec?.taints ?? [], pod.spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]) === undefined,
  preScore: ({ pod }, _nodes, snapshot) =>
    nodeStatsOf(snapshot).hasTaint("PreferNoSchedule")
      ? (pod.spec?.tolerations ?? []).filter((toleration) => !toleration.effect || toleration.effect === "PreferNoSchedule")
      : new SameScore(scoreMax),
  score: (_pod, node, tolerations) =>
    node.taints.filter((taint) => taint.effect === "PreferNoSchedule" && !tolerations.some((toleration) => tolerates(toleration, taint)))
      .length,
  normalize: "reversed",
};
