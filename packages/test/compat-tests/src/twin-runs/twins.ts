// Runs scenarios on two clusters, keeps the differences that repeat, and shrinks one example of each kind.
import { equalJSON, getOrInsert, messageOf } from "@lenj/base";
import { isAccepted } from "./accepted.js";
import { compare, type Difference, valueAt } from "./compare.js";
import type { Observation } from "./observe.js";
import type { Scenario } from "./scenario.js";
import { shrink } from "./shrink.js";

export interface Observations {
  readonly upstream: Observation;
  readonly lenj: Observation;
}

export type PlayBoth = (scenario: Scenario) => Promise<Observations>;

export interface Finding {
  readonly scenario: Scenario;
  readonly difference: Difference;
  /** In how many scenarios its kind occurred. */
  readonly count: number;
}

export interface TwinOptions {
  readonly playBoth: PlayBoth;
  readonly release: string;
  /** How many scenarios run side by side. */
  readonly lanes: number;
  readonly shrinkAttemptsMax: number;
  /** Gets each scenario without any difference. */
  onAgreed(scenario: Scenario, observation: Observation): void;
  onFinding(finding: Finding): void;
  onProgress(text: string): void;
}

export interface TwinResult {
  /** How many scenarios had no difference. */
  agreed: number;
  /** How many scenarios had only accepted differences. */
  accepted: number;
  /** Kinds of difference that further plays did not show again, each with the cluster that varied. */
  readonly unrepeated: string[];
  readonly failures: string[];
}

const progressLines = 20;
/** Upstream orders some messages by chance, and a race in Lenj shows only now and then. */
const replayCount = 4;

export async function inLanes<T>(items: Iterable<T>, lanes: number, work: (item: T) => Promise<void>): Promise<void> {
  const queue = [...items].values();
  const lane = async (): Promise<void> => {
    for (const item of queue) await work(item);
  };
  await Promise.all(Array.from({ length: lanes }, lane));
}

export async function runTwins(scenarios: readonly Scenario[], options: TwinOptions): Promise<TwinResult> {
  const result: TwinResult = { agreed: 0, accepted: 0, unrepeated: [], failures: [] };
  const playBoth = (scenario: Scenario): Promise<Observations | undefined> =>
    options.playBoth(scenario).catch((error: unknown) => {
      result.failures.push(`${scenario.name}: ${messageOf(error)}`);
      options.onProgress(`failed: ${result.failures.at(-1)}`);
      return undefined;
    });
  const examples = new Map<string, Omit<Finding, "count">[]>();
  let played = 0;
  await inLanes(scenarios, options.lanes, async (scenario) => {
    const both = await playBoth(scenario);
    if (++played % Math.ceil(scenarios.length / progressLines) === 0)
      options.onProgress(`${played} of ${scenarios.length} scenarios played`);
    if (both === undefined) return;
    const differences = compare(scenario, both.upstream, both.lenj);
    if (differences.length === 0) {
      result.agreed++;
      options.onAgreed(scenario, both.upstream);
    } else if (differences.every((difference) => isAccepted(difference, options.release))) result.accepted++;
    const firstOfEachKind = new Map(differences.toReversed().map((difference) => [difference.kind, difference]));
    for (const [kind, difference] of firstOfEachKind) {
      if (!isAccepted(difference, options.release))
        getOrInsert(examples, kind, () => []).push({ scenario: upTo(scenario, difference), difference });
    }
  });
  options.onProgress(`${scenarios.length} scenarios played; checking ${examples.size} kinds of difference`);

  // Kinds often share an example, and with it the plays.
  const replays = new Map<string, Promise<Observations | undefined>>();
  const replay: Replay = (scenario, number = 0) =>
    getOrInsert(replays, JSON.stringify([number, scenario.setup, scenario.operations]), () => playBoth(scenario));
  await inLanes(examples, options.lanes, async ([kind, all]) => {
    const outcomes = new Set<Outcome>();
    // An example may owe its difference to timing. If the shortest does not repeat it, the others are played side by side.
    for (const [index, example] of all.sort((a, b) => a.difference.step - b.difference.step).entries()) {
      if (index === 1) await inLanes(all, options.lanes, async ({ scenario }) => void (await replay(scenario)));
      outcomes.add(await confirm(example, replay));
      if (!outcomes.has("repeated")) continue;
      let { difference } = example;
      const attempt = async (candidate: Scenario): Promise<Scenario | undefined> => {
        const both = await replay(candidate);
        const isSame = (one: Difference): boolean => one.kind === kind;
        const found = both && compare(candidate, both.upstream, both.lenj).find(isSame);
        difference = found ?? difference;
        return found && upTo(candidate, found);
      };
      const scenario = await shrink(example.scenario, attempt, options.shrinkAttemptsMax);
      return options.onFinding({ scenario, difference, count: all.length });
    }
    result.unrepeated.push(`${kind} (${all.length} times; from ${all[0]?.scenario.name}; ${[...outcomes].join(", ")})`);
  });
  return result;
}

const upTo = (scenario: Scenario, { step }: Difference): Scenario => ({ ...scenario, operations: scenario.operations.slice(0, step + 1) });

type Replay = (scenario: Scenario, number?: number) => Promise<Observations | undefined>;
type Outcome = "repeated" | "upstream varies" | "Lenj then agreed" | "a replay failed";

/** A difference counts if upstream gives the same value in every further play, and Lenj another one in any. */
async function confirm({ scenario, difference }: Omit<Finding, "count">, replay: Replay): Promise<Outcome> {
  const isUnchanged = (side: Observation): boolean => equalJSON(valueAt(side, difference), difference.upstream);
  const first = await replay(scenario);
  if (first !== undefined && !isUnchanged(first.upstream)) return "upstream varies";
  const plays = await Promise.all(Array.from({ length: replayCount }, (_, number) => replay(scenario, number)));
  if (!plays.every((both) => both !== undefined)) return "a replay failed";
  if (!plays.every(({ upstream }) => isUnchanged(upstream))) return "upstream varies";
  return plays.every(({ lenj }) => isUnchanged(lenj)) ? "Lenj then agreed" : "repeated";
}
