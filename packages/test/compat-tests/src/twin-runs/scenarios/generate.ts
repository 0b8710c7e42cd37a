import type { Mode, Scenario } from "../scenario.js";
import * as cluster from "./cluster-controllers.js";
import { customResources, migrations } from "./custom-resources.js";
import { Dice, type Family } from "./dice.js";
import { access, certificates, namespaces, pods, scale } from "./subresources.js";
import { verbs } from "./verbs.js";
import { cronJobs, daemonSets, deployments, jobs, replicaSets, statefulSets } from "./workloads.js";

const { services, garbage, disruptions, quotas, volumes, scheduling, accounts, namespaceDeletion, autoscalers } = cluster;
const families: Readonly<Record<string, Family>> = {
  verbs,
  scale,
  pods,
  namespaces,
  access,
  certificates,
  customResources,
  migrations,
  deployments,
  replicaSets,
  statefulSets,
  daemonSets,
  jobs,
  cronJobs,
  services,
  garbage,
  disruptions,
  quotas,
  volumes,
  scheduling,
  accounts,
  namespaceDeletion,
  autoscalers,
};

function familyOf(name: string): Family {
  const family = families[name.replace(/\/\d+$/, "")];
  if (family === undefined) throw new Error(`Unknown family of scenarios "${name}". The families are ${Object.keys(families).join(", ")}.`);
  return family;
}

export const modeOf = ({ name }: Scenario): Mode => familyOf(name).mode;

/** `name` is FAMILY/SEED. */
export function scenarioNamed(name: string): Scenario {
  return { name, ...familyOf(name).generate(new Dice(Number(name.split("/")[1]))) };
}

/** About `count` scenarios, divided by weight. An entry of `only` is a mode, a family or the name of one scenario. */
export function generateScenarios(seed: number, count: number, only: readonly string[] = []): Scenario[] {
  const named = only.filter((name) => name.includes("/"));
  const chosen = (only.length === 0 ? ["api", "controllers"] : only.filter((name) => !name.includes("/"))).flatMap((entry) =>
    entry === "api" || entry === "controllers" ? Object.keys(families).filter((name) => familyOf(name).mode === entry) : [entry],
  );
  // A controller scenario takes several times as much CPU time.
  const weightOf = (name: string): number => familyOf(name).weight * (familyOf(name).mode === "api" ? 4 : 1);
  const total = chosen.reduce((sum, name) => sum + weightOf(name), 0);
  const generated = chosen.flatMap((name) => {
    const dice = new Dice(seed * 1_000 + Object.keys(families).indexOf(name));
    return Array.from({ length: Math.ceil((count * weightOf(name)) / total) }, () => `${name}/${dice.uint32()}`);
  });
  return [...named, ...generated].map(scenarioNamed);
}
