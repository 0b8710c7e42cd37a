// The annotation with which old clients ask for a rollback. Pure. Source: pkg/controller/deployment/rollback.go.
import { resources } from "@lenj/client";
import type { Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { appsv1 } from "@lenj/proto/k8s";
import { findNewReplicaSet, HASH_LABEL, isInherited, nextRevision, parseRevision, ROLLBACK_TO, revisionOf } from "./replica-sets.js";

/** Undefined: none is asked for, or the Deployment is paused or being deleted. */
export function rollbackTarget(deployment: appsv1.Deployment): bigint | undefined {
  return deployment.spec?.paused !== true && deployment.metadata?.deletionTimestamp === undefined ? askedRevision(deployment) : undefined;
}

export const askedRevision = ({ metadata }: appsv1.Deployment): bigint | undefined => parseRevision(metadata?.annotations?.[ROLLBACK_TO]);

/** The current template gets its ReplicaSet first, and so stays in the history. */
export function planRollback(deployment: appsv1.Deployment, replicaSets: readonly appsv1.ReplicaSet[]): Plan | undefined {
  const asked = rollbackTarget(deployment);
  const current = asked === undefined ? undefined : findNewReplicaSet(deployment, replicaSets);
  if (current === undefined) return undefined;
  const { name = "" } = deployment.metadata ?? {};
  const { [ROLLBACK_TO]: __, ...annotations } = deployment.metadata?.annotations ?? {};
  const update = (event: PlannedEvent, next: appsv1.Deployment = deployment, kept = annotations): Plan => {
    const object = { ...next, metadata: { ...next.metadata, annotations: kept } };
    return {
      actions: [{ verb: "update", resource: resources.deployments, object, because: `${ROLLBACK_TO} is set` }],
      outcomeEvents: [event],
    };
  };
  const refuse = (reason: string, message: string): Plan => update({ type: "Warning", reason, message });
  // Zero means the revision before the current one.
  const revision = asked || nextRevision(replicaSets.filter((replicaSet) => replicaSet !== current)) - 1n;
  if (revision === 0n) return refuse("DeploymentRollbackRevisionNotFound", "Unable to find last revision.");
  const target = replicaSets.find((replicaSet) => revisionOf(replicaSet) === revision);
  if (target === undefined) return refuse("DeploymentRollbackRevisionNotFound", "Unable to find the revision to rollback to.");
  if (findNewReplicaSet(deployment, [target]) !== undefined)
    return refuse(
      "DeploymentRollbackTemplateUnchanged",
      `The rollback revision contains the same template as current deployment "${name}"`,
    );
  const template = target.spec?.template ?? {};
  const { [HASH_LABEL]: _, ...labels } = template.metadata?.labels ?? {};
  const spec = { ...deployment.spec, template: { ...template, metadata: { ...template.metadata, labels } } } as appsv1.DeploymentSpec;
  return update(
    { type: "Normal", reason: "DeploymentRollback", message: `Rolled back deployment "${name}" to revision ${revision}` },
    { ...deployment, spec },
    Object.fromEntries([
      ...Object.entries(annotations).filter(([key]) => !isInherited(key)),
      ...Object.entries(target.metadata?.annotations ?? {}).filter(([key]) => isInherited(key)),
    ]),
  );
}
