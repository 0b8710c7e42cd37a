// The state of the current unit, as the host stores it.
import { parseUnit } from "./file/parse-unit.js";
import type { LearnHost } from "./host.js";
import type { NodeSettings } from "./nodes.js";
import type { Unit, UnitFile } from "./unit.js";

export interface Progress {
  /** A copy, so that reset works after the file has changed. */
  readonly file: UnitFile;
  readonly seed: number;
  /** False until the setup has finished. */
  readonly isSetUp: boolean;
  /** The numbers of the tasks whose last check passed. */
  readonly passed: readonly number[];
  /** By the number of the task. */
  readonly hintsShown: Readonly<Record<number, number>>;
  /** The default namespace of kubectl before the start. */
  readonly earlierNamespace?: string | undefined;
  /** The lab before the start. */
  readonly before: { readonly faults: readonly string[]; readonly nodes: readonly NodeSettings[] };
}

export const readProgress = (state: string): Progress | undefined => (state === "" ? undefined : (JSON.parse(state) as Progress));

export const writeProgress = (host: LearnHost, progress: Progress): void => host.state.write(JSON.stringify(progress));

export function currentUnit(state: string): Unit | undefined {
  const progress = readProgress(state);
  return progress && parseUnit(progress.file, progress.seed);
}
