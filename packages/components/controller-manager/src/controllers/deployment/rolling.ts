// Rolling update: replaces old pods by new ones, never above replicas + maxSurge nor below replicas - maxUnavailable.
//
// RU1. After every step the sum of all sizes is at most replicas + maxSurge (unless it was above before).
// RU2. Old pods that serve go only as far as available pods stay at replicas - maxUnavailable.
// RU3. Old pods that do not serve go first: they cost no availability.
// RU4. Who serves is asked of the pods: the status of a ReplicaSet may be older, and would take away pods that came up since.
// Example: 10 replicas, surge 3, unavailable 2: at most 13 pods, at least 8 available. Start 10 old: +3 new, -2 old
// (8 old + 3 new); each new one that becomes available lets one more old one go and one more new one come.
// Source: pkg/controller/deployment/rolling.go.
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { isPodActive, isPodAvailable } from "../../core/pod-state.js";
import {
  byCreation,
  desiredReplicas,
  isRolling,
  maxSurge,
  maxUnavailable,
  type ReplicaSetDraft,
  resize,
  sumReplicas,
} from "./replica-sets.js";

/** The size that the new ReplicaSet may have now. */
export function newReplicaSetSize(deployment: appsv1.Deployment, all: readonly ReplicaSetDraft[], current: ReplicaSetDraft): number {
  const replicas = desiredReplicas(deployment);
  if (!isRolling(deployment)) return replicas;
  const total = sumReplicas(all);
  const limit = replicas + maxSurge(deployment);
  if (total >= limit) return current.replicas;
  return current.replicas + Math.min(limit - total, replicas - current.replicas);
}

/** True when a size changed: one side moves a reconcile, and the status of the other is awaited. */
export function rollNew(deployment: appsv1.Deployment, all: readonly ReplicaSetDraft[], current: ReplicaSetDraft): boolean {
  const replicas = desiredReplicas(deployment);
  if (current.replicas === replicas) return false;
  if (current.replicas > replicas) return resize(current, replicas, deployment, `spec.replicas is ${replicas}`);
  const size = newReplicaSetSize(deployment, all, current);
  return (
    size !== current.replicas && resize(current, size, deployment, `${sumReplicas(all)} pods of at most ${replicas + maxSurge(deployment)}`)
  );
}

/** How many pods of a ReplicaSet serve. */
export type CountAvailable = (draft: ReplicaSetDraft) => number;

export interface ObservedPods {
  /** Pods by the uid of their ReplicaSet. */
  readonly podsOf: (replicaSetUID: string) => readonly corev1.Pod[];
  readonly nowMs: number;
}

export function countAvailable({ podsOf, nowMs }: ObservedPods): CountAvailable {
  return ({ object, minReadySeconds }) =>
    podsOf(object.metadata?.uid ?? "").filter((pod) => isPodActive(pod) && isPodAvailable(pod, minReadySeconds, nowMs)).length;
}

export function rollOld(
  deployment: appsv1.Deployment,
  { old, current }: { readonly old: readonly ReplicaSetDraft[]; readonly current: ReplicaSetDraft },
  count: CountAvailable,
): boolean {
  if (sumReplicas(old) === 0) return false;
  // After a scaling down those that are about to go still count as pods.
  const available: CountAvailable = (draft) => Math.min(count(draft), draft.replicas);
  const all = [...old, current];
  const minAvailable = desiredReplicas(deployment) - maxUnavailable(deployment);
  const newUnavailable = current.replicas - available(current);
  const budget = sumReplicas(all) - minAvailable - newUnavailable;
  if (budget <= 0) return false;
  const sorted = [...old].sort((a, b) => byCreation(a.object, b.object));
  const cleaned = cleanUpUnhealthy(deployment, sorted, { budget, available });
  const scaled = scaleDownHealthy(deployment, sorted, all.reduce((sum, draft) => sum + available(draft), 0) - minAvailable);
  return cleaned + scaled > 0;
}

function cleanUpUnhealthy(
  deployment: appsv1.Deployment,
  old: readonly ReplicaSetDraft[],
  { budget, available }: { readonly budget: number; readonly available: CountAvailable },
): number {
  let cleaned = 0;
  for (const draft of old) {
    if (cleaned >= budget) break;
    const unhealthy = draft.replicas - available(draft);
    if (draft.replicas === 0 || unhealthy <= 0) continue;
    const count = Math.min(budget - cleaned, unhealthy);
    resize(draft, draft.replicas - count, deployment, `${unhealthy} old pods are not available`);
    cleaned += count;
  }
  return cleaned;
}

function scaleDownHealthy(deployment: appsv1.Deployment, old: readonly ReplicaSetDraft[], spare: number): number {
  let scaled = 0;
  for (const draft of old) {
    if (scaled >= spare) break;
    if (draft.replicas === 0) continue;
    const count = Math.min(draft.replicas, spare - scaled);
    resize(draft, draft.replicas - count, deployment, `${spare} available pods more than needed`);
    scaled += count;
  }
  return scaled;
}
