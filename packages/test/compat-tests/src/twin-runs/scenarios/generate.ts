import { createHash } from "node:crypto";
import { isRecord } from "@lenj/base";
import { modes } from "../modes.js";
import type { Mode, Scenario } from "../scenario.js";
import * as allocations from "./allocations.js";
import * as clusterControllers from "./cluster-controllers.js";
import * as customResources from "./custom-resources.js";
import { Dice, type Family } from "./dice.js";
import * as placement from "./placement.js";
import * as podLifecycles from "./pod-lifecycles.js";
import * as podSettings from "./pod-settings.js";
import * as policies from "./policies.js";
import * as requests from "./requests.js";
import * as rules from "./rules.js";
import * as schemas from "./schemas.js";
import * as subresources from "./subresources.js";
import * as upkeep from "./upkeep.js";
import * as verbs from "./verbs.js";
import * as workloadHistories from "./workload-histories.js";
import * as workloadPolicies from "./workload-policies.js";
import * as workloads from "./workloads.js";

const isFamily = (entry: [string, unknown]): entry is [string, Family] => isRecord(entry[1]) && "generate" in entry[1];

const files = [
  allocations,
  clusterControllers,
  customResources,
  placement,
  podLifecycles,
  podSettings,
  policies,
  requests,
  rules,
  schemas,
  subresources,
  upkeep,
  verbs,
  workloadHistories,
  workloadPolicies,
  workloads,
];
/** Each family that these files export, by its name. */
const families = new Map(files.flatMap((file) => Object.entries<unknown>(file).filter(isFamily)));

export const familyNameOf = (scenarioName: string): string => scenarioName.replace(/\/\d+$/, "");

function familyOf(name: string): Family {
  const family = families.get(familyNameOf(name));
  if (family === undefined) throw new Error(`Unknown family of scenarios "${name}". The families are ${[...families.keys()].join(", ")}.`);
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
  const chosen = (only.length === 0 ? Object.keys(modes) : only.filter((name) => !name.includes("/"))).flatMap((entry) =>
    entry in modes ? [...families.keys()].filter((name) => familyOf(name).mode === entry) : [entry],
  );
  const weightOf = (name: string): number => familyOf(name).weight * modes[familyOf(name).mode].weight;
  const total = chosen.reduce((sum, name) => sum + weightOf(name), 0);
  const generated = chosen.flatMap((name) => {
    const dice = new Dice(createHash("sha256").update(`${name} ${seed}`).digest().readUInt32BE());
    const length = Math.ceil((count * weightOf(name)) / total);
    return Array.from({ length }, (_, index) => ({ name: `${name}/${dice.uint32()}`, position: (index + 0.5) / length }));
  });
  // The families take turns, so that every cluster of a long run plays the same mixture.
  return [...named, ...generated.sort((a, b) => a.position - b.position).map(({ name }) => name)].map(scenarioNamed);
}
