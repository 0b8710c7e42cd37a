// Prefers nodes whose resources the pod brings closer to being used to the same degree.
// Source: pkg/scheduler/framework/plugins/noderesources balanced_allocation.go.
import { fieldsOf } from "../../config/configuration-fields.js";
import { type Plugin, scoreMax } from "../../core/framework.js";
import type { NodeInfo, PlacedPod } from "../../core/node-snapshot.js";
import { amountOf } from "../../core/pod-resources.js";

export const nodeResourcesBalancedAllocation = createBalancedAllocation(["cpu", "memory"]);

/** From NodeResourcesBalancedAllocationArgs of the configuration file. */
export function parseBalancedAllocation(args: unknown, path: string): Plugin {
  const { resources } = fieldsOf(args, path, ["apiVersion", "kind", "resources"]);
  if (resources === undefined) return nodeResourcesBalancedAllocation;
  if (!Array.isArray(resources) || resources.length === 0) throw new Error(`${path}.resources: must be a list with at least one entry`);
  const names = resources.map((one, position) => {
    const at = `${path}.resources[${position}]`;
    const { name, weight = 1 } = fieldsOf(one, at, ["name", "weight"]);
    if (typeof name !== "string" || name === "") throw new Error(`${at}.name: must be the name of a resource`);
    if (weight !== 1) throw new Error(`${at}.weight: must be 1`);
    return name;
  });
  const twice = names.findIndex((name, position) => names.indexOf(name) < position);
  if (twice >= 0) throw new Error(`${path}.resources[${twice}].name: ${JSON.stringify(names[twice])} is a duplicate`);
  return createBalancedAllocation(names);
}

function createBalancedAllocation(resources: readonly string[]): Plugin {
  return {
    name: "NodeResourcesBalancedAllocation",
    weight: 1,
    isLocal: true,
    wakesOn: [],
    // Pods that ask for nothing do not change the balance.
    preScore: ({ requests }) => (resources.every((name) => amountOf(requests.actual, name) === 0) ? "skip" : undefined),
    // 75 where the pod changes nothing, more where it helps, and 50 at least.
    score: (pod, node) => {
      const gain = balance(pod, node, resources, 1) - balance(pod, node, resources, 0);
      return scoreMax / 2 + Math.floor((scoreMax / 2 + gain) / 2);
    },
  };
}

/** Of the node with `count` of the pod on it: 50 to 100. */
function balance({ requests }: PlacedPod, node: NodeInfo, resources: readonly string[], count: 0 | 1): number {
  const shares: number[] = [];
  for (const name of resources) {
    const [wanted, offered] = [amountOf(requests.actual, name), amountOf(node.allocatable, name)];
    // Special hardware matters only to pods that ask for it.
    if (offered === 0 || (wanted === 0 && /\/|^hugepages-/.test(name))) continue;
    shares.push(Math.min(1, (amountOf(node.requested, name) + count * wanted) / offered));
  }
  return Math.floor((1 - deviation(shares)) * scoreMax);
}

function deviation(shares: readonly number[]): number {
  const [first = 0, second = 0] = shares;
  if (shares.length === 2) return Math.abs((first - second) / 2);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  return shares.length < 2 ? 0 : Math.sqrt(shares.reduce((sum, share) => sum + (share - mean) ** 2, 0) / shares.length);
}
