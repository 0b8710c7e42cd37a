// A stage is a running cluster on which scenarios are played. Each mode has its own way to start one.
import type { Observation } from "./observe.js";
import type { Scenario } from "./scenario.js";

export interface Implementation {
  /** Such as 1.36. */
  readonly release: string;
  /** The directory of upstream's binaries. Without it, Lenj runs, and emulates the release. */
  readonly upstream?: string;
}

export interface Stage {
  /** The namespace is new. Plays run side by side. */
  play(scenario: Scenario, namespace: string): Promise<Observation>;
  close(): Promise<void>;
}

export interface ModeDefinition {
  /** How many scenarios run side by side. */
  readonly lanes: number;
  /** A cluster keeps what its scenarios left, and becomes slower. It is replaced after this many plays. */
  readonly playsMax: number;
  /** Multiplies the weights of its families. A mode whose scenarios take little time has more of them. */
  readonly weight: number;
  /** How many scenarios of each family a recording has. */
  readonly recordedMax: number;
  /** Leaves nothing running if it fails. */
  start(implementation: Implementation): Promise<Stage>;
}
