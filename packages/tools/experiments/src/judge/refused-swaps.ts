// A refused compare-and-swap is no failure, so a store that refuses all of them after a fault would look available. Pure.
import type { Operation } from "@lenj/consistency";
import type { RequestRecord } from "../record.js";
import { type Findings, seconds } from "./findings.js";
import { chanceOfError } from "./outages.js";
import type { Disturbances } from "./series.js";

const chanceMax = 0.01;

/** `calls` has the times of `operations`. Contention can refuse several in a row, so their share of successes before the faults decides. */
export function doubtSwaps(
  client: string,
  operations: readonly Operation[],
  calls: readonly RequestRecord[],
  { spans, firstMs }: Disturbances,
  found: Findings,
  recoveryMsMax = Infinity,
): void {
  const endMs = spans.reduce((latest, { untilMs }) => Math.max(latest, untilMs), firstMs);
  const swaps = calls.flatMap(({ atMs, tookMs }, at) =>
    operations[at]?.f === "cas" ? { atMs, untilMs: atMs + tookMs, isDone: operations[at].outcome === "ok" } : [],
  );
  const [early, late] = [swaps.filter(({ untilMs }) => untilMs < firstMs), swaps.filter(({ atMs }) => atMs >= endMs)];
  const done = early.filter(({ isDone }) => isDone).length;
  const chanceOf = (refusals: number): number => (1 - done / (early.length + 1)) ** refusals;
  if (late.length === 0 || late.some(({ isDone }) => isDone)) {
    let [fromMs, count] = [0, 0];
    const last = swaps.find(({ atMs, isDone }) => {
      if (count === 0) fromMs = atMs;
      count = isDone || atMs < firstMs ? 0 : count + 1;
      return atMs - fromMs > recoveryMsMax && chanceOf(count) < chanceOfError / swaps.length;
    });
    if (last && found.violations.length === 0)
      found.inconclusive.push(
        `every cas operation of client ${client} was refused for over ${seconds(recoveryMsMax)} from ${seconds(fromMs)}, which may be an outage`,
      );
    return;
  }
  const text = `none of the ${late.length} after the last fault or step succeeded, and ${done} of ${early.length} before the first`;
  if (chanceOf(late.length) < chanceMax) found.inconclusive.push(`the cas operations of client ${client} may not have recovered: ${text}`);
  else found.notChecked.push(`whether the cas operations of client ${client} recovered (${text})`);
}
