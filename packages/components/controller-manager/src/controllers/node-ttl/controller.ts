// Tells kubelets how long they may keep secrets and config maps: the longer, the more nodes there are.
// Source: pkg/controller/ttl/ttl_controller.go.
import { objectName, resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";

const TTL_ANNOTATION = "node.alpha.kubernetes.io/ttl";

/** They overlap, so that a cluster at a border does not rewrite all nodes again and again. */
const steps = [
  { min: 0, max: 100, seconds: 0 },
  { min: 90, max: 500, seconds: 15 },
  { min: 450, max: 1_000, seconds: 30 },
  { min: 900, max: 2_000, seconds: 60 },
  { min: 1_800, max: Number.POSITIVE_INFINITY, seconds: 300 },
] as const;

export function ttlSeconds(nodeCount: number, current: number | undefined): number {
  const fitting = fittingSteps(nodeCount);
  return (fitting.find(({ seconds }) => seconds === current) ?? fitting[0])?.seconds ?? 0;
}

const fittingSteps = (nodeCount: number): (typeof steps)[number][] => steps.filter(({ min, max }) => min <= nodeCount && nodeCount <= max);

export function createNodeTTLController(context: ControllerContext): Controller {
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  let nodeCount = 0;
  nodes.addHandler({ onAdd: () => void (nodeCount += 1), onDelete: () => void (nodeCount -= 1) });
  const wantedFor = (node: corev1.Node): number => {
    const text = node.metadata?.annotations?.[TTL_ANNOTATION];
    return ttlSeconds(nodeCount, text === undefined ? undefined : Number(text));
  };
  let seenSteps = "";
  /** A node more or less matters to the others only where it brings the cluster to another step. */
  const onSize = (): readonly string[] => {
    const now = fittingSteps(nodeCount)
      .map(({ seconds }) => seconds)
      .join();
    if (now === seenSteps) return [];
    seenSteps = now;
    return nodes.lister
      .list()
      .filter((node) => node.metadata?.annotations?.[TTL_ANNOTATION] !== String(wantedFor(node)))
      .map(objectName);
  };
  return defineController(context, {
    apiVersion: "v1",
    kind: "Node",
    name: "ttlcontroller",
    component: "ttl-controller",
    resource: resources.nodes,
    watches: [
      watch(nodes, itself, {
        predicate: (_, after) => after !== undefined && after.metadata?.annotations?.[TTL_ANNOTATION] !== String(wantedFor(after)),
      }),
      watch(nodes, onSize, { predicate: (before, after) => before === undefined || after === undefined, batchMs: 1_000 }),
    ],
    observe: (name) => {
      const object = nodes.lister.getByKey(name);
      return object === undefined ? undefined : { object, seconds: wantedFor(object) };
    },
    plan: planNodeTTL,
  });
}

export function planNodeTTL({ object, seconds }: { readonly object: corev1.Node; readonly seconds: number }): Plan {
  if (object.metadata?.annotations?.[TTL_ANNOTATION] === String(seconds)) return {};
  const body = { metadata: { annotations: { [TTL_ANNOTATION]: String(seconds) } } };
  return {
    actions: [{ verb: "patch", type: "merge", resource: resources.nodes, object, body, because: "the TTL depends on the number of nodes" }],
  };
}
