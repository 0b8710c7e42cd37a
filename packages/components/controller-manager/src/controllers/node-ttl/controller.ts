// Tells kubelets how long they may keep secrets and config maps: the longer, the more nodes there are.
// Source: pkg/controller/ttl/ttl_controller.go.
import { resources } from "@lenj/client";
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

export function createNodeTTLController(context: ControllerContext): Controller {
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  let [nodeCount, position] = [0, 0];
  const stepNow = (): (typeof steps)[number] => steps[position] ?? steps[0];
  nodes.addHandler({
    onAdd: () => void (position += Number(++nodeCount > stepNow().max)),
    onDelete: () => void (position -= Number(--nodeCount < stepNow().min)),
  });
  return defineController(context, {
    apiVersion: "v1",
    kind: "Node",
    name: "ttlcontroller",
    component: "ttl-controller",
    resource: resources.nodes,
    workers: 5,
    // As upstream, a node gets a new value only with its next change.
    watches: [
      watch(nodes, itself, { predicate: (_, after) => after?.metadata?.annotations?.[TTL_ANNOTATION] !== String(stepNow().seconds) }),
    ],
    observe: (name) => {
      const object = nodes.lister.getByKey(name);
      return object === undefined ? undefined : { object, seconds: stepNow().seconds };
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
