// One side of a twin run. It starts a cluster when the first scenario needs one, and replaces it when it is worn.
import type { Observation } from "./observe.js";
import type { Scenario } from "./scenario.js";
import type { Implementation, ModeDefinition, Stage } from "./stage.js";
import { namespaceNumbered } from "./witness.js";

interface Generation {
  readonly stage: Promise<Stage>;
  readonly plays: Promise<unknown>[];
}

export class Twin {
  readonly #mode: ModeDefinition;
  readonly #implementation: Implementation;
  #generation: Generation | undefined;
  #isClosed = false;

  constructor(mode: ModeDefinition, implementation: Implementation) {
    this.#mode = mode;
    this.#implementation = implementation;
  }

  play(scenario: Scenario): Promise<Observation> {
    if (this.#generation === undefined || this.#generation.plays.length >= this.#mode.playsMax)
      this.#generation = { stage: this.#startAfter(this.#generation), plays: [] };
    const { stage, plays } = this.#generation;
    const namespace = namespaceNumbered(plays.length + 1);
    const observation = stage.then((started) => started.play(scenario, namespace));
    plays.push(
      observation.then(
        () => undefined,
        () => undefined,
      ),
    );
    return observation;
  }

  /** Plays that are under way fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await closeStage(this.#generation);
  }

  async #startAfter(previous: Generation | undefined): Promise<Stage> {
    await Promise.all(previous?.plays ?? []);
    await closeStage(previous);
    if (this.#isClosed) throw new Error("The run has ended.");
    return this.#mode.start(this.#implementation);
  }
}

/** A stage that failed to start has reported that to its plays. */
const closeStage = async (generation: Generation | undefined): Promise<void> => (await generation?.stage.catch(() => undefined))?.close();
