// On a large host, V8 lets a busy process grow to four times its live heap, plus 32 MiB or more of young generation.
import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics } from "node:v8";
import { setV8Flag, v8Major } from "./v8-flags.js";

/** Growth of the old generation between two full collections. */
const growingPercent = 50;
/** Of both semi-spaces. */
const youngBytesMax = 8 * 1024 * 1024;
/** Later versions than that of Node.js 20 may require a growth factor of at least two. */
export const canLimitYoungGeneration: boolean = v8Major === 11;

/** For the whole process, however it was started. Settings on Node.js's command line take precedence. */
export function limitHeapGrowth(): void {
  const given = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ").replaceAll("_", "-");
  if (!given.includes("heap-growing")) setV8Flag("heap-growing-percent", growingPercent, 0);
  if (!canLimitYoungGeneration || given.includes("semi-space")) return;
  // V8 reads --max-semi-space-size only at startup, but the growth factor each time. An idle process shrinks, and may grow again.
  new PerformanceObserver(() => {
    const youngBytes = getHeapSpaceStatistics().find((space) => space.space_name === "new_space")?.space_size ?? 0;
    setV8Flag("semi-space-growth-factor", youngBytes < youngBytesMax ? 2 : 1, 2);
  }).observe({ type: "gc" });
}
