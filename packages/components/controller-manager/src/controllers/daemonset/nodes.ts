// What each node lacks or has too much of. Pure. Source: pkg/controller/daemon/daemon_controller.go podsShouldBeOnNode.
import type { PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { isPodAvailable, isPodReady } from "../../core/pod-state.js";
import { byAge, type Fit } from "./daemon-pods.js";

export interface NodeState {
  readonly name: string;
  readonly fit: Fit;
  /** Of the set, for this node; without those that ended and are being deleted. */
  readonly pods: readonly corev1.Pod[];
}

export interface NodeRules {
  readonly allowsSurge: boolean;
  readonly minReadySeconds: number;
  readonly isUpdated: (pod: corev1.Pod) => boolean;
  /** When a failed pod may be deleted. */
  readonly failedDueMs: (pod: corev1.Pod) => number;
  readonly nowMs: number;
}

export interface NodeStep {
  readonly needsPod: boolean;
  readonly surplus: readonly corev1.Pod[];
  readonly events: readonly PlannedEvent[];
  /** A failed pod may not go before. */
  readonly waitMs: number | undefined;
}

export function planNode({ name, fit, pods }: NodeState, rules: NodeRules): NodeStep {
  const staying = pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  if (!fit.mayStay) return { ...nothing, surplus: staying };
  if (fit.shouldRun && pods.length === 0) return { ...nothing, needsPod: true };
  const failed = staying.filter(({ status }) => status?.phase === "Failed");
  const succeeded = staying.filter(({ status }) => status?.phase === "Succeeded");
  const running = staying.filter((pod) => !failed.includes(pod) && !succeeded.includes(pod)).sort(byAge);
  const due = failed.filter((pod) => rules.failedDueMs(pod) <= rules.nowMs);
  const waits = failed.filter((pod) => !due.includes(pod)).map((pod) => rules.failedDueMs(pod) - rules.nowMs);
  return {
    needsPod: rules.allowsSurge && fit.shouldRun && running.length === 0,
    surplus: [...due, ...succeeded, ...(rules.allowsSurge ? surplusOfSurge(running, rules) : running.slice(1))],
    events: [
      ...due.map((pod) => endedEvent(pod, name, { type: "Warning", reason: "FailedDaemonPod", found: "failed", verb: "kill" })),
      ...succeeded.map((pod) =>
        endedEvent(pod, name, { type: "Normal", reason: "SucceededDaemonPod", found: "succeeded", verb: "delete" }),
      ),
    ],
    waitMs: waits.length === 0 ? undefined : Math.min(...waits),
  };
}

const nothing: NodeStep = { needsPod: false, surplus: [], events: [], waitMs: undefined };

/** An old and a new pod may run side by side, while the old one works and the new one does not yet. */
function surplusOfSurge(running: readonly corev1.Pod[], { isUpdated, minReadySeconds, nowMs }: NodeRules): corev1.Pod[] {
  if (running.length <= 1) return [];
  const updated = running.find(isUpdated);
  const outdated = running.find((pod) => !isUpdated(pod));
  const isReplaced =
    updated !== undefined && outdated !== undefined && (!isPodReady(outdated) || isPodAvailable(updated, minReadySeconds, nowMs));
  return running.filter((pod) => pod !== updated && (pod !== outdated || isReplaced));
}

function endedEvent(
  { metadata }: corev1.Pod,
  node: string,
  {
    type,
    reason,
    found,
    verb,
  }: { readonly type: "Warning" | "Normal"; readonly reason: string; readonly found: string; readonly verb: string },
): PlannedEvent {
  const pod = `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;
  return { type, reason, message: `Found ${found} daemon pod ${pod} on node ${node}, will try to ${verb} it` };
}
