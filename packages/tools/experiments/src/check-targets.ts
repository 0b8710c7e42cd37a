// Checks before a run that the lab supports the experiment's faults and load, and has every target that it names.
import { faultDescriptors, hasNodeSet, isNodeSet, parametersOf, scopeOf } from "@lenj/faults";
import { type Capabilities, type LabClient, LabError, type LabStatus, suggest } from "@lenj/lab";
import type { Experiment, FaultEntry } from "./experiment.js";
import type { FieldPath, FileProblem } from "./file/file-problems.js";

export type LabFacts = Pick<LabStatus, "processes" | "nodes"> & Pick<Capabilities, "backend" | "faults" | "operations">;
/** Each role that the lab can fill, with the names that it may resolve to. */
type Roles = ReadonlyMap<string, readonly string[]>;

const listedMax = 30;

export async function readLabFacts(lab: Pick<LabClient, "status" | "capabilities">): Promise<LabFacts> {
  const [{ processes, nodes }, capabilities] = await Promise.all([lab.status(), lab.capabilities()]);
  return { processes, nodes, ...capabilities };
}

export function checkTargets(experiment: Experiment, lab: LabFacts): FileProblem[] {
  const roles = rolesOf(lab);
  const problems = stepsOf(experiment).flatMap(([step, path]) => checkStep(step, path, lab, roles));
  if (experiment.requests.length > 0 && lab.backend !== "virtual" && !lab.operations.includes("openServiceProxy"))
    problems.push({
      path: ["load", "requests"],
      text: `the ${lab.backend} backend does not support load.requests: it cannot reach Services`,
    });
  return problems;
}

/** Asks the lab whether it would accept each fault with its parameters. The targets must have passed `checkTargets`. */
export async function rehearseFaults(experiment: Experiment, facts: LabFacts, lab: Pick<LabClient, "inject">): Promise<FileProblem[]> {
  const roles = rolesOf(facts);
  const problems: FileProblem[] = [];
  const asked = new Set<string>();
  for (const [{ key, target, faults, forMs }, path] of stepsOf(experiment))
    for (const fault of faults) {
      const question = JSON.stringify([fault, forMs]);
      if (asked.has(question)) continue;
      asked.add(question);
      const member = roles.get(target)?.find((name) => !Object.values(fault).includes(name)) ?? fault.target;
      // A setup step may give the nodes their zones.
      if (hasNodeSet(fault)) continue;
      await lab.inject({ ...fault, target: member }, { dryRun: true, ...(forMs !== undefined && { durationMs: forMs }) }).catch((error) => {
        if (!(error instanceof LabError)) throw error;
        problems.push({ path: [...path, key], text: error.message });
      });
    }
  return problems;
}

const stepsOf = ({ faults, random }: Experiment): (readonly [FaultEntry, FieldPath])[] => [
  ...faults.map((step, index) => [step, ["faults", index]] as const),
  ...(random?.choices ?? []).map((step, index) => [step, ["random", "choose", index]] as const),
];

function checkStep({ key, target, faults }: FaultEntry, path: FieldPath, lab: LabFacts, roles: Roles): FileProblem[] {
  const problem = (at: string, text: string): FileProblem[] => [{ path: [...path, at], text }];
  for (const fault of faults) {
    // The dry run judges faults on objects, which may not exist yet.
    if (scopeOf(fault.target) !== "lab") continue;
    const names = lab.faults[fault.type];
    if (names === undefined)
      return problem(
        key,
        `the ${lab.backend} backend does not support the ${fault.type} fault. It supports ${Object.keys(lab.faults).join(", ")}.`,
      );
    if (hasNodeSet(fault)) {
      const members = [target, "from" in fault ? fault.from : []].flat().flatMap((list) => list.split(",").map((one) => one.trim()));
      const unknown = members.find((member) => !isNodeSet(member) && !names.includes(member));
      if (unknown === undefined) continue;
      return problem(key, `unknown target ${JSON.stringify(unknown)}.${suggest(unknown, names) || listed(names)}`);
    }
    const valid = [...names, ...[...roles].flatMap(([role, members]) => (members.every((name) => names.includes(name)) ? [role] : []))];
    if (!valid.includes(target)) {
      const exists = roles.has(target) || namesOf(lab).has(target);
      const hint = faultDescriptors[fault.type].terminates && lab.nodes.some(({ name }) => name === target) ? " A node has power-off." : "";
      const text = exists ? `${key} does not apply to ${JSON.stringify(target)}.${hint}` : `unknown target ${JSON.stringify(target)}.`;
      return problem(key, `${text}${(!exists && suggest(target, valid)) || listed(valid)}`);
    }
    for (const { field, name, unit } of parametersOf(fault.type)) {
      const host = (fault as Readonly<Record<string, unknown>>)[field];
      if (unit === "host" && typeof host === "string" && !names.includes(host))
        return problem(name, `unknown host ${JSON.stringify(host)}.${suggest(host, names) || listed(names)}`);
    }
  }
  return [];
}

const listed = (names: readonly string[]): string =>
  ` Choose from ${names.slice(0, listedMax).join(", ")}${names.length > listedMax ? ", ..." : "."}`;

/** The status of some backends does not list the processes inside a node. */
const namesOf = ({ processes, nodes, faults }: LabFacts): ReadonlySet<string> =>
  new Set([...[...processes, ...nodes].map(({ name }) => name), ...Object.values(faults).flat()]);

function rolesOf(lab: LabFacts): Roles {
  const roles = new Map<string, string[]>();
  const add = (role: string, name: string): void => void roles.set(role, [...(roles.get(role) ?? []), name]);
  for (const { kind, name } of lab.processes) add(`${kind}/random`, name);
  const nodes = lab.nodes.map(({ name }) => name);
  for (const node of nodes) add("node/random", node);
  for (const name of namesOf(lab)) {
    const [node = "", part] = name.split("/");
    if (part !== undefined && nodes.includes(node)) add(`node/random/${part}`, name);
  }
  const stores = roles.get("store/random") ?? [];
  if (stores.length > 0) roles.set("store/leader", stores);
  if (stores.length > 1) roles.set("store/follower", stores);
  return roles;
}
