// Counters of one cgroup that the runtime interface has no place for: throttling, page cache, input and output. cgroup v1 and v2.
import { readFile } from "node:fs/promises";
import type { GroupCounters } from "../core/usage.js";

const mountPoint = "/sys/fs/cgroup";
/** One tick of cpuacct.stat: USER_HZ is 100 on every architecture. */
const tickSeconds = 0.01;

/** What is there of `path` ("/kubepods/.../<id>"); nothing for a group that is gone. */
export async function readGroupCounters(path: string): Promise<GroupCounters> {
  const unified = await readNumbers(`${path}/cpu.stat`);
  return unified["usage_usec"] === undefined ? readLegacy(path) : readUnified(path, unified);
}

async function readUnified(path: string, cpu: Numbers): Promise<GroupCounters> {
  const [memory, events, swap, io] = await Promise.all([
    readNumbers(`${path}/memory.stat`),
    readNumbers(`${path}/memory.events`),
    readText(`${path}/memory.swap.current`),
    readText(`${path}/io.stat`),
  ]);
  const ioTotal = (key: string): number | undefined =>
    io === "" ? undefined : [...io.matchAll(new RegExp(`\\b${key}=(\\d+)`, "g"))].reduce((sum, match) => sum + Number(match[1]), 0);
  return {
    userSeconds: scaled(cpu["user_usec"], 1e-6),
    systemSeconds: scaled(cpu["system_usec"], 1e-6),
    periods: cpu["nr_periods"],
    throttledPeriods: cpu["nr_throttled"],
    throttledSeconds: scaled(cpu["throttled_usec"], 1e-6),
    cacheBytes: memory["file"],
    mappedFileBytes: memory["file_mapped"],
    swapBytes: swap === "" ? undefined : Number(swap),
    oomKills: events["oom_kill"],
    readBytes: ioTotal("rbytes"),
    writtenBytes: ioTotal("wbytes"),
    reads: ioTotal("rios"),
    writes: ioTotal("wios"),
  };
}

async function readLegacy(path: string): Promise<GroupCounters> {
  const [ticks, cpu, memory, oom, bytes, operations] = await Promise.all([
    readNumbers(`cpuacct${path}/cpuacct.stat`),
    readNumbers(`cpu${path}/cpu.stat`),
    readNumbers(`memory${path}/memory.stat`),
    readNumbers(`memory${path}/memory.oom_control`),
    readText(`blkio${path}/blkio.throttle.io_service_bytes`),
    readText(`blkio${path}/blkio.throttle.io_serviced`),
  ]);
  const ioTotal = (text: string, word: string): number | undefined =>
    text === ""
      ? undefined
      : [...text.matchAll(new RegExp(`^\\S+ ${word} (\\d+)$`, "gm"))].reduce((sum, match) => sum + Number(match[1]), 0);
  return {
    userSeconds: scaled(ticks["user"], tickSeconds),
    systemSeconds: scaled(ticks["system"], tickSeconds),
    periods: cpu["nr_periods"],
    throttledPeriods: cpu["nr_throttled"],
    throttledSeconds: scaled(cpu["throttled_time"], 1e-9),
    cacheBytes: memory["total_cache"],
    mappedFileBytes: memory["total_mapped_file"],
    swapBytes: memory["total_swap"],
    oomKills: oom["oom_kill"],
    readBytes: ioTotal(bytes, "Read"),
    writtenBytes: ioTotal(bytes, "Write"),
    reads: ioTotal(operations, "Read"),
    writes: ioTotal(operations, "Write"),
  };
}

type Numbers = Readonly<Record<string, number | undefined>>;

/** Lines of "name number". */
async function readNumbers(file: string): Promise<Numbers> {
  const lines = (await readText(file)).split("\n").map((line) => line.split(" "));
  return Object.fromEntries(lines.filter((words) => words.length === 2).map(([name, value]) => [name, Number(value)]));
}

async function readText(file: string): Promise<string> {
  return readFile(`${mountPoint}/${file}`, "utf8").catch(() => "");
}

function scaled(value: number | undefined, factor: number): number | undefined {
  return value === undefined ? undefined : value * factor;
}
