import { findUntolerated, tolerates } from "@lenj/api/node-selection";
import { hasChange } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";

import { type Hint, isOwnChange } from "../../core/cluster-events.js";
import { type Plugin, SameScore, scoreMax } from "../../core/framework.js";
import { type NodeSnapshot, nodeStatsOf } from "../../core/node-snapshot.js";

const admits = (node: corev1.Node | undefined, { spec }: corev1.Pod): boolean =>
  node !== undefined && findUntolerated(node.spec?.taints ?? [], spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]) === undefined;

const onNode: Hint<corev1.Node> = (pod, { before, after }) => admits(after, pod) && !admits(before, pod);

/** Keeps pods off tainted nodes, and prefers nodes with fewer soft taints that the pod does not tolerate. */
export const taintToleration: Plugin<Pick<NodeSnapshot, "emulation">> = {
  name: "TaintToleration",
  weight: 3,
  isLocal: true,
  wakesOn: { NodeAdd: onNode, NodeTaint: onNode, PodToleration: isOwnChange },
  preFilter: (_pod, snapshot) => (nodeStatsOf(snapshot).hasTaint("NoSchedule", "NoExecute") ? snapshot : "skip"),
  filter: ({ pod }, node, { emulation }) => {
    const taint = findUntolerated(node.taints, pod.spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]);
    if (taint === undefined) return undefined;
    const which = hasChange("schedulerHidesTaints", emulation) ? "(s)" : ` {${taint.key}: ${taint.value ?? ""}}`;
    return { isResolvable: false, reasons: [`node(s) had untolerated taint${which}`] };
  },
  preScore: (_pod, _nodes, snapshot) => (nodeStatsOf(snapshot).hasTaint("PreferNoSchedule") ? snapshot : new SameScore(scoreMax)),
  score: ({ pod }, node) =>
    node.taints.filter((taint) => taint.effect === "PreferNoSchedule" && !pod.spec?.tolerations?.some((one) => tolerates(one, taint)))
      .length,
  normalize: "reversed",
};
