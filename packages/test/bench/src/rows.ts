// The lines of the benchmarks' tables.
import { note, short } from "./aims.js";
import { median } from "./store/load.js";

/** For each round, Lenj's figure and then the peer's, if there is a peer. */
export type Rounds = readonly (readonly number[])[];

export interface Comparison {
  readonly ours: number;
  readonly theirs: number;
  readonly ratio: number;
}

/** Medians of both, and the median of the rounds' ratios, because a change in the host's speed affects both sides of a round. */
export function compare(rounds: Rounds): Comparison {
  const of = (side: number): number => median(rounds.map((round) => round[side] ?? Number.NaN));
  return { ours: of(0), theirs: of(1), ratio: median(rounds.map(([ours = Number.NaN, theirs = Number.NaN]) => ours / theirs)) };
}

/** Lenj/peer=ratio, or only Lenj's figure if there is no peer. */
export function cell({ ours, theirs, ratio }: Comparison): string {
  return Number.isNaN(theirs) ? short(ours) : `${short(ours)}/${short(theirs)}=${Number.isFinite(ratio) ? ratio.toFixed(2) : "-"}`;
}

/** Also notes the row for the table of aims. */
export function print(name: string, unit: string, rounds: Rounds): void {
  const comparison = compare(rounds);
  note(name, { ...comparison, unit });
  console.log(`${name.padEnd(78)} ${cell(comparison).padStart(22)} ${unit}`);
}

export function printColumns(name: string, cells: readonly (string | number)[], width = 14): void {
  console.log(name.padEnd(56) + cells.map((one) => (typeof one === "number" ? short(one) : one).padStart(width)).join(""));
}
