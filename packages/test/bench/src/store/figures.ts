// One number of each side, with what it means; and work that is measured in rounds.
import type { BenchCluster } from "./cluster.js";
import type { Load } from "./load.js";

/** A row of the table. */
export interface Work {
  readonly name: string;
  /** Operations of one measurement. */
  readonly operations: number;
  /** Operations before it is measured, where those of the other rows would take too long. */
  readonly warmUp?: number;
  measure(cluster: BenchCluster, operations: number): Promise<Load>;
}

export interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly value: number;
}

/** Of several: the middle one and the worst. */
export function spread(name: string, times: readonly number[]): Figure[] {
  const sorted = [...times].sort((a, b) => a - b);
  const figure = (which: string, value: number | undefined): Figure => ({
    name: `${name}, ${which} of ${times.length}`,
    unit: "ms",
    value: value ?? Number.NaN,
  });
  return [figure("p50", sorted[Math.floor(sorted.length / 2)]), figure("max", sorted.at(-1))];
}
