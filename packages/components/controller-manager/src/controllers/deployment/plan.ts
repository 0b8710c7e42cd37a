// Decides what a Deployment does next with its ReplicaSets.
//
// D1. The plan depends on nothing but what was observed; running it twice on the same state gives the same actions.
// D2. At most one side (new or old ReplicaSets) changes size in one reconcile of a rollout; the other waits for its status.
// D3. A ReplicaSet that still has or wants pods is never deleted.
// D4. Pausing, resuming, a new ReplicaSet and new annotations of the current one are each stored before anything else is decided.
// Source: pkg/controller/deployment/{deployment_controller,sync,recreate}.go.
import type { Emulation } from "@lenj/component-base/emulation";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { isSameJSON } from "../../core/canonical-json.js";
import {
  applyRevision,
  byCreation,
  draftOf,
  findNewReplicaSet,
  isRolling,
  newReplicaSet,
  nextRevision,
  REVISION,
  type ReplicaSetDraft,
  resize,
  revisionOf,
  sumStatus,
} from "./replica-sets.js";
import { askedRevision, rollbackTarget } from "./rollback.js";
import { newReplicaSetSize, rollNew, rollOld } from "./rolling.js";
import { isScalingEvent, scale } from "./scaling.js";
import {
  type ConditionDraft,
  calculateStatus,
  deadlineSeconds,
  findCondition,
  isComplete,
  progressCheckAfterMs,
  rolloutStatus,
  withCondition,
} from "./status.js";

export type DeploymentAction =
  | { readonly verb: "createReplicaSet"; readonly replicaSet: appsv1.ReplicaSet; readonly because: string }
  | {
      readonly verb: "updateReplicaSet";
      readonly replicaSet: appsv1.ReplicaSet;
      readonly previousReplicas: number;
      readonly because: string;
    }
  | { readonly verb: "deleteReplicaSet"; readonly replicaSet: appsv1.ReplicaSet; readonly because: string };

export interface ObservedDeployment {
  readonly deployment: appsv1.Deployment;
  /** Those it controls. */
  readonly replicaSets: readonly appsv1.ReplicaSet[];
  /** Pods by the UID of their ReplicaSet. */
  readonly podsOf: (replicaSetUID: string) => readonly corev1.Pod[];
  readonly emulation?: Emulation | undefined;
  readonly nowMs: number;
}

export interface DeploymentPlan {
  readonly actions: readonly DeploymentAction[];
  readonly status: appsv1.DeploymentStatus;
  /** Value of the revision annotation. */
  readonly revision: string | undefined;
  readonly requeueAfterMs?: number | undefined;
}

/** Working state of one planning. */
interface Draft extends ObservedDeployment {
  current: ReplicaSetDraft | undefined;
  readonly old: ReplicaSetDraft[];
  conditions: readonly appsv1.DeploymentCondition[];
  revision: string | undefined;
}

export function planDeployment(observed: ObservedDeployment): DeploymentPlan {
  const { deployment, nowMs } = observed;
  const draft = startDraft(observed);
  const isLeaving = deployment.metadata?.deletionTimestamp !== undefined;
  const step = (): DeploymentPlan => finish(draft, { ...deployment.status, conditions: [...draft.conditions] });
  if (!isLeaving && notePause(draft)) return step();
  if (draft.current !== undefined && adoptCurrent(draft, draft.current)) return step();
  if (isLeaving) return finish(draft, calculateStatus(draft));
  const isPaused = deployment.spec?.paused === true;
  const isRollingBack = rollbackTarget(deployment) !== undefined;
  if (isPaused || (!isRollingBack && isScalingEvent(deployment, allOf(draft)))) {
    scale(deployment, draft.current, draft.old);
    return finish(draft, calculateStatus(draft), isPaused && askedRevision(deployment) === undefined);
  }
  const { current } = draft;
  if (isRolling(deployment) || isRollingBack || stopOld(draft)) {
    if (current === undefined) {
      createCurrent(draft);
      return step();
    }
    if (!rollNew(deployment, allOf(draft), current)) rollOld(deployment, draft.old, current);
  }
  const status = rolloutStatus(draft);
  // History is deleted only after the status has shown the rollout as complete.
  const isStored = isComplete(deployment, deployment.status ?? {});
  return { ...finish(draft, status, isStored), requeueAfterMs: progressCheckAfterMs(deployment, status, nowMs) };
}

function startDraft(observed: ObservedDeployment): Draft {
  const { deployment, replicaSets } = observed;
  const found = findNewReplicaSet(deployment, replicaSets);
  return {
    ...observed,
    current: found === undefined ? undefined : draftOf(found),
    old: replicaSets
      .filter((replicaSet) => replicaSet !== found)
      .sort(byCreation)
      .map((replicaSet) => draftOf(replicaSet)),
    conditions: deployment.status?.conditions ?? [],
    revision: deployment.metadata?.annotations?.[REVISION],
  };
}

function allOf(draft: Draft): ReplicaSetDraft[] {
  return [...draft.old, ...(draft.current === undefined ? [] : [draft.current])];
}

function condition(draft: Draft, next: ConditionDraft): void {
  draft.conditions = withCondition(draft.conditions, next, draft.nowMs);
}

