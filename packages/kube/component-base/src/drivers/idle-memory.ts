// Returns a burst's memory to the kernel. V8 collects garbage only while a process allocates, and glibc keeps what is freed.
import { readFileSync } from "node:fs";
import type { EventLoopUtilization } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { measureMemory } from "node:vm";
import { attempt } from "@lenj/base";
import { codeFlushFlags } from "@lenj/base/v8-flags";
import { ReleaseSchedule } from "../release-schedule.js";

/** Each wait is up to twice this, so that processes which started together do not all collect at once. */
const sampleMs = 10_000;
/** Collecting a larger heap at once could outlast a Raft election timeout. */
const heapBytesMax = 128e6;
/** V8 frees buffers on another thread. */
const sweepMs = 500;

/** What else lets go of memory after a long rest, before the collection. A failure is ignored. */
export const afterLongRest = new Set<() => Promise<void>>();

/** For the rest of the process's life, which it does not prolong. */
export function releaseMemoryWhenIdle(): void {
  // Node.js may lack the inspector, or refuse it.
  watch().catch(() => {});
}

async function watch(): Promise<void> {
  const schedule = new ReleaseSchedule();
  for (let before: EventLoopUtilization | undefined; ; before = performance.eventLoopUtilization()) {
    await sleep(sampleMs * (1 + Math.random()), undefined, { ref: false });
    const { utilization } = performance.eventLoopUtilization(before);
    const release = schedule.plan({ atMs: performance.now(), utilization, residentBytes: readResidentBytes() });
    if (release === undefined) continue;
    if (release === "code") await Promise.allSettled([...afterLongRest].map((letGo) => letGo()));
    await shrinkHeap(release === "code" ? codeFlushFlags : undefined);
    (await import("@lenj/syscalls/trim")).trimHeap();
    schedule.onReleased(release, performance.now(), readResidentBytes());
  }
}

/** On Linux without mapped files: the kernel evicts pages of the Node.js binary at any time, which would hide the heap's growth. */
export function readResidentBytes(): number {
  const [, kibibytes] = /^RssAnon:\s+(\d+)/m.exec(attempt(() => readFileSync("/proc/self/status", "utf8")) ?? "") ?? [];
  return kibibytes === undefined ? process.memoryUsage.rss() : Number(kibibytes) * 1_024;
}

/** A large heap may be mostly garbage, which only a collection can tell. */
export async function shrinkHeap(flags?: typeof codeFlushFlags): Promise<void> {
  const isLarge = (): boolean => process.memoryUsage().heapUsed >= heapBytesMax;
  if (isLarge()) await collectIncrementally();
  if (!isLarge()) await collectGarbage(flags);
}

/** Marks in steps between other tasks. Node.js has no other way to ask for that, and would warn in the log that this one is experimental. */
async function collectIncrementally(): Promise<void> {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  const collected = attempt(() => measureMemory({ execution: "eager" }));
  process.emitWarning = emitWarning;
  await collected;
  await sleep(sweepMs, undefined, { ref: false });
}

/** Unlike `gc()`, this needs no flag, compacts the heap and shrinks the young generation. The session opens no port. */
async function collectGarbage(flags?: typeof codeFlushFlags): Promise<void> {
  const session = new (await import("node:inspector")).Session();
  session.connect();
  if (flags !== undefined) setFlagsFromString(flags.before);
  await new Promise((resolve) => session.post("HeapProfiler.collectGarbage", resolve));
  if (flags !== undefined) setFlagsFromString(flags.after);
  await sleep(sweepMs, undefined, { ref: false });
  session.disconnect();
}
