// `npm run differential -- --upstream DIRECTORY`: one pair of control planes for each mode, one pair at a time.
import { writeFileSync } from "node:fs";
import { equalJSON, groupBy, unlessAborted } from "@lenj/base";
import { Processes } from "../api-differential/servers.js";
import { Cluster } from "./cluster.js";
import { lenjCommands, releaseOf, startControlPlane, upstreamCommands } from "./control-plane.js";
import type { Observation } from "./observe.js";
import { play } from "./play.js";
import { formatRecording } from "./recording.js";
import { formatFinding } from "./report.js";
import type { Mode, Scenario } from "./scenario.js";
import { generateScenarios, modeOf } from "./scenarios/generate.js";
import { inLanes, type Observations, runTwins } from "./twins.js";
import { namespaceNumbered } from "./witness.js";

export interface RunOptions {
  readonly directory: string;
  readonly seed: number;
  readonly count: number;
  readonly only: readonly string[];
  readonly shrinkAttemptsMax: number;
  /** The file for a recording, or empty. */
  readonly record: string;
  readonly signal: AbortSignal;
  print(text: string): void;
}

/** A controller scenario mostly waits. */
const lanes = { api: 6, controllers: 24 };
const recordedPerFamilyMax = 25;

/** Returns whether the clusters agreed. */
export async function runAgainstUpstream(options: RunOptions): Promise<boolean> {
  const { print, shrinkAttemptsMax } = options;
  const scenarios = generateScenarios(options.seed, options.count, options.only);
  const total = { agreed: 0, differences: 0, unrepeated: 0, failures: 0 };
  for (const [mode, ofMode] of groupBy(scenarios, modeOf)) {
    await withTwins(options, mode, async (playBoth) => {
      const { agreed, unrepeated, failures } = await runTwins(ofMode, {
        playBoth,
        lanes: lanes[mode],
        shrinkAttemptsMax,
        onProgress: (text) => print(`# ${mode}: ${text}\n\n`),
        onFinding: (finding) => (total.differences++, print(formatFinding(finding))),
      });
      for (const kind of unrepeated) print(`not repeated: ${kind}\n`);
      for (const failure of failures) print(`failed: ${failure}\n`);
      total.agreed += agreed.size;
      total.unrepeated += unrepeated.length;
      total.failures += failures.length;
      if (mode === "api" && options.record !== "") writeFileSync(options.record, formatRecording(await selectRecording(agreed, playBoth)));
    });
  }
  const { agreed, differences, unrepeated, failures } = total;
  print(`seed ${options.seed}: ${scenarios.length} scenarios, ${agreed} identical, ${failures} failed to run; `);
  print(`${differences} kinds of difference, and ${unrepeated} that did not repeat\n`);
  return differences + failures === 0;
}

type PlayBoth = (scenario: Scenario) => Promise<Observations>;

async function withTwins({ directory, signal }: RunOptions, mode: Mode, use: (playBoth: PlayBoth) => Promise<void>): Promise<void> {
  const release = releaseOf(directory);
  const [theirs, ours] = [new Processes(), new Processes()];
  const clusters: Cluster[] = [];
  const work = async (): Promise<void> => {
    const accesses = await Promise.all([
      startControlPlane(theirs, upstreamCommands(directory, theirs.directory), mode),
      startControlPlane(ours, lenjCommands(release), mode),
    ]);
    for (const access of accesses) clusters.push(await Cluster.open(access, mode));
    let plays = 0;
    await use(async (scenario) => {
      const namespace = namespaceNumbered(++plays);
      const [upstream = [], lenj = []] = await Promise.all(clusters.map((cluster) => play(scenario, cluster, namespace)));
      return { upstream, lenj };
    });
  };
  try {
    await unlessAborted(work(), signal);
  } finally {
    for (const cluster of clusters) cluster.close();
    await Promise.all([theirs.close(), ours.close()]);
  }
}

/** Only scenarios that wait for no clock, and that both clusters repeat exactly, can be replayed reliably. */
async function selectRecording(agreed: ReadonlyMap<Scenario, Observation>, playBoth: PlayBoth): Promise<Map<Scenario, Observation>> {
  const timeless = [...agreed].filter(([{ operations }]) => operations.every((operation) => "method" in operation));
  const families = groupBy(timeless, ([{ name }]) => name.split("/")[0]).values();
  const selection = new Map([...families].flatMap((family) => family.slice(0, recordedPerFamilyMax)));
  await inLanes(selection, lanes.api, async ([scenario, first]) => {
    const { upstream, lenj } = await playBoth(scenario);
    if (!equalJSON(first, upstream) || !equalJSON(first, lenj)) selection.delete(scenario);
  });
  return selection;
}
