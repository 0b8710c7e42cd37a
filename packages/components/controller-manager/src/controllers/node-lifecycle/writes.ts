// What is written about a node and its pods. Pure.
//
// NW1. A node is written once per reconcile, on the version that was planned from: its conditions first, and its taints once those show.
// Source: pkg/controller/nodelifecycle, pkg/controller/util/node.

import { formatTime } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { readyCondition } from "../../core/pod-state.js";
import { type Evictions, planNode } from "./plan.js";

export interface ObservedNodeWithPods {
  readonly object: corev1.Node;
  readonly isSilent: boolean;
  readonly evictions: Evictions;
  /** Those to mark as not ready. */
  readonly pods: readonly corev1.Pod[];
  readonly nowMs: number;
}

export function planNodeWrites({ object: node, isSilent, evictions, pods, nowMs }: ObservedNodeWithPods): Plan {
  const now = formatTime(nowMs);
  const { conditions, taints, because } = planNode({ node, isSilent, evictions, now });
  const target = { resource: resources.nodes, because } as const;
  const actions: Action[] = [];
  const labels = betaLabels(node);
  if (conditions !== undefined) {
    const done = { reason: "NodeNotReady", message: `Node ${objectName(node)} status is now: NodeNotReady` };
    const body = { metadata: { resourceVersion: node.metadata?.resourceVersion }, status: { conditions } };
    actions.push({
      ...target,
      verb: "patch",
      type: "strategic",
      subresource: "status",
      object: node,
      body,
      ...(isReady(node) && { report: { done } }),
    });
  } else if (taints !== undefined) {
    const tainted: corev1.Node = { ...node, spec: { ...node.spec, taints: [...taints] } };
    actions.push({ ...target, verb: "update", object: tainted });
  } else if (labels.length > 0) {
    const body = { metadata: { labels: Object.fromEntries(labels) } };
    actions.push({
      ...target,
      verb: "patch",
      type: "strategic",
      object: node,
      body,
      because: "its beta labels differ from the stable ones",
    });
  }
  const marks = planMarks(pods, now);
  return { ...marks, actions: [...actions, ...(marks.actions ?? [])] };
}

/** A pod without the condition does not get one. */
export const needsMark = (pod: corev1.Pod): boolean => (readyCondition(pod)?.status ?? "False") !== "False";

/** Marks the pods as not ready. */
export function planMarks(pods: readonly corev1.Pod[], now: string): Plan {
  const stillReady = pods.filter(needsMark);
  return {
    actions: stillReady.map((pod) => markNotReady(pod, now)),
    // While the API server is unreachable, every node seems silent.
    outcomeEvents: stillReady.map(
      (object): PlannedEvent => ({
        about: { object, apiVersion: "v1", kind: "Pod" },
        type: "Warning",
        reason: "NodeNotReady",
        message: "Node is not ready",
      }),
    ),
  };
}

/** The deprecated labels of the OS and the architecture that do not mirror the stable ones yet. */
function betaLabels({ metadata }: corev1.Node): [string, string][] {
  return ["kubernetes.io/os", "kubernetes.io/arch"].flatMap((key): [string, string][] => {
    const value = metadata?.labels?.[key];
    return value === undefined || metadata?.labels?.[`beta.${key}`] === value ? [] : [[`beta.${key}`, value]];
  });
}

function markNotReady(pod: corev1.Pod, now: string): Action {
  const condition = { ...readyCondition(pod), status: "False", lastTransitionTime: now };
  const body = { status: { conditions: [condition] } };
  const because = "its node is not ready";
  return { verb: "patch", type: "strategic", subresource: "status", resource: resources.pods, object: pod, body, because };
}
