// The lines of `npm run bench:lab`.
import { note, noteRounds } from "../aims.js";
import { median } from "../store/load.js";

export function print(name: string, value: number, unit: string): void {
  note(name, { ours: value, unit });
  console.log(`${name.padEnd(78)} ${value.toPrecision(3).padStart(8)} ${unit}`);
}

/** Prints the median of each side, and of the rounds' ratios. `theirs` is empty without a peer. */
export function printBeside(name: string, unit: string, ours: readonly number[], theirs: readonly number[]): void {
  print(name, median(ours), unit);
  if (theirs.length === 0) return;
  const rounds = ours.map((value, round) => ({ ours: value, theirs: theirs[round] ?? Number.NaN }));
  noteRounds(name, unit, rounds);
  const ratio = median(rounds.map((round) => round.ours / round.theirs)).toFixed(2);
  console.log(
    `${"  upstream's control plane, without nodes".padEnd(78)} ${median(theirs).toPrecision(3).padStart(8)} ${unit}, ratio ${ratio}`,
  );
}
