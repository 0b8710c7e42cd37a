// The capacity of this host or node sandbox. It is read from the cgroup first, because /proc shows the whole host.
import { readFile, stat, statfs } from "node:fs/promises";
import { arch, availableParallelism, release, totalmem } from "node:os";
import type { Logger } from "@lenj/base";
import type { NodeFacts } from "../core/node-status.js";

const cgroupRoot = "/sys/fs/cgroup";
const architectures: Readonly<Record<string, string>> = {
  x64: "amd64",
  arm64: "arm64",
  arm: "arm",
  ia32: "386",
  ppc64: "ppc64le",
  s390x: "s390x",
  riscv64: "riscv64",
};

export interface HostCapacity {
  readonly milliCPU: number;
  readonly memoryBytes: number;
}

export async function readCapacity(): Promise<HostCapacity> {
  const milliCPU = availableParallelism() * 1000;
  const quota = (await readQuota()) ?? milliCPU;
  const limit = (await readNumber("memory/memory.limit_in_bytes")) ?? (await readNumber("memory.max"));
  const installed = totalmem();
  // Without a limit v1 shows a number near 2^63.
  return { milliCPU: Math.min(milliCPU, quota), memoryBytes: limit !== undefined && limit < installed ? limit : installed };
}

async function readQuota(): Promise<number | undefined> {
  const unified = await readText(`${cgroupRoot}/cpu.max`);
  if (unified !== undefined) {
    const [quota, period] = unified.trim().split(" ").map(Number);
    return quota === undefined || Number.isNaN(quota) || !period ? undefined : Math.floor((quota * 1000) / period);
  }
  const quota = await readNumber("cpu/cpu.cfs_quota_us");
  const period = await readNumber("cpu/cpu.cfs_period_us");
  return quota === undefined || quota <= 0 || !period ? undefined : Math.floor((quota * 1000) / period);
}

export async function readSystemInfo(): Promise<NodeFacts["system"]> {
  const osRelease = (await readText("/etc/os-release")) ?? "";
  const capacity = await readSwapCapacity();
  return {
    ...(capacity > 0 && { swap: { capacity } }),
    machineID: ((await readText("/etc/machine-id")) ?? "").trim(),
    systemUUID: ((await readText("/sys/class/dmi/id/product_uuid")) ?? "").trim(),
    bootID: ((await readText("/proc/sys/kernel/random/boot_id")) ?? "").trim(),
    kernelVersion: release(),
    osImage: /^PRETTY_NAME="?([^"\n]*)"?/m.exec(osRelease)?.[1] ?? "Linux",
    architecture: architectures[arch()] ?? arch(),
  };
}

export async function readStorageBytes(path: string): Promise<number> {
  const fs = await statfs(path);
  return fs.blocks * fs.bsize;
}

/** Memory of the node's cgroup that cannot be reclaimed at once; where there is no such cgroup, of the host. */
export async function readWorkingSet(memoryBytes: number): Promise<number> {
  const usage = (await readNumber("memory/memory.usage_in_bytes")) ?? (await readNumber("memory.current"));
  const statistics = (await readText(`${cgroupRoot}/memory/memory.stat`)) ?? (await readText(`${cgroupRoot}/memory.stat`)) ?? "";
  const inactive = Number(/^(?:total_inactive_file|inactive_file) (\d+)/m.exec(statistics)?.[1] ?? 0);
  if (usage !== undefined) return Math.max(usage - inactive, 0);
  const available = Number(/^MemAvailable:\s+(\d+)/m.exec((await readText("/proc/meminfo")) ?? "")?.[1] ?? 0) * 1024;
  return Math.max(memoryBytes - available, 0);
}

/** From the node's cgroup, or else from the host. In cgroup v1, the counters with "total_" include those of child groups. */
export async function readMemoryCounters(): Promise<{ rssBytes: number; pageFaults: number; majorPageFaults: number }> {
  const files = [`${cgroupRoot}/memory/memory.stat`, `${cgroupRoot}/memory.stat`, "/proc/vmstat"];
  const text = (await Promise.all(files.map(readText))).find((found) => found !== undefined) ?? "";
  const counter = (name: string): number | undefined => {
    const found = new RegExp(`^total_${name} (\\d+)`, "m").exec(text) ?? new RegExp(`^${name} (\\d+)`, "m").exec(text);
    return found === null ? undefined : Number(found[1]);
  };
  const anonymousBytes = Number(/^AnonPages:\s+(\d+)/m.exec((await readText("/proc/meminfo")) ?? "")?.[1] ?? 0) * 1024;
  return {
    rssBytes: counter("rss") ?? counter("anon") ?? anonymousBytes,
    pageFaults: counter("pgfault") ?? 0,
    majorPageFaults: counter("pgmajfault") ?? 0,
  };
}

/** Nanoseconds of CPU used by everything of the node; undefined where its cgroup does not say. */
export async function readCPUUsage(): Promise<number | undefined> {
  const legacy = await readNumber("cpuacct/cpuacct.usage");
  if (legacy !== undefined) return legacy;
  const text = await readText(`${cgroupRoot}/cpu.stat`);
  const micros = /^usage_usec (\d+)/m.exec(text ?? "")?.[1];
  return micros === undefined ? undefined : Number(micros) * 1000;
}

async function readNumber(file: string): Promise<number | undefined> {
  const text = await readText(`${cgroupRoot}/${file}`);
  const value = text === undefined ? Number.NaN : Number(text.trim());
  return Number.isNaN(value) ? undefined : value;
}

async function readText(path: string): Promise<string | undefined> {
  return readFile(path, "utf8").catch(() => undefined);
}

/** The swap that pods may share. Undefined if cgroups cannot limit it, with a warning if limits were requested. */
export async function readSwapBytes(canLimit: boolean, isLimited: boolean, logger: Logger): Promise<number | undefined> {
  if (!canLimit) {
    if (isLimited) logger.warn("Swap is not limited: memory.swap.max needs cgroup v2");
    return undefined;
  }
  return isLimited ? readSwapCapacity() : 0;
}

async function readSwapCapacity(): Promise<number> {
  return Number(/^SwapTotal:\s+(\d+)/m.exec((await readText("/proc/meminfo")) ?? "")?.[1] ?? 0) * 1024;
}

/** Whether the kernel enforces AppArmor and exposes its profiles. */
export async function enforcesAppArmor(): Promise<boolean> {
  const present = await stat("/sys/kernel/security/apparmor").catch(() => undefined);
  const enabled = await readFile("/sys/module/apparmor/parameters/enabled", "utf8").catch(() => "");
  return present !== undefined && enabled.startsWith("Y");
}
