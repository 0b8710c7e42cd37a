// The order and the grace periods in which pods terminate at node shutdown. Pure.
// Source: pkg/kubelet/nodeshutdown/nodeshutdown_manager.go; KEP-2000, KEP-2712.
import type { corev1 } from "@lenj/proto/k8s";

/** For pods of this priority, up to that of the next one. */
export interface ShutdownPeriod {
  readonly priority: number;
  readonly graceSeconds: number;
}

const systemCriticalPriority = 2_000_000_000;

/** The later, critical pods get `criticalMs` of the whole. None: pods are not ended. */
export function periodsOf({ totalMs, criticalMs }: { readonly totalMs: number; readonly criticalMs: number }): ShutdownPeriod[] {
  if (totalMs <= 0 || criticalMs > totalMs) return [];
  return [
    { priority: 0, graceSeconds: Math.floor((totalMs - criticalMs) / 1_000) },
    { priority: systemCriticalPriority, graceSeconds: Math.floor(criticalMs / 1_000) },
  ];
}

export interface ShutdownGroup<Pod> extends ShutdownPeriod {
  readonly pods: readonly Pod[];
}

/** Those that go first come first; only such that have pods. Pods below the lowest priority are of the lowest. */
export function planShutdown<Pod extends { readonly pod: corev1.Pod }>(
  periods: readonly ShutdownPeriod[],
  pods: readonly Pod[],
): ShutdownGroup<Pod>[] {
  const sorted = [...periods].sort((a, b) => a.priority - b.priority);
  const placeOf = ({ pod }: Pod): number =>
    Math.max(
      0,
      sorted.findLastIndex(({ priority }) => priority <= (pod.spec?.priority ?? 0)),
    );
  return sorted
    .map((period, place) => ({ ...period, pods: pods.filter((pod) => placeOf(pod) === place) }))
    .filter((group) => group.pods.length > 0);
}
