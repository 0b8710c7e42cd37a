// Which pods nobody will clean up any more. Pure.
//
// PG1. A pod that goes before it has ended counts as failed from then on: no kubelet is left to say so, and its owner has to know.
// Source: pkg/controller/podgc/gc_controller.go.

import { formatTime } from "@lenj/apimachinery";
import { compareStrings, defined } from "@lenj/base";
import { isPodFinished, isReady } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";

const OUT_OF_SERVICE = "node.kubernetes.io/out-of-service";

export interface ObservedPods {
  readonly pods: readonly corev1.Pod[];
  /** By name. */
  readonly nodes: ReadonlyMap<string, corev1.Node>;
  /** Nodes that have been missing for the quarantine time. */
  readonly goneNodes: ReadonlySet<string>;
  /** Finished pods past this number go, oldest first; 0: none does. */
  readonly terminatedMax: number;
  readonly nowMs: number;
}

export interface Collected {
  readonly pod: corev1.Pod;
  readonly because: string;
  /** PG1. Undefined: it has ended. */
  readonly status?: corev1.PodStatus;
}

export function planCollection({ pods, nodes, goneNodes, terminatedMax, nowMs }: ObservedPods): Collected[] {
  const excess = terminatedMax > 0 ? [...pods.filter(isPodFinished)].sort(compareForRemoval).slice(0, -terminatedMax) : [];
  const isTerminating = ({ metadata }: corev1.Pod): boolean => metadata?.deletionTimestamp !== undefined;
  const collected = new Map<corev1.Pod, Collected>();
  const collect = (some: readonly corev1.Pod[], because: string, condition?: corev1.PodCondition): void => {
    for (const pod of some) {
      const generation = defined({ observedGeneration: pod.metadata?.generation });
      const known = pod.status?.conditions?.find(({ type, status }) => type === condition?.type && status === condition.status);
      const since = defined({ lastTransitionTime: known?.lastTransitionTime });
      const status = {
        phase: "Failed",
        ...generation,
        ...(condition && { conditions: [{ ...condition, ...since, ...generation }] }),
      } satisfies corev1.PodStatus;
      if (!collected.has(pod)) collected.set(pod, { pod, because, ...(!isPodFinished(pod) && { status }) });
    }
  };
  collect(excess, `more than ${terminatedMax} pods have finished`);
  collect(
    pods.filter((pod) => isTerminating(pod) && isOutOfService(nodes.get(pod.spec?.nodeName ?? ""))),
    "it is being deleted and its node is out of service",
  );
  collect(
    pods.filter((pod) => goneNodes.has(pod.spec?.nodeName ?? "")),
    "its node is gone",
    {
      type: "DisruptionTarget",
      status: "True",
      reason: "DeletionByPodGC",
      message: "PodGC: node no longer exists",
      lastTransitionTime: formatTime(nowMs),
    },
  );
  collect(
    pods.filter((pod) => isTerminating(pod) && !pod.spec?.nodeName),
    "it is being deleted and has no node",
  );
  return [...collected.values()];
}

/** Nodes that pods name and that do not exist. */
export function missingNodes({ pods, nodes }: Pick<ObservedPods, "pods" | "nodes">): Set<string> {
  return new Set(pods.flatMap((pod) => (pod.spec?.nodeName && !nodes.has(pod.spec.nodeName) ? [pod.spec.nodeName] : [])));
}

/** An administrator says by the taint that the node is off for good; a node that is ready is not. */
function isOutOfService(node: corev1.Node | undefined): boolean {
  return !isReady(node) && node?.spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true;
}

/** Evicted pods first: they tell least. Then by age. */
function compareForRemoval(a: corev1.Pod, b: corev1.Pod): number {
  const keyOf = ({ metadata, status }: corev1.Pod): string =>
    [status?.phase === "Failed" && status.reason === "Evicted" ? 0 : 1, metadata?.creationTimestamp ?? "", metadata?.name ?? ""].join(" ");
  return compareStrings(keyOf(a), keyOf(b));
}
