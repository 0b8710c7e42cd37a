// What a PodDisruptionBudget's status says: how many of its pods may be evicted now. Pure.
//
// PB1. When the answer cannot be found, no disruption is allowed and the condition says why.
// PB2. A pod that was promised to an eviction counts as gone, until it is or two minutes have passed.
// Source: pkg/controller/disruption/disruption.go.

import { formatTime } from "@lenj/apimachinery";
import type { Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1, metav1, policyv1 } from "@lenj/proto/k8s";
import { resolveIntOrPercent } from "../../core/int-or-percent.js";
import { isPodReady } from "../../core/pod-state.js";
import { formatSelectorStruct } from "../../core/selector-text.js";

/** An evicted pod that is not being deleted after this time will not be. */
export const DELETION_TIMEOUT_MS = 120_000;

export interface ObservedBudget {
  readonly object: policyv1.PodDisruptionBudget;
  /** Those that it selects. */
  readonly pods: readonly corev1.Pod[];
  /** Replicas wanted by the owners of these pods together, or why that is unknown. */
  readonly scale: { readonly replicas: number } | { readonly error: string };
  /** Pods without a controller: nobody can say how many of them there should be. */
  readonly unmanagedPods: readonly corev1.Pod[];
  readonly nowMs: number;
}

export function planBudget(observed: ObservedBudget): Plan {
  const { object: budget, pods, nowMs } = observed;
  const events: PlannedEvent[] = [];
  if (pods.length === 0) events.push({ type: "Normal", reason: "NoPods", message: "No matching pods found" });
  const expected = expectedPods(observed);
  if ("error" in expected) {
    const message = `Failed to calculate the number of expected pods: ${expected.error}`;
    events.push({ type: "Warning", reason: "CalculateExpectedPodCountFailed", message });
    return { events, status: () => failedStatus(budget, expected.error, nowMs) };
  }
  if (observed.unmanagedPods.length > 0) events.push({ type: "Warning", reason: "UnmanagedPods", message: unmanagedText(budget) });
  const disrupted = disruptedPods(observed);
  events.push(...disrupted.expired.map((pod) => aboutPod(pod, "NotDeleted", notDeletedText(budget))));
  const healthy = pods.filter(
    (pod) =>
      pod.metadata?.deletionTimestamp === undefined && !Object.hasOwn(disrupted.awaited, pod.metadata?.name ?? "") && isPodReady(pod),
  ).length;
  const allowed = expected.count <= 0 ? 0 : Math.max(0, healthy - expected.healthy);
  const generation = budget.metadata?.generation ?? 0;
  const status: policyv1.PodDisruptionBudgetStatus = {
    currentHealthy: healthy,
    desiredHealthy: expected.healthy,
    expectedPods: expected.count,
    disruptionsAllowed: allowed,
    disruptedPods: disrupted.awaited,
    observedGeneration: generation,
    conditions: withCondition(
      budget,
      {
        type: "DisruptionAllowed",
        status: allowed > 0 ? "True" : "False",
        reason: allowed > 0 ? "SufficientPods" : "InsufficientPods",
        message: "",
        observedGeneration: generation,
      },
      nowMs,
    ),
  };
  return { events, status: () => status, requeueAfterMs: disrupted.recheckAfterMs };
}

type Expected = { readonly count: number; readonly healthy: number } | { readonly error: string };

/** Whether the number of expected pods is what their owners want. */
export function isByScale({ spec }: policyv1.PodDisruptionBudget): boolean {
  return spec?.maxUnavailable !== undefined || typeof spec?.minAvailable === "string";
}

function expectedPods({ object, pods, scale }: ObservedBudget): Expected {
  const { maxUnavailable, minAvailable } = object.spec ?? {};
  if (!isByScale(object))
    return typeof minAvailable === "number" ? { count: pods.length, healthy: minAvailable } : { count: 0, healthy: 0 };
  if ("error" in scale) return scale;
  const total = scale.replicas;
  const share = resolveIntOrPercent(maxUnavailable ?? minAvailable, { total, roundUp: true, fallback: 0 });
  return { count: total, healthy: maxUnavailable === undefined ? share : Math.max(0, total - share) };
}

function disruptedPods({ object, pods, nowMs }: ObservedBudget): {
  awaited: Record<string, string>;
  expired: corev1.Pod[];
  recheckAfterMs: number | undefined;
} {
  const promised = new Map(Object.entries(object.status?.disruptedPods ?? {}));
  const awaited: Record<string, string> = {};
  const expired: corev1.Pod[] = [];
  let recheckAfterMs: number | undefined;
  for (const pod of pods) {
    const name = pod.metadata?.name ?? "";
    const since = promised.get(name);
    if (since === undefined || pod.metadata?.deletionTimestamp !== undefined) continue;
    const leftMs = Date.parse(since) + DELETION_TIMEOUT_MS - nowMs;
    if (leftMs <= 0) expired.push(pod);
    else {
      awaited[name] = since;
      recheckAfterMs = Math.min(recheckAfterMs ?? leftMs, leftMs);
    }
  }
  return { awaited, expired, recheckAfterMs };
}

function failedStatus(budget: policyv1.PodDisruptionBudget, message: string, nowMs: number): policyv1.PodDisruptionBudgetStatus {
  const observedGeneration = budget.status?.observedGeneration ?? 0;
  const condition = { type: "DisruptionAllowed", status: "False", reason: "SyncFailed", message, observedGeneration } as const;
  return {
    ...budget.status,
    disruptionsAllowed: 0,
    conditions: withCondition(budget, condition, nowMs),
  } as policyv1.PodDisruptionBudgetStatus;
}

/** The time of the last change stays while the status does. */
function withCondition(
  budget: policyv1.PodDisruptionBudget,
  condition: Omit<metav1.Condition, "lastTransitionTime">,
  nowMs: number,
): metav1.Condition[] {
  const current = budget.status?.conditions ?? [];
  const before = current.find(({ type }) => type === condition.type);
  const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : undefined;
  const next = { ...condition, lastTransitionTime: lastTransitionTime ?? formatTime(nowMs) };
  return before === undefined ? [...current, next] : current.map((known) => (known === before ? next : known));
}

function aboutPod(object: corev1.Pod, reason: string, message: string): PlannedEvent {
  return { about: { object, apiVersion: "v1", kind: "Pod" }, type: "Warning", reason, message };
}

/** Upstream prints the namespace twice. */
function notDeletedText({ metadata }: policyv1.PodDisruptionBudget): string {
  return `Pod was expected by PDB ${metadata?.namespace ?? ""}/${metadata?.namespace ?? ""} to be deleted but it wasn't`;
}

function unmanagedText({ spec }: policyv1.PodDisruptionBudget): string {
  return (
    `Pods selected by this PodDisruptionBudget (selector: ${formatSelectorStruct(spec?.selector)}) were found to be unmanaged. ` +
    "As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior. " +
    'To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.'
  );
}
