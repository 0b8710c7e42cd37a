import type { PodBehaviour } from "@lenj/cluster/fake-node";
import type { corev1 } from "@lenj/proto/k8s";
import { ownerOf } from "../checkers/facts.js";
import type { Environment } from "./environment.js";

export const nodeMemoryBytes = 8 * 2 ** 30;
const failedPerMille = 100;

/** What a pod does on a node: those of Jobs end, a few of them badly, and now and then one takes more memory than there is. */
export function behaviourOn(node: string, pod: corev1.Pod, { hungryNodes, loop }: Environment): PodBehaviour {
  const greed = hungryNodes.delete(node) ? { usage: { memoryBytes: nodeMemoryBytes } } : {};
  if (ownerOf(pod)?.kind !== "Job") return greed;
  return { ...greed, exit: { afterMs: 2_000, code: loop.chance(failedPerMille) ? 1 : 0 } };
}
