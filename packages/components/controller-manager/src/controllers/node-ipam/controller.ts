// Node IPAM controller: gives every node its part of the cluster's pod address range.
//
// IP1. No two nodes have the same range: what existing nodes have is marked before the first allocation, and nothing else happens within one.
// IP2. A range given to a node is never changed, which the api-server refuses; it is free again when the node is gone.
// IP3. What was meant for a node stays with it until it has a range: a write whose answer was lost may have taken effect.
// Source: pkg/controller/nodeipam/ipam/range_allocator.go.
import { objectName, resources } from "@lenj/client";
import { defineController, itself, type Plan, type PlannedEvent, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { CIDRSet } from "./cidr-set.js";

export function createNodeIPAMController(context: ControllerContext): Controller {
  const { config } = context;
  const sets = config.clusterCIDRs.map(
    (cidr) => new CIDRSet(cidr, cidr.includes(":") ? config.nodeCIDRMaskSizeIPv6 : config.nodeCIDRMaskSize),
  );
  for (const set of sets) for (const range of config.serviceCIDRs) set.occupy(range);
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  const rangesOf = (node: corev1.Node): readonly string[] =>
    node.spec?.podCIDRs ?? (node.spec?.podCIDR === undefined || node.spec.podCIDR === "" ? [] : [node.spec.podCIDR]);
  const occupy = (node: corev1.Node): void => rangesOf(node).forEach((range) => sets.forEach((set) => set.occupy(range)));
  /** Ranges meant for nodes that have none yet, by node. */
  const meant = new Map<string, readonly string[]>();
  const release = (ranges: readonly string[]): void => ranges.forEach((range) => sets.forEach((set) => set.release(range)));
  /** Undefined: a set has nothing left. */
  const allocate = (): readonly string[] | undefined => {
    const ranges = sets.flatMap((set) => set.allocate() ?? []);
    if (ranges.length === sets.length) return ranges;
    release(ranges);
    return undefined;
  };
  const settle = (node: corev1.Node): void => {
    const ranges = rangesOf(node);
    if (ranges.length === 0) return;
    const name = node.metadata?.name ?? "";
    release((meant.get(name) ?? []).filter((range) => !ranges.includes(range)));
    meant.delete(name);
    occupy(node);
  };
  // Before the controller's own handlers: what is taken is known when a node's turn comes.
  nodes.addHandler({
    onAdd: settle,
    onUpdate: (_, node) => settle(node),
    onDelete: (node) => {
      const name = node.metadata?.name ?? "";
      release([...rangesOf(node), ...(meant.get(name) ?? [])]);
      meant.delete(name);
    },
  });
  return defineController(context, {
    name: "node_ipam",
    component: "cidrAllocator",
    workers: 30,
    resource: resources.nodes,
    apiVersion: "v1",
    kind: "Node",
    watches: [watch(nodes, (node) => (rangesOf(node).length === 0 ? itself(node) : []))],
    observe: (name) => {
      const object = nodes.lister.getByKey(name);
      if (object === undefined || object.metadata?.deletionTimestamp !== undefined || rangesOf(object).length > 0) return undefined;
      const ranges = meant.get(name) ?? allocate();
      if (ranges !== undefined) meant.set(name, ranges);
      return { object, ranges };
    },
    plan: planRanges,
  });
}

function planRanges({ object, ranges }: { readonly object: corev1.Node; readonly ranges: readonly string[] | undefined }): Plan {
  const eventsOf = (reason: string): PlannedEvent[] => [
    { type: "Normal", reason, message: `Node ${objectName(object)} status is now: ${reason}` },
  ];
  if (ranges === undefined) {
    return {
      events: eventsOf("CIDRNotAvailable"),
      problem: "failed to allocate cidr: CIDR allocation failed; there are no remaining CIDRs left to allocate in the accepted range",
    };
  }
  const body = { spec: { podCIDR: ranges[0], podCIDRs: ranges } };
  return {
    actions: [{ verb: "patch", type: "merge", resource: resources.nodes, object, body, because: "it has no pod CIDR" }],
    failureEvents: () => eventsOf("CIDRAssignmentFailed"),
  };
}
