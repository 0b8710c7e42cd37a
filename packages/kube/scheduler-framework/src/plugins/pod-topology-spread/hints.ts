// When a pod that topology spreading rejected is tried again. Source: pkg/scheduler/framework/plugins/podtopologyspread/plugin.go.
import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { type Hint, type Hints, type HintView, isOwnChange } from "../../core/cluster-events.js";
import type { Constraint } from "./constraints.js";

export function spreadHints(hardConstraintsOf: (pod: corev1.Pod, view: HintView) => readonly Constraint[]): Hints {
  const onPod: Hint<corev1.Pod> = (pod, { before, after }, view) => {
    if ((after ?? before)?.metadata?.namespace !== pod.metadata?.namespace) return false;
    const selects = ({ selector }: Constraint, other: corev1.Pod | undefined): boolean =>
      other !== undefined && selector.matches(other.metadata?.labels ?? {});
    return hardConstraintsOf(pod, view).some((constraint) => selects(constraint, before) !== selects(constraint, after));
  };
  const onNode: Hint<corev1.Node> = (pod, { before, after }, view) => {
    const keys = hardConstraintsOf(pod, view).map(({ topologyKey }) => topologyKey);
    // Undefined: the node is in no domain.
    const placeOf = (node: corev1.Node | undefined): unknown => {
      const labels = node?.metadata?.labels ?? {};
      if (node === undefined || !keys.every((key) => Object.hasOwn(labels, key))) return undefined;
      return [keys.map((key) => labels[key]), node.spec?.taints];
    };
    return !semanticEqual(placeOf(before), placeOf(after));
  };
  return {
    AssignedPodAdd: onPod,
    NodeAdd: onNode,
    NodeDelete: onNode,
    NodeLabel: onNode,
    NodeTaint: onNode,
    PodDelete: onPod,
    PodLabel: onPod,
    PodToleration: (pod, change, view) =>
      isOwnChange(pod, change, view) && hardConstraintsOf(pod, view).some(({ honoursTaints }) => honoursTaints),
  };
}
