// Finds the plans that no operator could pass, because Kubernetes itself remembers a step that the fault hides.
import type { KubeObject } from "@lenj/client";
import { isBuiltInFinalizer, rollsOut } from "./masks.js";
import type { Plan } from "./plan.js";
import type { Stage, Trace } from "./trace.js";

type Workload = KubeObject & {
  status?: Partial<Record<"replicas" | "updatedReplicas" | "currentNumberScheduled" | "updatedNumberScheduled", number>>;
};

const metadataIn = (stage: Stage | undefined, { metadata }: KubeObject): KubeObject["metadata"] =>
  stage?.objects.find((object) => object.metadata?.uid === metadata?.uid)?.metadata;

const hasOldPods = ({ status = {} }: Workload): boolean =>
  (status.updatedReplicas ?? status.updatedNumberScheduled ?? 0) < (status.replicas ?? status.currentNumberScheduled ?? 0);

/** Why the plan is left out. */
export function findObstacle({ kind, step, lastStep }: Plan, { stages }: Trace): string | undefined {
  if (kind === "stale-restart" || step === lastStep) return undefined;
  const before = stages.findLast((stage) => stage.step < step);
  const during = stages.filter((stage) => stage.step >= step && stage.step <= lastStep);
  const hasNewFinalizer = (object: KubeObject): boolean =>
    (object.metadata?.finalizers ?? []).some(
      (name) => !isBuiltInFinalizer(name) && !metadataIn(before, object)?.finalizers?.includes(name),
    );
  if (during.slice(1).some(({ objects }) => objects.some((object) => object.metadata?.deletionTimestamp && hasNewFinalizer(object))))
    return "an object would be deleted before the operator can add its finalizer";
  const missesChange = (object: KubeObject): boolean =>
    metadataIn(before, object)?.generation !== metadataIn(during.at(-2), object)?.generation;
  if (during.at(-1)?.objects.some((object) => rollsOut(object) && hasOldPods(object) && missesChange(object)))
    return "an unfinished rollout would lack the pods of the missed step";
  return undefined;
}
