import type { KubeObject } from "@lenj/client";
import type { appsv1 } from "@lenj/proto/k8s";
import { groupKind } from "../api/resource-types.js";
import { fetchTargets } from "../api/targets.js";
import { fileFlags, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { timedOut } from "./wait.js";

type Progress = readonly [isComplete: boolean, message: string];

const progressByKind: Readonly<Record<string, (object: KubeObject) => Progress>> = {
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
        const [isDone, message] = progressOf(object);
        call.print(message);
        return isDone || !call.flags.is("watch", true);
      });
      if (!isComplete) throw new Error(timedOut);
    });
  },
};

function deploymentProgress({ metadata, spec, status }: appsv1.Deployment): Progress {
  const { observedGeneration = 0, replicas = 0, updatedReplicas = 0, availableReplicas = 0, conditions = [] } = status ?? {};
  if (observedGeneration < (metadata?.generation ?? 0)) return [false, "Waiting for deployment spec update to be observed..."];
  const subject = `deployment "${metadata?.name}"`;
  if (conditions.some(({ reason }) => reason === "ProgressDeadlineExceeded")) throw new Error(`${subject} exceeded its progress deadline`);
  const waiting = `Waiting for ${subject} rollout to finish:`;
  if (updatedReplicas < (spec?.replicas ?? 0))
    return [false, `${waiting} ${updatedReplicas} out of ${spec?.replicas} new replicas have been updated...`];
  if (replicas > updatedReplicas) return [false, `${waiting} ${replicas - updatedReplicas} old replicas are pending termination...`];
  if (availableReplicas < updatedReplicas)
    return [false, `${waiting} ${availableReplicas} of ${updatedReplicas} updated replicas are available...`];
  return [true, `${subject} successfully rolled out`];
}

function daemonSetProgress({ metadata, spec, status }: appsv1.DaemonSet): Progress {
  requireRollingUpdate(spec?.updateStrategy?.type);
  const {
    observedGeneration = 0,
    desiredNumberScheduled: desired = 0,
    updatedNumberScheduled: updated = 0,
    numberAvailable = 0,
  } = status ?? {};
  if (observedGeneration < (metadata?.generation ?? 0)) return [false, "Waiting for daemon set spec update to be observed..."];
  const waiting = `Waiting for daemon set "${metadata?.name}" rollout to finish:`;
  if (updated < desired) return [false, `${waiting} ${updated} out of ${desired} new pods have been updated...`];
  if (numberAvailable < desired) return [false, `${waiting} ${numberAvailable} of ${desired} updated pods are available...`];
  return [true, `daemon set "${metadata?.name}" successfully rolled out`];
}

function statefulSetProgress({ metadata, spec, status }: appsv1.StatefulSet): Progress {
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
  if (observedGeneration < (metadata?.generation ?? 1)) return [false, "Waiting for statefulset spec update to be observed..."];
  if (readyReplicas < replicas) return [false, `Waiting for ${replicas - readyReplicas} pods to be ready...`];
  if (spec?.updateStrategy?.rollingUpdate !== undefined) {
    const desired = replicas - (spec.updateStrategy.rollingUpdate.partition ?? 0);
    if (updatedReplicas < desired)
      return [false, `Waiting for partitioned roll out to finish: ${updatedReplicas} out of ${desired} new pods have been updated...`];
    return [true, `partitioned roll out complete: ${updatedReplicas} new pods have been updated...`];
  }
  if (updateRevision !== currentRevision)
    return [false, `waiting for statefulset rolling update to complete ${updatedReplicas} pods at revision ${updateRevision}...`];
  return [true, `statefulset rolling update complete ${currentReplicas} pods at revision ${currentRevision}...`];
}

function requireRollingUpdate(strategy: string | undefined): void {
  if (strategy !== "RollingUpdate") throw new Error("rollout status is only available for RollingUpdate strategy type");
}
