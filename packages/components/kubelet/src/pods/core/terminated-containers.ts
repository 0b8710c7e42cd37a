import type { corev1 } from "@lenj/proto/k8s";

export interface EndedContainer {
  /** As upstream's metrics name it. */
  readonly type: (typeof types)[number][0];
  readonly exitCode: number;
  readonly reason: string;
}

const types = [
  ["init_container", "initContainerStatuses"],
  ["container", "containerStatuses"],
  ["ephemeral_container", "ephemeralContainerStatuses"],
] as const;

/** Those that `after` shows as terminated, and `before` did not. */
export function endedContainers(before: corev1.PodStatus | undefined, after: corev1.PodStatus): EndedContainer[] {
  const ended: EndedContainer[] = [];
  for (const [type, field] of types) {
    for (const { name, state } of after[field] ?? []) {
      if (state?.terminated === undefined || before?.[field]?.find((one) => one.name === name)?.state?.terminated !== undefined) continue;
      ended.push({ type, exitCode: state.terminated.exitCode ?? 0, reason: state.terminated.reason ?? "" });
    }
  }
  return ended;
}
