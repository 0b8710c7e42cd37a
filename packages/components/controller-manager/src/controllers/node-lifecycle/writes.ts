// What is written about a node and its pods. Pure.
//
// NW1. Taints go first: they are a list that others change, too, and only the version that the plan was made on may be replaced.

import { formatTime } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { readyCondition } from "../../core/pod-state.js";
import { type Evictions, planNode } from "./plan.js";

export interface ObservedNodeWithPods {
  readonly object: corev1.Node;
  readonly isSilent: boolean;
  readonly evictions: Evictions;
  /** Those bound to it. */
  readonly pods: readonly corev1.Pod[];
  readonly nowMs: number;
}

export function planNodeWrites({ object: node, isSilent, evictions, pods, nowMs }: ObservedNodeWithPods): Plan {
  const now = formatTime(nowMs);
  const { conditions, taints, isReady, because } = planNode({ node, isSilent, evictions, now });
  const target = { resource: resources.nodes, because } as const;
  const actions: Action[] = [];
  if (taints !== undefined) {
    const tainted: corev1.Node = { ...node, spec: { ...node.spec, taints: [...taints] } };
    actions.push({ ...target, verb: "update", object: tainted });
  }
  if (conditions !== undefined) {
    const report = { done: { reason: "NodeNotReady", message: `Node ${objectName(node)} status is now: NodeNotReady` } };
    actions.push({
      ...target,
      verb: "patch",
      type: "strategic",
      subresource: "status",
      object: node,
      body: { status: { conditions } },
      report,
    });
  }
  const stillReady = isReady ? [] : pods.filter((pod) => readyCondition(pod)?.status === "True");
  return {
    actions: [...actions, ...stillReady.map((pod) => markNotReady(pod, now))],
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

function markNotReady(pod: corev1.Pod, now: string): Action {
  const condition = { ...readyCondition(pod), status: "False", lastTransitionTime: now };
  const body = { status: { conditions: [condition] } };
  const because = "its node is not ready";
  return { verb: "patch", type: "strategic", subresource: "status", resource: resources.pods, object: pod, body, because };
}
