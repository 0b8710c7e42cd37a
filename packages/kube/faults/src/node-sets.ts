// Targets that mean several nodes: "node-1,node-2", "node/all" and "zone/NAME". Pure.
import type { Fault } from "./fault.js";
import { scopeOf } from "./targets.js";

export interface LabHosts {
  readonly nodes: readonly { readonly name: string; readonly zone?: string }[];
  /** Nodes and control plane hosts. */
  readonly hosts?: readonly string[];
}

export const isNodeSet = (target: string): boolean => target === "node/all" || target.startsWith("zone/") || target.includes(",");

/** Whether the fault stands for several, which `expandNodeSets` returns. */
export const hasNodeSet = (fault: Fault): boolean =>
  fault.type === "partition"
    ? scopeOf(fault.target) === "lab" && [fault.target, fault.from ?? ""].some(isNodeSet)
    : fault.type === "power-off" && isNodeSet(fault.target);

function membersOf(target: string, lab: LabHosts): string[] {
  const { nodes, hosts = [] } = lab;
  const names = nodes.map(({ name }) => name);
  if (target.includes(",")) return [...new Set(target.split(",").flatMap((part) => membersOf(part.trim(), lab)))];
  if (target === "node/all") return names;
  if (names.includes(target) || hosts.includes(target)) return [target];
  if (!target.startsWith("zone/")) throw new Error(`Unknown node ${JSON.stringify(target)}: must be one of ${names.join(", ")}`);
  const members = nodes.flatMap(({ name, zone }) => (`zone/${zone}` === target ? name : []));
  if (members.length > 0) return members;
  const zones = [...new Set(nodes.flatMap(({ zone }) => zone ?? []))];
  const hint = zones.length > 0 ? `The zones are ${zones.join(", ")}.` : "Set the label topology.kubernetes.io/zone on nodes.";
  throw new Error(`No node is in ${target}. ${hint}`);
}

/** One fault for each node, or for each pair of hosts. The members of a partitioned set still reach each other. Throws Error. */
export function expandNodeSets(fault: Fault, lab: LabHosts): Fault[] {
  const targets = membersOf(fault.target, lab);
  if (fault.type !== "partition") return targets.map((target) => ({ ...fault, target }));
  const others = fault.from === undefined ? (lab.hosts ?? lab.nodes.map(({ name }) => name)) : membersOf(fault.from, lab);
  const peers = others.filter((other) => !targets.includes(other));
  if (peers.length === 0) throw new Error(`${fault.target} leaves no other host to be partitioned from`);
  return targets.flatMap((target) => peers.map((from) => ({ ...fault, target, from })));
}
