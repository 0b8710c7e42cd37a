// What the command line and the tests need from each of the three simulations.

export interface Result {
  readonly seed: number;
  /** Undefined if every guarantee held. */
  readonly violation: string | undefined;
  readonly traceHash: string;
  readonly linearizability?: string;
  readonly faults?: Readonly<Record<string, number>>;
  /** How often each rule had something to check. */
  readonly judged?: Readonly<Record<string, number>>;
  /** The events that led to the violation. */
  readonly story?: readonly string[];
}

/** A bug that is added on purpose, to test that the checkers find it. */
export interface SeededBug {
  readonly name: string;
  readonly symptom: string;
  /** How it is seeded. */
  readonly how: string;
}

export interface Simulation<Bug extends SeededBug = SeededBug> {
  readonly bugs: readonly Bug[];
  /** The options that a seed stands for. */
  optionsOf(seed: number): object;
  run(seed: number, bug?: Bug, onTrace?: (line: string) => void): Promise<Result>;
}

/** Runs at most `count` seeds from `first` with a bug, until a checker finds it. Undefined if none does. */
export async function findBug<Bug extends SeededBug>(
  simulation: Simulation<Bug>,
  bug: Bug,
  first: number,
  count: number,
): Promise<{ readonly seeds: number; readonly violation: string } | undefined> {
  for (let seeds = 1; seeds <= count; seeds += 1) {
    const { violation } = await simulation.run(first + seeds - 1, bug);
    if (violation !== undefined) return { seeds, violation };
  }
  return undefined;
}
