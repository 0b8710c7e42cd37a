// Measures the node itself: its cgroup where it has one, else the host.
import { readdir, readFile, statfs } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { readCPUUsage, readMemoryCounters, readWorkingSet } from "../../node/drivers/host-info.js";
import type { CPUUsage, FileSystemUsage, LinkUsage, NodeUsage } from "../core/usage.js";

export interface NodeUsagePorts {
  readonly nodeName: string;
  readonly memoryBytes: number;
  /** The file system that volumes, logs and writable layers share. */
  readonly rootDirectory: string;
  readonly nowMs: () => number;
}

/** One tick of /proc/stat: USER_HZ is 100 on every architecture. */
const tickNanoSeconds = 10_000_000;
/** Shorter intervals say little about a rate. */
const rateIntervalMsMin = 1_000;

export class NodeUsageReader {
  readonly #nodeRate = new CPURate();
  readonly #ownRate = new CPURate();

  constructor(readonly ports: NodeUsagePorts) {}

  async read(): Promise<NodeUsage> {
    const { nodeName, memoryBytes, rootDirectory, nowMs } = this.ports;
    const [nanoSeconds, workingSetBytes, counters, links, defaultLink, fs, uptime, processes] = await Promise.all([
      readCPUUsage().then((value) => value ?? readHostCPU()),
      readWorkingSet(memoryBytes),
      readMemoryCounters(),
      readLinks("/proc/net/dev"),
      readDefaultLink(),
      readFileSystem(rootDirectory, nowMs()),
      readFile("/proc/uptime", "utf8"),
      readProcesses(),
    ]);
    const atMs = nowMs();
    return {
      name: nodeName,
      bootedAtMs: atMs - Number(uptime.split(" ")[0]) * 1000,
      cores: availableParallelism(),
      memoryBytes,
      cpu: this.#nodeRate.measure(atMs, nanoSeconds),
      memory: {
        atMs,
        usageBytes: workingSetBytes,
        workingSetBytes,
        availableBytes: Math.max(memoryBytes - workingSetBytes, 0),
        ...counters,
      },
      kubelet: this.#readOwn(atMs),
      links,
      defaultLink,
      fs,
      imageFs: fs,
      processes,
    };
  }

  #readOwn(atMs: number): NodeUsage["kubelet"] {
    const { userCPUTime, systemCPUTime, minorPageFault, majorPageFault } = process.resourceUsage();
    const rssBytes = process.memoryUsage.rss();
    const faults = { pageFaults: minorPageFault + majorPageFault, majorPageFaults: majorPageFault };
    return {
      startedAtMs: atMs - process.uptime() * 1000,
      cpu: this.#ownRate.measure(atMs, (userCPUTime + systemCPUTime) * 1000),
      memory: { atMs, usageBytes: rssBytes, workingSetBytes: rssBytes, rssBytes, ...faults },
    };
  }
}

class CPURate {
  #previous: CPUUsage | undefined;

  measure(atMs: number, totalNanoSeconds: number): CPUUsage {
    const previous = this.#previous;
    const elapsedMs = atMs - (previous?.atMs ?? atMs);
    if (previous !== undefined && elapsedMs < rateIntervalMsMin) return { atMs, totalNanoSeconds, nanoCores: previous.nanoCores };
    const nanoCores = previous && Math.round(((totalNanoSeconds - previous.totalNanoSeconds) * 1000) / elapsedMs);
    this.#previous = { atMs, totalNanoSeconds, nanoCores };
    return this.#previous;
  }
}

async function readHostCPU(): Promise<number> {
  const ticks = (/^cpu\s+(.*)$/m.exec(await readFile("/proc/stat", "utf8"))?.[1] ?? "").split(" ").map(Number);
  // user, nice, system, (idle, iowait,) irq, softirq, steal.
  return [0, 1, 2, 5, 6, 7].reduce((sum, position) => sum + (ticks[position] ?? 0), 0) * tickNanoSeconds;
}

/** The links of one network namespace but its loopback; nothing where the file is gone. */
export async function readLinks(file: string): Promise<LinkUsage[]> {
  const text = await readFile(file, "utf8").catch(() => "");
  return text.split("\n").flatMap((line) => {
    const [name, counters] = line.split(":").map((part) => part.trim());
    if (name === undefined || counters === undefined || name === "lo") return [];
    const [rxBytes = 0, rxPackets, rxErrors = 0, rxDropped, , , , , txBytes = 0, txPackets, txErrors = 0, txDropped] = counters
      .split(/\s+/)
      .map(Number);
    return [{ name, rxBytes, rxPackets, rxErrors, rxDropped, txBytes, txPackets, txErrors, txDropped }];
  });
}

async function readDefaultLink(): Promise<string | undefined> {
  const routes = await readFile("/proc/net/route", "utf8").catch(() => "");
  return routes
    .split("\n")
    .map((line) => line.split("\t"))
    .find(([, destination]) => destination === "00000000")?.[0];
}

export async function readFileSystem(path: string, atMs: number): Promise<FileSystemUsage | undefined> {
  const fs = await statfs(path).catch(() => undefined);
  if (fs === undefined) return undefined;
  return {
    atMs,
    capacityBytes: fs.blocks * fs.bsize,
    availableBytes: fs.bavail * fs.bsize,
    usedBytes: (fs.blocks - fs.bfree) * fs.bsize,
    inodes: fs.files,
    inodesFree: fs.ffree,
    inodesUsed: fs.files - fs.ffree,
  };
}

export async function readProcesses(): Promise<NodeUsage["processes"]> {
  const [entries, max] = await Promise.all([
    readdir("/proc").catch(() => []),
    readFile("/proc/sys/kernel/pid_max", "utf8").catch(() => ""),
  ]);
  return max === "" ? undefined : { count: entries.filter((entry) => /^\d+$/.test(entry)).length, max: Number(max) };
}
