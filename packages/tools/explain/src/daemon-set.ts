// Why a DaemonSet has no pod on some nodes. Pure.

import { findUntolerated } from "@lenj/api/node-selection";
import { getOrInsert } from "@lenj/base";
import { resources } from "@lenj/client";
import { daemonPod, fitsOf } from "@lenj/controller-manager/core";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Cause } from "./cause.js";
import type { ClusterView } from "./view.js";

const namedMax = 5;

/** `desired`: the number of nodes that should run its pod. The causes are about the others. */
export function daemonSetFit(set: appsv1.DaemonSet, view: ClusterView): { desired: number; causes: Cause[] } {
  const nodes = view.list<corev1.Node>(resources.nodes);
  if (nodes.length === 0) return { desired: 0, causes: [{ code: "missing", text: "there are no nodes" }] };
  const fits = fitsOf(set);
  const excluded = nodes.filter((node) => !fits(node).shouldRun);
  const { nodeSelector = {}, nodeName } = set.spec?.template?.spec ?? {};
  const tolerations = daemonPod(set, "", "").spec?.tolerations ?? [];
  const byReason = new Map<string, { isTaint: boolean; names: string[] }>();
  for (const { metadata: { name = "", labels = {} } = {}, spec } of excluded) {
    const missing = Object.entries(nodeSelector).filter(([key, value]) => labels[key] !== value);
    const taint = findUntolerated(spec?.taints ?? [], tolerations, ["NoSchedule", "NoExecute"]);
    let reason = nodeName && nodeName !== name ? `the nodeName ${nodeName}` : "labels that match its node affinity";
    if (missing.length > 0) reason = `the label ${missing.map(([key, value]) => `${key}=${value}`).join(",")} of its nodeSelector`;
    else if (taint !== undefined) reason = `a taint that it does not tolerate: ${taint.key}:${taint.effect}`;
    getOrInsert(byReason, reason, () => ({ isTaint: missing.length === 0 && taint !== undefined, names: [] as string[] })).names.push(name);
  }
  const causes = [...byReason].map(([reason, { isTaint, names }]): Cause => {
    const which = `${names.slice(0, namedMax).join(", ")}${names.length > namedMax ? ` and ${names.length - namedMax} more` : ""}`;
    if (isTaint) return { code: "unfit", text: `${which}: ${reason}` };
    return { code: "unfit", text: names.length === nodes.length ? `no node has ${reason}` : `${which}: without ${reason}` };
  });
  return { desired: nodes.length - excluded.length, causes };
}
