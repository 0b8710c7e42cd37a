// Holds the logs of containers within a size. Times are those of the wall clock. Pure.
//
// L1. When it is full, the largest log loses the repetitions of its most frequent lines. If that frees little, it loses its older half.
import { getOrInsert, plural } from "@lenj/base";
import type { ContainerLog } from "../record.js";

export const logLengthMax = 16 * 2 ** 20;
const lineLengthMax = 2_000;
/** For a line's time, and its place in a report. */
const lineOverhead = 16;
/** Of lines that differ only in their numbers. */
const repetitionsMax = 100;

interface Line {
  readonly wallMs: number;
  readonly text: string;
}

interface Log {
  lines: Line[];
  length: number;
  repeated: number;
  oldest: number;
}

const lengthOf = (lines: readonly Line[]): number => lines.reduce((sum, { text }) => sum + text.length + lineOverhead, 0);

export class LogStore {
  readonly #logs = new Map<string, Log>();
  #length = 0;

  constructor(readonly lengthMax: number = logLengthMax) {}

  add(name: string, wallMs: number, text: string): void {
    const log = getOrInsert(this.#logs, name, () => ({ lines: [], length: 0, repeated: 0, oldest: 0 }));
    const line = { wallMs, text: text.length > lineLengthMax ? `${text.slice(0, lineLengthMax)} [cut]` : text };
    log.lines.push(line);
    this.#resize(log, log.length + lengthOf([line]));
    if (this.#length > this.lengthMax)
      this.#shrink([...this.#logs.values()].reduce((most, one) => (one.length > most.length ? one : most)));
  }

  /** With times since `startWallMs`. */
  read(startWallMs: number): { logs: ContainerLog[]; omissions: string[] } {
    const logs = [...this.#logs].map(([name, { lines }]) => ({
      name,
      timesMs: lines.map(({ wallMs }) => wallMs - startWallMs),
      lines: lines.map(({ text }) => text),
    }));
    const omissions = [...this.#logs].flatMap(([name, { repeated, oldest }]) => [
      ...(repeated > 0 ? [`${plural(repeated, "line")} of ${name} that repeat others, apart from their numbers`] : []),
      ...(oldest > 0 ? [`the oldest ${plural(oldest, "line")} of ${name}`] : []),
    ]);
    return { logs, omissions };
  }

  #shrink(log: Log): void {
    const counts = new Map<string, number>();
    const rare = log.lines.filter(({ text }) => {
      const shape = text.replace(/[\da-f]*\d[\da-f]*/gi, "0");
      return (counts.set(shape, (counts.get(shape) ?? 0) + 1).get(shape) as number) <= repetitionsMax;
    });
    const kept = lengthOf(rare) < 0.75 * log.length ? rare : log.lines.slice(Math.ceil(log.lines.length / 2));
    log[kept === rare ? "repeated" : "oldest"] += log.lines.length - kept.length;
    log.lines = kept;
    this.#resize(log, lengthOf(kept));
  }

  #resize(log: Log, length: number): void {
    this.#length += length - log.length;
    log.length = length;
  }
}
