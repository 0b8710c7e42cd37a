// Which autoscalers count the same pods, and would undo each other's work. Pure.
// Source: pkg/controller/podautoscaler/horizontal.go validateAndParseSelector.
import type { Selector } from "@lenj/apimachinery";
import { objectName } from "@lenj/client";
import type { autoscalingv2, corev1 } from "@lenj/proto/k8s";

type Autoscaler = autoscalingv2.HorizontalPodAutoscaler;

export interface Neighbour {
  readonly autoscaler: Autoscaler;
  /** Of its target, when that was last read; undefined: it never was. */
  readonly selector: Selector | undefined;
}

/** Names of all in the namespace that select one of `pods`; none where only one does. */
export function findRivals(pods: readonly corev1.Pod[], neighbours: readonly Neighbour[]): string[] {
  const rivals = neighbours.filter(
    ({ selector }) => selector !== undefined && pods.some(({ metadata }) => selector.matches(metadata?.labels)),
  );
  return rivals.length > 1 ? rivals.map(({ autoscaler }) => objectName(autoscaler)).sort() : [];
}
