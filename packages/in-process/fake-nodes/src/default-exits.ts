// Which containers on a fake node complete although their pod's behaviour names no exit. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import { behaviourOfContainer, type ContainerExit, type PodBehaviour } from "./behaviour.js";

const completion: ContainerExit = { afterMs: 1_000, code: 0 };

/** Adds a successful exit for each container that an ordinary chart or operator waits for. Explicit exits are kept. */
export function withDefaultExits(pod: corev1.Pod, behaviour: PodBehaviour): PodBehaviour {
  const { initContainers = [], containers = [] } = pod.spec ?? {};
  // A behaviour that scripts the exit or the failure of one container describes the pod's whole run.
  const isScripted = containers.some(({ name }) => {
    const { exit, fails } = behaviourOfContainer(behaviour, name);
    return exit !== undefined || fails !== undefined;
  });
  const completing = [
    ...initContainers.filter(({ restartPolicy }) => restartPolicy !== "Always"),
    ...(runsToCompletion(pod) && !isScripted ? containers : []),
  ].filter(({ name }) => behaviourOfContainer(behaviour, name).exit === undefined);
  if (completing.length === 0) return behaviour;
  const exits = completing.map(({ name }) => [name, { ...behaviour.containers?.[name], exit: completion }] as const);
  return { ...behaviour, containers: { ...behaviour.containers, ...Object.fromEntries(exits) } };
}

/** `restartPolicy` alone does not tell: operators run servers as pods with `Never` and replace those pods themselves. */
function runsToCompletion({ metadata, spec }: corev1.Pod): boolean {
  if ((spec?.restartPolicy ?? "Always") === "Always") return false;
  const isOfJob = metadata?.ownerReferences?.some(({ apiVersion, kind }) => apiVersion === "batch/v1" && kind === "Job") === true;
  return isOfJob || metadata?.annotations?.["helm.sh/hook"] !== undefined;
}
