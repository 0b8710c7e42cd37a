// What the dashboard offers to somebody who has chosen nothing yet. Pure.

import type { LabStatus } from "@lenj/lab";
import { type Action, faultAction } from "./actions.js";
import type { TreeNode } from "./workloads.js";

/** The Deployment that the dashboard makes on request. */
export const demonstration = { name: "hello", image: "lenj.local/web:1" } as const;
/** Pods for each node, and for all together. */
const podsPerNode = 4;
const podsMax = 40;

export function demonstrations(status: LabStatus, nodes: number, workloads: readonly TreeNode[]): Action[] {
  const { name, image } = demonstration;
  const leader = status.processes.find(({ role }) => role === "leader")?.name;
  const on = status.nodes.findLast(({ power, ready }) => power === "on" && ready)?.name;
  const isThere = workloads.some(({ ref }) => ref.kind === "Deployment" && ref.namespace === "default" && ref.name === name);
  const replicas = String(Math.min(podsMax, Math.max(1, nodes) * podsPerNode));
  return [
    { label: "Follow a write through the cluster", command: "kubectl create configmap life-of-a-write", path: "/write", parameters: {} },
    { label: "Follow a pod from creation to Ready", command: `kubectl run ${name}-pod --image=${image}`, path: "/pod", parameters: {} },
    isThere
      ? { label: "Remove the Deployment", command: `kubectl delete deployment ${name}`, path: "/deployment/delete", parameters: {} }
      : {
          label: "Run a Deployment",
          command: `kubectl create deployment ${name} --image=${image} --replicas=${replicas}`,
          path: "/deployment",
          parameters: { replicas },
        },
    ...(leader === undefined ? [] : [faultAction("Kill the store's leader", "kill", leader)]),
    ...(on === undefined ? [] : [faultAction("Power off a node", "power-off", on)]),
  ];
}
