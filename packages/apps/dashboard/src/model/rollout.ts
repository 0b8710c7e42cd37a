// Restarts and rollbacks of workloads. Pure.
import { controllerOf } from "@lenj/client/object-state";
import { argumentsOf, createdMsOf, type ObjectRef } from "./object-ref.js";
import { imagesOf, revisionNumberOf, type Workload } from "./workloads.js";

export const rollingKinds: readonly string[] = ["Deployment.apps", "StatefulSet.apps", "DaemonSet.apps"];

export interface Rollout {
  readonly target: ObjectRef;
  /** The revision to roll back to. Without it, the workload restarts. */
  readonly revision?: number;
}

export interface HistoryEntry {
  readonly number: number;
  readonly images: string;
  readonly changeCause: string | undefined;
  readonly createdMs: number;
}

export const rolloutArguments = ({ target, revision }: Rollout): string[] => [
  "rollout",
  revision === undefined ? "restart" : "undo",
  ...argumentsOf(target).split(" "),
  ...(revision === undefined ? [] : [`--to-revision=${revision}`]),
];

/** From ReplicaSets or ControllerRevisions. The first entry is the current revision. */
export const historyOf = (ownerUID: string | undefined, revisions: readonly Workload[]): HistoryEntry[] =>
  revisions
    .filter((one) => controllerOf(one)?.uid === ownerUID)
    .map((one) => ({
      number: revisionNumberOf(one) || 0,
      images: imagesOf((one.data ?? one).spec?.template?.spec),
      changeCause: one.metadata?.annotations?.["kubernetes.io/change-cause"],
      createdMs: createdMsOf(one),
    }))
    .filter(({ number }) => number > 0)
    .sort((a, b) => b.number - a.number);
