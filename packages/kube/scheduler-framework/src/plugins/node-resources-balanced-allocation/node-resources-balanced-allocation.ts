// Prefers nodes whose resources the pod brings closer to being used to the same degree.
// Source: pkg/scheduler/framework/plugins/noderesources balanced_allocation.go.
import { hasChange } from "@lenj/component-base/emulation";
import { fieldsOf } from "../../config/configuration-fields.js";
import { type Plugin, scoreMax } from "../../core/framework.js";
import type { NodeSnapshot } from "../../core/node-snapshot.js";
import { amountOf } from "../../core/pod-resources.js";
import { supplyOf } from "../node-resources-fit/scoring-strategy.js";

export const nodeResourcesBalancedAllocation = createBalancedAllocation(["cpu", "memory"]);

/** From NodeResourcesBalancedAllocationArgs of the configuration file. */
export function parseBalancedAllocation(args: unknown, path: string): Plugin {
  const { resources = [] } = fieldsOf(args, path, ["apiVersion", "kind", "resources"]);
  if (!Array.isArray(resources)) throw new Error(`${path}.resources: must be a list`);
  if (resources.length === 0) return nodeResourcesBalancedAllocation;
  const names = resources.map((one, position) => {
    const at = `${path}.resources[${position}]`;
    const { name, weight } = fieldsOf(one, at, ["name", "weight"]);
    if (typeof name !== "string" || name === "") throw new Error(`${at}.name: must be the name of a resource`);
    if ((weight || 1) !== 1) throw new Error(`${at}.weight: must be 1`);
    return name;
  });
  const twice = names.findIndex((name, position) => names.indexOf(name) < position);
  if (twice >= 0) throw new Error(`${path}.resources[${twice}].name: ${JSON.stringify(names[twice])} is a duplicate`);
  return createBalancedAllocation(names);
}

function createBalancedAllocation(resources: readonly string[]): Plugin<NodeSnapshot> {
  return {
    name: "NodeResourcesBalancedAllocation",
    weight: 1,
    isLocal: true,
    wakesOn: {},
    // Pods that ask for nothing do not change the balance.
    preScore: ({ requests }, _, snapshot) => (resources.every((name) => amountOf(requests.actual, name) === 0) ? "skip" : snapshot),
    score: ({ requests }, node, { devices, emulation }) => {
      const [before, after]: [number[], number[]] = [[], []];
      for (const name of resources) {
        const wanted = amountOf(requests.actual, name);
        const [taken, offered] = supplyOf(name, wanted, node, devices);
        if (offered === 0) continue;
        before.push(Math.min(1, taken / offered));
        after.push(Math.min(1, (taken + wanted) / offered));
      }
      if (!hasChange("balanceScoresTheGain", emulation)) return balance(after);
      // 75 where the pod changes nothing, more where it helps, and 50 at least.
      return scoreMax / 2 + Math.floor((scoreMax / 2 + balance(after) - balance(before)) / 2);
    },
  };
}

/** 50 to 100, from the share of each resource that is used. */
const balance = (shares: readonly number[]): number => Math.floor((1 - deviation(shares)) * scoreMax);

function deviation(shares: readonly number[]): number {
  const [first = 0, second = 0] = shares;
  if (shares.length === 2) return Math.abs((first - second) / 2);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  return shares.length < 2 ? 0 : Math.sqrt(shares.reduce((sum, share) => sum + (share - mean) ** 2, 0) / shares.length);
}
