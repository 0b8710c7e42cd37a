// Which pods of a node that has just started are still on their way back. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import { type Component, isSinceStart } from "./component-flags.js";

/** A pod that needs longer to become Ready again has a problem of its own, which does not keep the lab from being ready. */
export const returnMsMax = 60_000;

/** `kubelet` started with its node, so every container that ran before is gone, whatever the pod's status says. */
export function findReturningPods(pods: readonly corev1.Pod[], kubelet: Component, nowMs: number): string[] {
  const isEarly = nowMs - (kubelet.startedAtMs ?? 0) < returnMsMax;
  const isReturning = ({ metadata, status }: corev1.Pod): boolean => {
    if (status?.phase !== "Running" || metadata?.deletionTimestamp) return false;
    const ready = status.conditions?.find(({ type }) => type === "Ready");
    const isOutdated = status.containerStatuses?.some(({ state }) => state?.running && !isSinceStart(kubelet, state.running.startedAt));
    if (ready?.status === "True") return isOutdated === true;
    return isEarly && (isOutdated === true || isSinceStart(kubelet, ready?.lastTransitionTime));
  };
  return pods.filter(isReturning).map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`);
}
