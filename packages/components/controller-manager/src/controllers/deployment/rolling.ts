// Rolling update: replaces old pods by new ones, never above replicas + maxSurge nor below replicas - maxUnavailable.
//
// RU1. After every step the sum of all sizes is at most replicas + maxSurge (unless it was above before).
// RU2. Old pods that serve go only as far as available pods stay at replicas - maxUnavailable.
// RU3. Old pods that do not serve go first: they cost no availability.
// RU4. Availability is read from the ReplicaSets' status. An old one whose status still counts removed pods is waited for.
// Example: 10 replicas, surge 3, unavailable 2: at most 13 pods, at least 8 available. Start 10 old: +3 new, -2 old
// (8 old + 3 new); each new one that becomes available lets one more old one go and one more new one come.
// Source: pkg/controller/deployment/rolling.go.
import type { appsv1 } from "@lenj/proto/k8s";
import {
  byCreation,
  desiredReplicas,
  isRolling,
  maxSurge,
  maxUnavailable,
  type ReplicaSetDraft,
  resize,
  sumReplicas,
  sumStatus,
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

const available = (...drafts: readonly ReplicaSetDraft[]): number => sumStatus(drafts, "availableReplicas");

export function rollOld(deployment: appsv1.Deployment, old: readonly ReplicaSetDraft[], current: ReplicaSetDraft): void {
  const active = old.filter(({ replicas }) => replicas > 0).sort((a, b) => byCreation(a.object, b.object));
  const minAvailable = desiredReplicas(deployment) - maxUnavailable(deployment);
  let budget = sumReplicas(active) + available(current) - minAvailable;
  if (budget <= 0) return;
  for (const draft of active) {
    if (budget === 0) break;
    const unhealthy = draft.replicas - available(draft);
    if (unhealthy < 0) return;
    const count = Math.min(budget, unhealthy);
    if (count > 0) resize(draft, draft.replicas - count, deployment, `${unhealthy} old pods are not available`);
    budget -= count;
  }
  scaleDownHealthy(deployment, active, available(...active, current) - minAvailable);
}

function scaleDownHealthy(deployment: appsv1.Deployment, old: readonly ReplicaSetDraft[], spare: number): void {
  let scaled = 0;
  for (const draft of old) {
    if (scaled >= spare) break;
    if (draft.replicas === 0) continue;
    const count = Math.min(draft.replicas, spare - scaled);
    resize(draft, draft.replicas - count, deployment, `${spare} available pods more than needed`);
    scaled += count;
  }
}
