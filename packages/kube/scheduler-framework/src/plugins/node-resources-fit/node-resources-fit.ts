import { hasChange } from "@lenj/component-base/emulation";
import { fieldsOf } from "../../config/configuration-fields.js";
import type { Plugin } from "../../core/framework.js";
import type { NodeSnapshot } from "../../core/node-snapshot.js";
import { fitHints } from "./hints.js";
import { leastAllocated, parseStrategy, scoreResources } from "./scoring-strategy.js";

/** The node has what the pod asks for; among those that do, the emptier one is better, unless another strategy is wanted. */
export const nodeResourcesFit = createNodeResourcesFit();

/** From NodeResourcesFitArgs of the configuration file. */
export function parseNodeResourcesFit(args: unknown, path: string): Plugin {
  const fields = fieldsOf(args, path, ["apiVersion", "kind", "ignoredResources", "ignoredResourceGroups", "scoringStrategy"]);
  const [resources, groups] = [fields["ignoredResources"] ?? [], fields["ignoredResourceGroups"] ?? []] as [string[], string[]];
  if (groups.some((group) => group.includes("/"))) throw new Error(`${path}.ignoredResourceGroups: resource group name can't contain '/'`);
  const strategy = fields["scoringStrategy"] ?? undefined;
  return createNodeResourcesFit(
    (name) =>
      name.includes("/") && !name.includes("kubernetes.io/") && (resources.includes(name) || groups.includes(name.split("/")[0] ?? "")),
    strategy === undefined ? undefined : parseStrategy(strategy, `${path}.scoringStrategy`),
  );
}

/** `isIgnored`: extended resources that somebody else looks after. */
export function createNodeResourcesFit(
  isIgnored: (resource: string) => boolean = () => false,
  strategy = leastAllocated,
): Plugin<NodeSnapshot> {
  return {
    name: "NodeResourcesFit",
    weight: 1,
    isLocal: true,
    wakesOn: fitHints,
    preFilter: (_, snapshot) => snapshot,
    filter: ({ requests }, node, { devices, emulation }) => {
      const wanted = requests.actual;
      // Most nodes have room, and each is asked for each pod.
      if (
        node.pods.length < node.allocatablePods &&
        wanted.milliCPU <= node.allocatable.milliCPU - node.requested.milliCPU &&
        wanted.memoryBytes <= node.allocatable.memoryBytes - node.requested.memoryBytes &&
        wanted.ephemeralBytes === 0 &&
        wanted.scalars.size === 0
      )
        return undefined;
      const reasons: string[] = [];
      let isResolvable = true;
      const check = (label: string, amount: number, allocatable: number, requested: number): void => {
        if (amount <= 0 || amount <= allocatable - requested) return;
        reasons.push(`Insufficient ${label}`);
        // More than the whole node: evicting everything would not help.
        if (amount > allocatable && hasChange("oversizedPodsSkipPreemption", emulation)) isResolvable = false;
      };
      if (node.pods.length + 1 > node.allocatablePods) reasons.push("Too many pods");
      check("cpu", wanted.milliCPU, node.allocatable.milliCPU, node.requested.milliCPU);
      check("memory", wanted.memoryBytes, node.allocatable.memoryBytes, node.requested.memoryBytes);
      check("ephemeral-storage", wanted.ephemeralBytes, node.allocatable.ephemeralBytes, node.requested.ephemeralBytes);
      // Devices are found for a resource of a device class on nodes that do not count it.
      for (const [name, amount] of wanted.scalars)
        if (!isIgnored(name) && (node.allocatable.scalars.get(name) || devices?.classOfResource(name) === undefined))
          check(name, amount, node.allocatable.scalars.get(name) ?? 0, node.requested.scalars.get(name) ?? 0);
      return reasons.length === 0 ? undefined : { isResolvable, reasons };
    },
    preScore: (_pod, _nodes, snapshot) => snapshot,
    score: (pod, node, { devices }) => scoreResources(pod, node, strategy, devices),
  };
}
