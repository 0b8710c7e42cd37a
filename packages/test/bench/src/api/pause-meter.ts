// Loaded into our api-server before its own program: tells how long its event loop stood still since the last time that the benchmark asked.
// Time in which it was ready to go on and the machine ran somebody else is not its own, and does not count.
import { openSync, readSync } from "node:fs";

const resolutionMs = 1;
const statistics = openSync(`/proc/self/task/${process.pid}/schedstat`, "r");
const text = Buffer.alloc(100);

/** Of the thread that runs the loop. */
function waitedMs(): number {
  const length = readSync(statistics, text, 0, text.length, 0);
  return Number(text.toString("latin1", 0, length).split(" ")[1]) / 1e6;
}

let longestPauseMs = 0;

// Not before it is needed: the timer costs CPU time, which other rows measure.
process.once("message", () => {
  let [lastMs, lastWaitedMs] = [performance.now(), waitedMs()];
  setInterval(() => {
    const [nowMs, nowWaitedMs] = [performance.now(), waitedMs()];
    // A timer that is in time is late by its resolution.
    longestPauseMs = Math.max(longestPauseMs, nowMs - lastMs - resolutionMs - (nowWaitedMs - lastWaitedMs));
    [lastMs, lastWaitedMs] = [nowMs, nowWaitedMs];
  }, resolutionMs).unref();
});
process.on("message", () => {
  process.send?.({ longestPauseMs });
  longestPauseMs = 0;
});
// It keeps nobody alive.
process.channel?.unref();
