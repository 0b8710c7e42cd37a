// The real nodes of groups that grow and shrink (`--node-group work,kind=real`): which there may be, and what each is given. Pure.

import { labelsOf, type NodeGroup, parseNodeGroup, sizeOf } from "@lenj/node-autoscaler/groups";
import { groupNodeAddress } from "./addresses.js";
import type { GroupNode } from "./config.js";

export interface HostCapacity {
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly hasCgroups: boolean;
}

/** In all groups of a lab, whose addresses share one /24. */
const realNodesMax = 250;
/** With a number after them, these are names of the lab's own hosts. */
const takenNames = ["node", "store", "apiserver", "balancer", "scheduler", "controller-manager", "dns"];

export const realGroupsOf = (texts: readonly string[] = []): NodeGroup[] => texts.map(parseNodeGroup).filter(({ isReal }) => isReal);

/** Why this machine cannot have these groups; undefined: it can. */
export function realGroupsProblem(groups: readonly NodeGroup[], machine: HostCapacity): string | undefined {
  for (const group of groups) {
    const { cpus, memoryBytes } = sizeOf(group);
    const said = `node group ${group.name}`;
    if (takenNames.includes(group.name)) return `${said}: ${group.name}-1 is the name of one of the lab's own hosts; choose another`;
    if (!machine.hasCgroups) return `${said}: real nodes need cgroups for their size. See \`lenj doctor\`.`;
    if (cpus > machine.cpus) return `${said}: a real node cannot have more than the host's ${machine.cpus} CPUs`;
    if (memoryBytes > machine.memoryBytes)
      return `${said}: a real node cannot have more than the host's ${Math.floor(machine.memoryBytes / 2 ** 20)}Mi of memory`;
  }
  const most = groups.reduce((sum, { max }) => sum + max, 0);
  return most > realNodesMax ? `node groups may have ${realNodesMax} real nodes together, and their max adds up to ${most}` : undefined;
}

/** Those of an earlier start for which the groups still have room. */
export const keptNodes = (nodes: readonly GroupNode[], groups: readonly NodeGroup[]): GroupNode[] =>
  groups.flatMap(({ name, max }) => nodes.filter(({ group }) => group === name).slice(0, max));

/** Throws Error where the groups have no such node, or no room for it. */
export function planGroupNode(
  nodes: readonly GroupNode[],
  groups: readonly NodeGroup[],
  { name, group }: Omit<GroupNode, "address">,
): GroupNode {
  const { max } = groups.find((one) => one.name === group) ?? {};
  if (max === undefined || !new RegExp(`^${group}-\\d{1,4}$`).test(name))
    throw new Error(`${JSON.stringify(name)} is no node of a group with kind=real`);
  if (nodes.filter((node) => node.group === group).length >= max) throw new Error(`node group ${group} has its max of ${max} already`);
  for (let n = 1; ; n++) {
    const address = groupNodeAddress(n);
    if (!nodes.some((node) => node.address === address)) return { name, group, address };
  }
}

/** What makes a kubelet's node one of the group. */
export function kubeletArgsOf(group: NodeGroup): string[] {
  const labels = Object.entries(labelsOf(group)).map((label) => label.join("="));
  const taints = group.taints.map(({ key, value, effect }) => `${key}=${value}:${effect}`);
  return [
    `--node-labels=${labels.join()}`,
    `--max-pods=${sizeOf(group).pods}`,
    ...(taints.length === 0 ? [] : [`--register-with-taints=${taints.join()}`]),
  ];
}
