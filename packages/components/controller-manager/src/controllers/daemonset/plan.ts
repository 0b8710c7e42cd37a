// What a DaemonSet does next: one pod on every node that fits. Pure.
//
// DS1. Nodes get what they lack and lose what is too much before anything is updated.
// Source: pkg/controller/daemon/daemon_controller.go syncDaemonSet.
import { compileLabelSelector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Claims, claimActions } from "../../core/owner.js";
import { podCreation, podDeletion } from "../../core/pod-reports.js";
import { nextAvailableInMs } from "../../core/pod-state.js";
import { type RevisionNamed, statusWithoutRevision } from "../../core/template-revisions.js";
import { DAEMON_SET_KIND, daemonPod, fitsOf, isUpdatedPod, nodeOf } from "./daemon-pods.js";
import { type NodeRules, type NodeState, planNode } from "./nodes.js";
import { planRevisions } from "./revisions.js";
import { daemonSetStatus } from "./status.js";
import { planUpdate, surgeOf } from "./update.js";

/** Pods made or deleted in one reconcile. */
const BURST_MAX = 250;

export interface ObservedDaemonSet {
  readonly object: appsv1.DaemonSet;
  readonly pods: Claims<corev1.Pod>;
  readonly revisions: Claims<appsv1.ControllerRevision>;
  readonly nodes: readonly corev1.Node[];
  readonly failedDueMs: NodeRules["failedDueMs"];
  readonly revisionNamed: RevisionNamed;
  readonly nowMs: number;
}

const selectsAll: Plan = {
  events: [
    { type: "Warning", reason: "SelectingAll", message: "This daemon set is selecting all pods. A non-empty selector is required." },
  ],
};

export function planDaemonSet(observed: ObservedDaemonSet): Plan {
  const { object: set, nowMs } = observed;
  if (compileLabelSelector(set.spec?.selector).isEverything) return selectsAll;
  // Its revisions may be gone already: nothing can be said of it.
  if (set.metadata?.deletionTimestamp !== undefined) return {};
  const claiming = [
    ...claimActions(observed.pods, set, { kind: DAEMON_SET_KIND, resource: resources.pods }),
    ...claimActions(observed.revisions, set, { kind: DAEMON_SET_KIND, resource: resources.controllerRevisions }),
  ];
  if (claiming.length > 0) return { actions: claiming };
  const pods = observed.pods.owned;
  const revisions = planRevisions(set, observed.revisions.owned, pods, observed.revisionNamed);
  const rules: NodeRules = {
    allowsSurge: surgeOf(set, 1) > 0,
    minReadySeconds: set.spec?.minReadySeconds ?? 0,
    isUpdated: isUpdatedPod(set, revisions.hash),
    failedDueMs: observed.failedDueMs,
    nowMs,
  };
  const { nodes, deleted } = nodeStates(observed);
  const steps = nodes.map((node) => ({ name: node.name, ...planNode(node, rules) }));
  const stranded = deleted.flatMap((node) => node.pods).filter(({ spec }) => !spec?.nodeName);
  const lacking = steps.filter(({ needsPod }) => needsPod).map(({ name }) => name);
  const managing = podActions(set, revisions.hash, {
    create: { nodes: lacking, because: "the node has no pod of the DaemonSet" },
    remove: { pods: [...steps.flatMap(({ surplus }) => surplus), ...stranded], because: "it should not run on the node, or it terminated" },
  });
  const isUpdating = managing.length === 0 && set.spec?.updateStrategy?.type !== "OnDelete";
  // Until they are collected, the pods of deleted nodes count against maxUnavailable.
  const update = isUpdating ? planUpdate(set, rules.allowsSurge ? nodes : [...deleted, ...nodes], rules) : { surplus: [], surge: [] };
  const because = "the pod template changed";
  const updating = podActions(set, revisions.hash, { create: { nodes: update.surge, because }, remove: { pods: update.surplus, because } });
  const waits = [...steps.map(({ waitMs }) => waitMs), nextAvailableInMs(pods, rules.minReadySeconds, nowMs)].filter(
    (ms) => ms !== undefined,
  );
  const needs = [...managing, ...updating];
  return {
    actions: [...revisions.actions, ...needs, ...revisions.forget.map((action) => ({ ...action, needs }))],
    events: steps.flatMap(({ events }) => events),
    status: (failure) =>
      failure !== undefined && revisions.actions.includes(failure.action)
        ? statusWithoutRevision(set, failure, observed.revisionNamed)
        : daemonSetStatus(set, nodes, rules),
    requeueAfterMs: waits.length === 0 ? undefined : Math.min(...waits),
  };
}

function nodeStates({ object: set, nodes, pods }: ObservedDaemonSet): Record<"nodes" | "deleted", NodeState[]> {
  const fitOf = fitsOf(set);
  const byNode = new Map<string, corev1.Pod[]>();
  for (const pod of pods.owned) {
    const name = nodeOf(pod);
    if (name === undefined || (isPodFinished(pod) && pod.metadata?.deletionTimestamp !== undefined)) continue;
    byNode.set(name, [...(byNode.get(name) ?? []), pod]);
  }
  const states = nodes.map((node) => {
    const name = node.metadata?.name ?? "";
    return { name, fit: fitOf(node), pods: byNode.get(name) ?? [] };
  });
  for (const { name } of states) byNode.delete(name);
  return { nodes: states, deleted: [...byNode].map(([name, left]) => ({ name, fit: { shouldRun: false, mayStay: false }, pods: left })) };
}

function podActions(
  set: appsv1.DaemonSet,
  hash: string,
  {
    create,
    remove,
  }: {
    readonly create: { readonly nodes: readonly string[]; readonly because: string };
    readonly remove: { readonly pods: readonly corev1.Pod[]; readonly because: string };
  },
): Action[] {
  const resource = resources.pods;
  return [
    ...create.nodes.slice(0, BURST_MAX).map((node): Action => {
      const because = `${create.because}: ${node}`;
      // The deletions may free the quota that a creation lacks.
      return { verb: "create", resource, object: daemonPod(set, node, hash), because, report: podCreation, onFailure: "continue" };
    }),
    ...remove.pods.slice(0, BURST_MAX).map((object): Action => {
      return { verb: "delete", resource, object, because: remove.because, report: podDeletion };
    }),
  ];
}
