// `npm run differential -- --upstream DIRECTORY`: one pair of clusters for each mode, one pair at a time.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { equalJSON, groupBy, unlessAborted } from "@lenj/base";
import { releaseOf } from "./control-plane.js";
import { modes } from "./modes.js";
import { withCache } from "./observation-cache.js";
import type { Observation } from "./observe.js";
import { formatRecording } from "./recording.js";
import { formatFinding } from "./report.js";
import type { Scenario } from "./scenario.js";
import { familyNameOf, generateScenarios, modeOf } from "./scenarios/generate.js";
import type { ModeDefinition } from "./stage.js";
import { Twin } from "./twin.js";
import { inLanes, type PlayBoth, runTwins } from "./twins.js";

export interface RunOptions {
  readonly directory: string;
  readonly seed: number;
  readonly count: number;
  readonly only: readonly string[];
  readonly shrinkAttemptsMax: number;
  /** The directory for recordings, or empty. */
  readonly record: string;
  /** The directory for upstream's observations, or empty. */
  readonly cacheDirectory: string;
  readonly signal: AbortSignal;
  print(text: string): void;
}

/** Returns whether the clusters agreed. */
export async function runAgainstUpstream(options: RunOptions): Promise<boolean> {
  const { print, shrinkAttemptsMax } = options;
  let hasAgreed = true;
  for (const [mode, scenarios] of groupBy(generateScenarios(options.seed, options.count, options.only), modeOf)) {
    await withTwins(options, modes[mode], async (playBoth) => {
      let differences = 0;
      const recordable = new Map<Scenario, Observation>();
      const { agreed, accepted, unrepeated, failures } = await runTwins(scenarios, {
        playBoth,
        release: releaseOf(options.directory),
        lanes: modes[mode].lanes,
        shrinkAttemptsMax,
        onAgreed: (scenario, observation) => options.record === "" || recordable.set(scenario, observation),
        onProgress: (text) => print(`# ${mode}: ${text}\n\n`),
        onFinding: (finding) => (differences++, print(formatFinding(finding))),
      });
      for (const kind of unrepeated) print(`not repeated: ${kind}\n`);
      print(`# ${mode}, seed ${options.seed}: ${scenarios.length} scenarios, ${agreed} identical, ${accepted} with listed differences, `);
      print(`${failures.length} failed to run; ${differences} kinds of difference, and ${unrepeated.length} that did not repeat\n\n`);
      hasAgreed &&= differences + failures.length === 0;
      if (options.record === "") return;
      mkdirSync(options.record, { recursive: true });
      writeFileSync(join(options.record, `${mode}.txt`), formatRecording(await selectRecording(recordable, modes[mode], playBoth)));
    });
  }
  return hasAgreed;
}

async function withTwins(options: RunOptions, mode: ModeDefinition, use: (playBoth: PlayBoth) => Promise<void>): Promise<void> {
  const release = releaseOf(options.directory);
  const [theirs, ours] = [new Twin(mode, { release, upstream: options.directory }), new Twin(mode, { release })];
  const playUpstream = withCache((scenario) => theirs.play(scenario), options.cacheDirectory, options.directory);
  const playBoth: PlayBoth = async (scenario) => {
    const [upstream, lenj] = await Promise.all([playUpstream(scenario), ours.play(scenario)]);
    return { upstream, lenj };
  };
  try {
    await unlessAborted(use(playBoth), options.signal);
  } finally {
    await Promise.all([theirs.close(), ours.close()]);
  }
}

/** Only scenarios that wait for no clock, and that both clusters repeat exactly, can be replayed reliably. */
async function selectRecording(
  agreed: ReadonlyMap<Scenario, Observation>,
  { lanes, recordedMax }: ModeDefinition,
  playBoth: PlayBoth,
): Promise<Map<Scenario, Observation>> {
  const timeless = [...agreed].filter(([{ operations }]) => operations.every((operation) => !("waitMs" in operation)));
  const families = groupBy(timeless, ([{ name }]) => familyNameOf(name)).values();
  const selection = new Map([...families].flatMap((family) => family.slice(0, recordedMax)));
  await inLanes(selection, lanes, async ([scenario, first]) => {
    const { upstream, lenj } = await playBoth(scenario);
    if (!equalJSON(first, upstream) || !equalJSON(first, lenj)) selection.delete(scenario);
  });
  return selection;
}
