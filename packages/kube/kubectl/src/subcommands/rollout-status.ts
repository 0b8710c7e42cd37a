import type { KubeObject } from "@lenj/client";
import type { appsv1 } from "@lenj/proto/k8s";
import { groupKind } from "../api/resource-types.js";
import { fetchTargets } from "../api/targets.js";
import { fileFlags, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { timedOut } from "./wait.js";

/** A message that starts with "Waiting" means that the rollout is not complete. */
const progressByKind: Readonly<Record<string, (object: KubeObject) => string>> = {
  "Deployment.apps": deploymentProgress,
  "DaemonSet.apps": daemonSetProgress,
  "StatefulSet.apps": statefulSetProgress,
};

export const rolloutStatus: Subcommand = {
  name: "rollout status",
  usage: "TYPE/NAME",
  summary: "Follow a rollout until it is complete",
  flags: {
    ...fileFlags,
    ...selectorFlag,
    "-w, --watch": "wait for the end (default true)",
    "--timeout=DURATION": "how long to wait (default: forever)",
  },
  async run(call) {
    const targets = await fetchTargets(call, call.args, true);
    if (targets.length === 0 && call.errors.length === 0) call.reportNothingFound();
    await call.each(targets, async (target) => {
      const progressOf = progressByKind[groupKind(target.type)];
      if (progressOf === undefined) throw new Error(`no status viewer has been implemented for ${groupKind(target.type)}`);
      const isComplete = await call.api.until(target, call.flags.durationMs("timeout") || Number.POSITIVE_INFINITY, (object) => {
        if (object === undefined) throw new Error("object has been deleted");
        const message = progressOf(object);
        call.print(message);
        return !/^waiting/i.test(message) || !call.flags.is("watch", true);
      });
      if (!isComplete) throw new Error(timedOut);
    });
  },
};

function deploymentProgress({ metadata, spec, status }: appsv1.Deployment): string {
  const { observedGeneration = 0, replicas = 0, updatedReplicas = 0, availableReplicas = 0, conditions = [] } = status ?? {};
  if (observedGeneration < (metadata?.generation ?? 0)) return "Waiting for deployment spec update to be observed...";
  const subject = `deployment "${metadata?.name}"`;
  if (conditions.some(({ reason }) => reason === "ProgressDeadlineExceeded")) throw new Error(`${subject} exceeded its progress deadline`);
  const waiting = `Waiting for ${subject} rollout to finish:`;
  if (updatedReplicas < (spec?.replicas ?? 0))
    return `${waiting} ${updatedReplicas} out of ${spec?.replicas} new replicas have been updated...`;
  if (replicas > updatedReplicas) return `${waiting} ${replicas - updatedReplicas} old replicas are pending termination...`;
  if (availableReplicas < updatedReplicas) return `${waiting} ${availableReplicas} of ${updatedReplicas} updated replicas are available...`;
  return `${subject} successfully rolled out`;
}

function daemonSetProgress({ metadata, spec, status }: appsv1.DaemonSet): string {
  requireRollingUpdate(spec?.updateStrategy?.type);
  const {
    observedGeneration = 0,
    desiredNumberScheduled: desired = 0,
    updatedNumberScheduled: updated = 0,
    numberAvailable = 0,
  } = status ?? {};
  if (observedGeneration < (metadata?.generation ?? 0)) return "Waiting for daemon set spec update to be observed...";
  const waiting = `Waiting for daemon set "${metadata?.name}" rollout to finish:`;
  if (updated < desired) return `${waiting} ${updated} out of ${desired} new pods have been updated...`;
  if (numberAvailable < desired) return `${waiting} ${numberAvailable} of ${desired} updated pods are available...`;
  return `daemon set "${metadata?.name}" successfully rolled out`;
}

function statefulSetProgress({ metadata, spec, status }: appsv1.StatefulSet): string {
  requireRollingUpdate(spec?.updateStrategy?.type);
  const {
    observedGeneration = 0,
    readyReplicas = 0,
    updatedReplicas = 0,
    currentReplicas = 0,
    updateRevision,
    currentRevision,
  } = status ?? {};
  const replicas = spec?.replicas ?? 0;
  if (observedGeneration < (metadata?.generation ?? 1)) return "Waiting for statefulset spec update to be observed...";
  if (readyReplicas < replicas) return `Waiting for ${replicas - readyReplicas} pods to be ready...`;
  if (spec?.updateStrategy?.rollingUpdate !== undefined) {
    const desired = replicas - (spec.updateStrategy.rollingUpdate.partition ?? 0);
    if (updatedReplicas < desired)
      return `Waiting for partitioned roll out to finish: ${updatedReplicas} out of ${desired} new pods have been updated...`;
    return `partitioned roll out complete: ${updatedReplicas} new pods have been updated...`;
  }
  if (updateRevision !== currentRevision)
    return `waiting for statefulset rolling update to complete ${updatedReplicas} pods at revision ${updateRevision}...`;
  return `statefulset rolling update complete ${currentReplicas} pods at revision ${currentRevision}...`;
}

function requireRollingUpdate(strategy: string | undefined): void {
  if (strategy !== "RollingUpdate") throw new Error("rollout status is only available for RollingUpdate strategy type");
}
