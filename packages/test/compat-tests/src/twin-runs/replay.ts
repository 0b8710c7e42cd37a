// Plays a recording of upstream against Lenj alone. The package's README says how to see a difference in full.
import { readFileSync } from "node:fs";
import { kubernetesRelease } from "@lenj/base";
import { modes } from "./modes.js";
import { digestOf, parseRecording, type Recorded } from "./recording.js";
import { formatOperation, type Mode } from "./scenario.js";
import { scenarioNamed } from "./scenarios/generate.js";
import { Twin } from "./twin.js";
import { inLanes } from "./twins.js";

export interface Replay {
  readonly played: number;
  /** One line for each scenario that did not go as recorded. */
  readonly differences: readonly string[];
}

export async function replay(mode: Mode): Promise<Replay> {
  const file = new URL(`../../src/twin-runs/upstream-${kubernetesRelease}/${mode}.txt`, import.meta.url);
  const recording = parseRecording(readFileSync(file, "utf8"));
  const twin = new Twin(modes[mode], { release: kubernetesRelease });
  const differences: string[] = [];
  try {
    await inLanes(recording, modes[mode].lanes, async (recorded) => {
      // As in a twin run, a difference counts if a second play shows it again. Without controllers, nothing depends on timing.
      const first = await differenceOf(recorded, twin);
      const difference = first === undefined || mode === "api" ? first : await differenceOf(recorded, twin);
      if (difference !== undefined) differences.push(`${recorded.name}: ${difference}`);
    });
  } finally {
    await twin.close();
  }
  return { played: recording.length, differences };
}

async function differenceOf({ name, scenarioDigest, stepDigests }: Recorded, twin: Twin): Promise<string | undefined> {
  const scenario = scenarioNamed(name);
  if (digestOf(scenario) !== scenarioDigest) return "its family has changed; record again";
  const steps = await twin.play(scenario);
  const index = stepDigests.findIndex((digest, step) => digest !== digestOf(steps[step] ?? {}));
  if (index < 0) return undefined;
  const operation = scenario.operations[index];
  return operation === undefined ? "watch events or final objects" : formatOperation(operation);
}
