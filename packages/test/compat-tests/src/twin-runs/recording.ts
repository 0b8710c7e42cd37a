// Digests of upstream's observations. Each line has a scenario's name, a digest of the scenario, and one for each step.
import { createHash } from "node:crypto";
import { canonicalJSON } from "@lenj/base";
import type { Observation } from "./observe.js";
import type { Scenario } from "./scenario.js";

export interface Recorded {
  readonly name: string;
  readonly scenarioDigest: string;
  readonly stepDigests: readonly string[];
}

export const digestOf = (value: unknown): string => createHash("sha256").update(canonicalJSON(value)).digest("hex").slice(0, 8);

export function formatRecording(observations: Iterable<readonly [Scenario, Observation]>): string {
  return [...observations]
    .map(([scenario, steps]) => `${[scenario.name, digestOf(scenario), ...steps.map(digestOf)].join(" ")}\n`)
    .sort()
    .join("");
}

export function parseRecording(text: string): Recorded[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => line.split(" "))
    .map(([name = "", scenarioDigest = "", ...stepDigests]) => ({ name, scenarioDigest, stepDigests }));
}