/** Pausing stops the progress clock; an expired deadline stays visible. True if the condition changes. */
function notePause(draft: Draft): boolean {
  const { deployment } = draft;
  const { reason } = findCondition(draft.conditions, "Progressing") ?? {};
  const isPaused = deployment.spec?.paused === true;
  if (deadlineSeconds(deployment) === undefined || reason === "ProgressDeadlineExceeded" || isPaused === (reason === "DeploymentPaused"))
    return false;
  const state = isPaused ? "Paused" : "Resumed";
  condition(draft, {
    type: "Progressing",
    status: "Unknown",
    reason: `Deployment${state}`,
    message: `Deployment is ${state.toLowerCase()}`,
  });
  return true;
}

/** The first half of Recreate. True if no old pod is left. */
function stopOld(draft: Draft): boolean {
  const active = draft.old.filter((old) => old.replicas > 0);
  for (const old of active) resize(old, 0, draft.deployment, "strategy is Recreate");
  return active.length === 0 && !hasOldPods(draft);
}

/** Pods of old ReplicaSets that may still run; only finished ones do not count. */
function hasOldPods({ old, podsOf }: Draft): boolean {
  if (sumStatus(old, "replicas") > 0) return true;
  return old.some((draft) =>
    podsOf(draft.object.metadata?.uid ?? "").some((pod) => pod.status?.phase !== "Failed" && pod.status?.phase !== "Succeeded"),
  );
}

function createCurrent(draft: Draft): void {
  const current = draftOf(newReplicaSet(draft.deployment, draft.emulation), true);
  draft.current = current;
  applyRevision(current, draft.deployment, nextRevision(draft.old.map((old) => old.object)));
  current.replicas = newReplicaSetSize(draft.deployment, allOf(draft), current);
  draft.revision = current.annotations[REVISION];
  if (deadlineSeconds(draft.deployment) !== undefined) {
    condition(draft, {
      type: "Progressing",
      status: "True",
      reason: "NewReplicaSetCreated",
      message: `Created new replica set "${current.object.metadata?.name}"`,
    });
  }
}

/** An existing ReplicaSet that has the template becomes the newest revision: that is what a rollback is. True if it changes. */
function adoptCurrent(draft: Draft, current: ReplicaSetDraft): boolean {
  applyRevision(current, draft.deployment, nextRevision(draft.old.map((old) => old.object)));
  current.minReadySeconds = draft.deployment.spec?.minReadySeconds ?? 0;
  draft.revision = current.annotations[REVISION];
  if (deadlineSeconds(draft.deployment) !== undefined && findCondition(draft.conditions, "Progressing") === undefined) {
    condition(draft, {
      type: "Progressing",
      status: "True",
      reason: "FoundNewReplicaSet",
      message: `Found new replica set "${current.object.metadata?.name}"`,
    });
  }
  return actionsFor(current).length > 0;
}

/** Old ReplicaSets beyond the history limit that have no pods left, oldest revision first. */
function surplusReplicaSets({ deployment, old }: Draft): appsv1.ReplicaSet[] {
  const limit = deployment.spec?.revisionHistoryLimit;
  if (limit === undefined || limit === 2_147_483_647) return [];
  const candidates = old.filter((draft) => draft.object.metadata?.deletionTimestamp === undefined);
  const surplus = candidates.length - limit;
  if (surplus <= 0) return [];
  return candidates
    .sort((a, b) => Number(revisionOf(a.object) - revisionOf(b.object)) || byCreation(a.object, b.object))
    .slice(0, surplus)
    .filter((draft) => draft.replicas === 0 && (draft.object.status?.replicas ?? 0) === 0 && isObserved(draft.object))
    .map((draft) => draft.object);
}

function isObserved({ metadata, status }: appsv1.ReplicaSet): boolean {
  return (metadata?.generation ?? 0) <= (status?.observedGeneration ?? 0);
}

function finish(draft: Draft, status: appsv1.DeploymentStatus, deletesHistory = false): DeploymentPlan {
  const deletions = (deletesHistory ? surplusReplicaSets(draft) : []).map(
    (replicaSet): DeploymentAction => ({ verb: "deleteReplicaSet", replicaSet, because: "revisionHistoryLimit is exceeded" }),
  );
  return { actions: [...allOf(draft).flatMap(actionsFor), ...deletions], status, revision: draft.revision };
}

function actionsFor({ object, isNew, replicas, minReadySeconds, annotations, resizes }: ReplicaSetDraft): DeploymentAction[] {
  const sized = (size: number): appsv1.ReplicaSet => ({
    ...object,
    metadata: { ...object.metadata, annotations },
    spec: { ...object.spec, replicas: size, minReadySeconds } as appsv1.ReplicaSetSpec,
  });
  if (isNew) return [{ verb: "createReplicaSet", replicaSet: sized(replicas), because: "no ReplicaSet has the current pod template" }];
  const isSame = minReadySeconds === (object.spec?.minReadySeconds ?? 0) && isSameJSON(annotations, object.metadata?.annotations ?? {});
  const unsized = isSame ? [] : [{ from: replicas, to: replicas, because: "annotations or minReadySeconds of the Deployment changed" }];
  return (resizes.length > 0 ? resizes : unsized).map(({ from, to, because }) => ({
    verb: "updateReplicaSet",
    replicaSet: sized(to),
    previousReplicas: from,
    because,
  }));
}
