// Everything that is to do for a Deployment: claims, ReplicaSets, status and events. Pure.
//
// DW1. Claims change the versions that all else would be written on: it is planned when they are through.
// DW2. Where somebody else's ReplicaSet has the name that ours would get, the collision is counted: that gives the next try another one.
import { compileLabelSelector } from "@lenj/apimachinery";
import { type GroupVersionResource, isAlreadyExists, isApiError, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { Action, ActionFailure, Plan } from "@lenj/controller-runtime";
import type { appsv1 } from "@lenj/proto/k8s";
import { type Claims, claimActions } from "../../core/owner.js";
import { type DeploymentAction, type ObservedDeployment, planDeployment } from "./plan.js";
import { DEPLOYMENT_KIND, findNewReplicaSet, isRolling, REVISION } from "./replica-sets.js";
import { planRollback } from "./rollback.js";
import { deadlineSeconds, withCondition } from "./status.js";

export interface ObservedRollout extends Pick<ObservedDeployment, "podsOf" | "emulation" | "nowMs"> {
  readonly object: appsv1.Deployment;
  readonly claims: Claims<appsv1.ReplicaSet>;
  /** The ReplicaSet of this name in the Deployment's namespace, whoever's it is. */
  readonly replicaSetNamed: (name: string) => appsv1.ReplicaSet | undefined;
}

const resource: GroupVersionResource = resources.replicaSets;
const selectsAll: Plan = {
  events: [
    { type: "Warning", reason: "SelectingAll", message: "This deployment is selecting all pods. A non-empty selector is required." },
  ],
};

export function planRollout(observed: ObservedRollout): Plan {
  const { object: deployment, claims, podsOf, emulation, nowMs } = observed;
  if (compileLabelSelector(deployment.spec?.selector).isEverything) return selectsAll;
  const claiming = claimActions(claims, deployment, { kind: DEPLOYMENT_KIND, resource });
  if (claiming.length > 0) return { actions: claiming };
  const rollback = planRollback(deployment, claims.owned);
  if (rollback !== undefined) return rollback;
  const plan = planDeployment({ deployment, replicaSets: claims.owned, podsOf, emulation, nowMs });
  // A rolling update whose old ReplicaSet cannot be scaled down still reports its status.
  const isOfOld = ({ action }: ActionFailure): boolean =>
    action.verb === "update" && isRolling(deployment) && findNewReplicaSet(deployment, [action.object as appsv1.ReplicaSet]) === undefined;
  return {
    actions: plan.actions.map(writeFor),
    status: (failure) => (failure === undefined || isOfOld(failure) ? plan.status : statusAfter(failure, observed)),
    ...(plan.revision !== undefined && { annotations: { [REVISION]: plan.revision } }),
    requeueAfterMs: plan.requeueAfterMs,
  };
}

function writeFor(action: DeploymentAction): Action {
  const { replicaSet: object, because } = action;
  if (action.verb === "deleteReplicaSet") return { verb: "delete", resource, object, because };
  if (action.verb === "updateReplicaSet")
    return { verb: "update", resource, object, because, report: scalingReport(object, action.previousReplicas) };
  const failed = { reason: "ReplicaSetCreateError", text: `Failed to create new replica set "${object.metadata?.name ?? ""}": ` };
  return { verb: "create", resource, object, because, report: { ...scalingReport(object, 0), failed } };
}

function scalingReport({ metadata, spec }: appsv1.ReplicaSet, previous: number): NonNullable<Action["report"]> {
  const replicas = spec?.replicas ?? 0;
  if (replicas === previous) return {};
  const direction = replicas > previous ? "up" : "down";
  const message = `Scaled ${direction} replica set ${metadata?.name ?? ""} from ${previous} to ${replicas}`;
  return { done: { reason: "ScalingReplicaSet", message } };
}

function statusAfter({ action, error }: ActionFailure, observed: ObservedRollout): appsv1.DeploymentStatus | undefined {
  const { object: deployment, replicaSetNamed, nowMs } = observed;
  const { status } = deployment;
  if (action.verb !== "create" || !isApiError(error)) return undefined;
  const message = `${action.report?.failed?.text ?? ""}${error.message}`;
  if (isAlreadyExists(error)) {
    const existing = replicaSetNamed(action.object.metadata?.name ?? "");
    const isOurs =
      controllerOf(existing ?? {})?.uid === deployment.metadata?.uid &&
      findNewReplicaSet(deployment, existing ? [existing] : []) !== undefined;
    return existing === undefined || isOurs ? undefined : { ...status, collisionCount: (status?.collisionCount ?? 0) + 1 };
  }
  if (deadlineSeconds(deployment) === undefined) return undefined;
  const condition = { type: "Progressing", status: "False", reason: "ReplicaSetCreateError", message } as const;
  return { ...status, conditions: withCondition(status?.conditions ?? [], condition, nowMs) };
}
