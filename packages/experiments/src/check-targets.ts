// Checks before a run that the lab has every target that the experiment names, and supports its faults. Pure.

import type { LabStatus } from "@lenj/lab/api/control";
import { suggest } from "@lenj/lab/text/suggest";
import type { LabConfig } from "@lenj/lab/topology/config";
import type { Experiment, Fault, FaultVerb } from "./experiment.js";
import type { FieldPath, FileProblem } from "./file-problems.js";

type Lab = Pick<LabStatus, "processes" | "nodes" | "hosts"> & Pick<LabConfig, "containers" | "nodeDiskBytes">;

const notInCompose: readonly FaultVerb[] = ["disk", "press", "skew", "refuse"];
const nodeParts = ["kubelet", "runtime", "proxy"];
const listedMax = 30;

export function checkTargets({ faults, random }: Experiment, lab: Lab): FileProblem[] {
  const roles = rolesOf(lab);
  return [
    ...faults.flatMap((fault, index) => checkFault(fault, ["faults", index], lab, roles)),
    ...(random?.choices ?? []).flatMap((fault, index) => checkFault(fault, ["random", "choose", index], lab, roles)),
  ];
}

function checkFault(fault: Fault, path: FieldPath, lab: Lab, roles: ReadonlyMap<string, readonly string[]>): FileProblem[] {
  const { verb, target, from } = fault;
  const problem = (key: string, text: string): FileProblem[] => [{ path: [...path, key], text }];
  if (lab.containers !== undefined && notInCompose.includes(verb)) return problem(verb, `a Compose lab does not support the fault ${verb}`);
  if (fault.pressure?.diskBytes !== undefined && lab.nodeDiskBytes === undefined)
    return problem("storage", "storage needs a lab that was started with `lenj up --node-disk`");
  const names = namesFor(fault, lab);
  const valid = [...names, ...[...roles].flatMap(([role, members]) => (members.every((name) => names.includes(name)) ? [role] : []))];
  if (!valid.includes(target)) {
    const exists = roles.has(target) || [...processesOf(lab), ...nodesOf(lab)].includes(target);
    const text = exists ? `${verb} does not apply to ${JSON.stringify(target)}.` : `unknown target ${JSON.stringify(target)}.`;
    return problem(verb, `${text}${(!exists && suggest(target, valid)) || listed(valid)}`);
  }
  if (from === target) return problem("from", `${target} cannot be cut off from itself`);
  if (from !== undefined && !names.includes(from))
    return problem("from", `unknown host ${JSON.stringify(from)}.${suggest(from, names) || listed(names)}`);
  return [];
}

const listed = (names: readonly string[]): string =>
  ` Choose from ${names.slice(0, listedMax).join(", ")}${names.length > listedMax ? ", ..." : "."}`;

const nodesOf = ({ nodes }: Lab): string[] => nodes.map(({ name }) => name);

/** The status of a Compose lab lists containers, and not the processes inside a node's. */
function processesOf(lab: Lab): string[] {
  const inNodes = lab.containers === undefined ? [] : nodesOf(lab).flatMap((node) => nodeParts.map((part) => `${node}/${part}`));
  return [...lab.processes.map(({ name }) => name), ...inNodes];
}

/** The names that a fault accepts as its target. */
function namesFor({ verb, forMs }: Fault, lab: Lab): readonly string[] {
  const ofKinds = (accept: (kind: string) => boolean): string[] => lab.processes.filter(({ kind }) => accept(kind)).map(({ name }) => name);
  const containers = [...ofKinds(() => true), ...nodesOf(lab)];
  switch (verb) {
    case "pause":
      return [...processesOf(lab), ...nodesOf(lab)];
    case "kill":
    case "restart":
      if (lab.containers === undefined) return processesOf(lab);
      // A node's container restarts its processes at once.
      return verb === "kill" && forMs === undefined ? [...processesOf(lab), ...nodesOf(lab)] : containers;
    case "disk":
      return processesOf(lab);
    case "skew":
      return ofKinds((kind) => kind !== "store");
    case "refuse":
      return ofKinds((kind) => ["scheduler", "controller-manager", "kubelet"].includes(kind));
    case "powerOff":
    case "press":
      return nodesOf(lab);
    case "cut":
    case "slow":
      return lab.hosts ?? containers;
  }
}

/** Each role that the lab can fill, with the names that it may resolve to. */
function rolesOf(lab: Lab): ReadonlyMap<string, readonly string[]> {
  const roles = new Map<string, string[]>();
  const add = (role: string, name: string): void => void roles.set(role, [...(roles.get(role) ?? []), name]);
  for (const { kind, name } of lab.processes) add(`${kind}/random`, name);
  const nodes = nodesOf(lab);
  for (const node of nodes) add("node/random", node);
  for (const name of processesOf(lab)) {
    const [node = "", part] = name.split("/");
    if (part !== undefined && nodes.includes(node)) add(`node/random/${part}`, name);
  }
  const stores = roles.get("store/random") ?? [];
  if (stores.length > 0) roles.set("store/leader", stores);
  if (stores.length > 1) roles.set("store/follower", stores);
  return roles;
}
