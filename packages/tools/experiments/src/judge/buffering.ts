// A client's operations are timed by the arrival of its lines, which says nothing if it buffers its output. Pure.
import type { ClientRecord } from "../record.js";

/** Lines that are closer came in one read. */
const blockGapMsMax = 0.1;
/** musl's buffer is the smallest, with 1 KiB. */
const blockLengthMin = 900;
/** Of one process, whereas many threads can each print a line at the same moment. */
const blockOperationsMin = 4;
const blockShareMin = 0.8;

function holdsManyOperations(lines: readonly string[]): boolean {
  const counts = new Map<string | undefined, number>();
  for (const line of lines.filter((one) => one.includes('"invoke"'))) {
    const process = /"process"\s*:\s*([^,}]*)/.exec(line)?.[1];
    counts.set(process, (counts.get(process) ?? 0) + 1);
  }
  return [...counts.values()].some((count) => count >= blockOperationsMin);
}

/** Whether nearly all output arrived in large blocks. One such block is normal after a stall. */
export function isBuffered({ lines, timesMs }: Pick<ClientRecord, "lines" | "timesMs">): boolean {
  const blocks: string[][] = [];
  for (const [index, line] of lines.entries())
    if ((timesMs[index] ?? 0) - (timesMs[index - 1] ?? -Infinity) > blockGapMsMax) blocks.push([line]);
    else blocks.at(-1)?.push(line);
  // The last is what remained at the exit.
  const full = blocks.slice(0, -1);
  const isLarge = (block: readonly string[]): boolean => block.join("\n").length >= blockLengthMin && holdsManyOperations(block);
  return full.length > 0 && full.filter(isLarge).length >= blockShareMin * full.length;
}
