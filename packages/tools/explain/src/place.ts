// What if: the scheduler's own decisions on a cluster that nobody has to touch. Pure.
//
// PL1. Each pod is placed beside those before it, and finds their volumes and devices taken.
// PL2. A pod that has to leave its node, for a taint or for a more important one, is placed anew where its owner would make it again.
import { findUntolerated } from "@lenj/api/node-selection";
import type { Random } from "@lenj/base";
import { objectName, resources } from "@lenj/client";
import type { appsv1, corev1, policyv1 } from "@lenj/proto/k8s";
import {
  createNodeInfo,
  type NodeInfo,
  type NodeSnapshot,
  placePod,
  planPreemption,
  preemptionObstacle,
  priorityOf,
  schedulePod,
} from "@lenj/scheduler-framework";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import type { Cause } from "./cause.js";
import { daemonSetFit } from "./daemon-set.js";
import { isLive, whyHeldBack, whyUnscheduled } from "./pod.js";
import { snapshotOf, type Taken } from "./scheduler-view.js";
import type { ClusterView } from "./view.js";

/** Places every pod that has no node, the important first. */
export function placeAll(view: ClusterView, random: Random): Cause[] {
  return [...new Placing(view, random).run(), ...unplacedCauses(view)];
}

/** Pods that will not run, although the scheduler never refuses them. */
function unplacedCauses(view: ClusterView): Cause[] {
  const nodes = new Set(view.list(resources.nodes).map(({ metadata }) => metadata?.name));
  const stranded = view
    .list<corev1.Pod>(resources.pods)
    .filter((pod) => isLive(pod) && pod.spec?.nodeName && !nodes.has(pod.spec.nodeName));
  return [
    ...stranded.map((pod) => ({
      code: "missing" as const,
      text: `pod ${objectName(pod)} names the node ${pod.spec?.nodeName ?? ""}, which is in no file`,
    })),
    ...view.list<appsv1.DaemonSet>(resources.daemonSets).flatMap((set) => {
      const { desired, causes } = daemonSetFit(set, view);
      return desired === 0 ? [{ code: "unfit" as const, text: `daemonset ${objectName(set)} fits no node`, causes }] : [];
    }),
  ];
}

class Placing {
  readonly #taken: Taken = { volumes: new Set(), devices: [] };
  readonly #causes: Cause[] = [];
  /** The important first. */
  readonly #waiting: corev1.Pod[];
  #snapshot: NodeSnapshot;

  constructor(
    readonly view: ClusterView,
    readonly random: Random,
  ) {
    // Room that is kept for a pod is not counted: the pod itself comes before all whom it is kept from.
    this.#snapshot = { ...snapshotOf(view, this.#taken), nominated: new Map() };
    this.#waiting = view
      .list<corev1.Pod>(resources.pods)
      .filter((pod) => !pod.spec?.nodeName && isLive(pod))
      .sort(importantFirst);
  }

  run(): Cause[] {
    for (const { name, taints, pods } of this.#snapshot.nodes)
      for (const { pod } of pods) {
        const taint = findUntolerated(taints, lastingTolerations(pod), ["NoExecute"]);
        if (taint !== undefined) this.#causes.push(this.#evict(pod, name, `for the taint ${taint.key}:NoExecute`));
      }
    for (let pod = this.#waiting.shift(); pod !== undefined; pod = this.#waiting.shift())
      this.#causes.push(whyHeldBack(pod) ?? this.#place(pod));
    return this.#causes;
  }

  #place(pod: corev1.Pod): Cause {
    const placed = placePod(pod);
    const about = `pod ${objectName(pod)}`;
    const decision = schedulePod(placed, this.#snapshot, defaultPlugins, { random: this.random, startOffset: 0 });
    if (decision.outcome === "placed") {
      this.#bind(pod, decision.node);
      return { code: "placement", text: `${about} is scheduled on ${decision.node} (feasible nodes: ${decision.feasible})` };
    }
    const budgets = this.view.list<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets);
    const mayPreempt = preemptionObstacle(pod, false) === undefined;
    const plan = mayPreempt ? planPreemption(placed, this.#snapshot, decision.rejections, defaultPlugins, budgets) : undefined;
    if (plan === undefined) return whyUnscheduled(pod, this.view, this.#snapshot);
    const causes = plan.victims.map((victim) => this.#evict(victim, plan.node, "by preemption"));
    this.#bind(pod, plan.node);
    return { code: "placement", text: `${about} is scheduled on ${plan.node} after preemption`, causes };
  }

  /** PL1. */
  #bind(pod: corev1.Pod, nodeName: string): void {
    const placed = placePod({ ...pod, spec: { containers: [], ...pod.spec, nodeName } });
    const node = this.#snapshot.nodes.find(({ name }) => name === nodeName) as NodeInfo;
    for (const { volumes, devices } of defaultPlugins.flatMap((plugin) => plugin.prepare?.(placed, node, this.#snapshot) ?? [])) {
      for (const { metadata } of volumes) if (!metadata?.namespace) this.#taken.volumes.add(metadata?.name ?? "");
      this.#taken.devices.push(...[...(devices?.values() ?? [])].flat());
    }
    this.#changePods(nodeName, (pods) => [...pods, placed]);
  }

  /** PL2. */
  #evict(pod: corev1.Pod, node: string, why: string): Cause {
    this.#changePods(node, (pods) => pods.filter((other) => other.pod !== pod));
    const owner = pod.metadata?.ownerReferences?.find(({ controller }) => controller === true);
    const isMadeAgain = owner !== undefined && owner.kind !== "DaemonSet" && owner.kind !== "Node";
    if (isMadeAgain) {
      const { nodeName: _, ...spec } = pod.spec ?? { containers: [] };
      const { creationTimestamp: __, ...metadata } = pod.metadata ?? {};
      this.#waiting.push({ metadata, spec });
      this.#waiting.sort(importantFirst);
    }
    return {
      code: "placement",
      text: `pod ${objectName(pod)} is evicted from ${node} ${why}${isMadeAgain ? "" : ", and is not recreated on another node"}`,
    };
  }

  #changePods(nodeName: string, change: (pods: NodeInfo["pods"]) => NodeInfo["pods"]): void {
    const nodes = this.#snapshot.nodes.map((info) => (info.name === nodeName ? createNodeInfo(info.node, change(info.pods)) : info));
    this.#snapshot = { ...this.#snapshot, nodes };
  }
}

const importantFirst = (a: corev1.Pod, b: corev1.Pod): number => priorityOf(b) - priorityOf(a);

const lastingTolerations = ({ spec }: corev1.Pod): corev1.Toleration[] =>
  (spec?.tolerations ?? []).filter(({ tolerationSeconds }) => tolerationSeconds === undefined);
