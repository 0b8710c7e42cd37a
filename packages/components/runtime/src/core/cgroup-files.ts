// The files of a cgroup: which hold which limit, and what their texts say. Both kernel interfaces.
//
// Units: CPU quota and period in microseconds, memory in bytes, CPU time in nanoseconds.
// Source: the kernel's admin-guide/cgroup-v1 and cgroup-v2; conversions are those of runc's libcontainer/cgroups.
import type { LinuxContainerResources } from "@lenj/proto/cri";

export type CgroupVersion = 1 | 2;

/** One value to write: the controller's file, relative to the group's directory (version 1: in that controller's hierarchy). */
export interface CgroupWrite {
  readonly controller: string;
  readonly file: string;
  readonly value: string;
  /** The kernel or its configuration may lack the file. */
  readonly optional: boolean;
}

/** The writes that make a group have these limits; fields that are 0 or empty mean "leave alone". */
export function planLimits(version: CgroupVersion, resources: LinuxContainerResources): CgroupWrite[] {
  const writes: CgroupWrite[] = [];
  const add = (controller: string, file: string, value: string | bigint, optional = false): void =>
    void writes.push({ controller, file, value: String(value), optional });
  if (resources.cpuShares > 0n)
    version === 1 ? add("cpu", "cpu.shares", resources.cpuShares) : add("cpu", "cpu.weight", weightFromShares(resources.cpuShares));
  const period = resources.cpuPeriod > 0n ? resources.cpuPeriod : 100_000n;
  if (version === 1) {
    if (resources.cpuPeriod > 0n) add("cpu", "cpu.cfs_period_us", resources.cpuPeriod);
    if (resources.cpuQuota !== 0n) add("cpu", "cpu.cfs_quota_us", resources.cpuQuota);
  } else if (resources.cpuQuota !== 0n || resources.cpuPeriod > 0n) {
    add("cpu", "cpu.max", `${resources.cpuQuota > 0n ? resources.cpuQuota : "max"} ${period}`);
  }
  if (resources.cpusetCpus !== "") add("cpuset", "cpuset.cpus", resources.cpusetCpus);
  if (resources.cpusetMems !== "") add("cpuset", "cpuset.mems", resources.cpusetMems);
  const limit = resources.memoryLimitInBytes;
  if (limit !== 0n) {
    if (version === 1) {
      add("memory", "memory.limit_in_bytes", limit);
      add(
        "memory",
        "memory.memsw.limit_in_bytes",
        resources.memorySwapLimitInBytes === 0n ? limit : resources.memorySwapLimitInBytes,
        true,
      );
    } else {
      add("memory", "memory.max", limit < 0n ? "max" : limit);
      const swap = resources.memorySwapLimitInBytes;
      // Version 2 counts swap alone, the CRI memory and swap together.
      if (swap > 0n && limit > 0n && swap >= limit) add("memory", "memory.swap.max", swap - limit, true);
      else if (swap === 0n && limit > 0n) add("memory", "memory.swap.max", 0n, true);
    }
  }
  for (const { pageSize, limit: pages } of resources.hugepageLimits)
    add("hugetlb", version === 1 ? `hugetlb.${pageSize}.limit_in_bytes` : `hugetlb.${pageSize}.max`, pages, true);
  if (version === 1) return writes;
  // A file that is named wins over what follows from the fields.
  const named = Object.entries(resources.unified).map(([file, value]) => ({
    controller: file.split(".")[0] ?? "",
    file,
    value,
    optional: false,
  }));
  return [...writes.filter(({ file }) => !(file in resources.unified)), ...named];
}

/** Shares 2..262144 to weight 1..10000. */
export function weightFromShares(shares: bigint): bigint {
  const clamped = shares < 2n ? 2n : shares > 262_144n ? 262_144n : shares;
  return 1n + ((clamped - 2n) * 9_999n) / 262_142n;
}

/** Allows devices; a number that is not named is any. */
export interface DeviceRule {
  readonly kind: "character" | "block";
  readonly major?: number;
  readonly minor?: number;
  /** Of the letters r, w and m (making its file). */
  readonly permissions: string;
}

/** Files of all may be made; null, zero, full, random, urandom and terminals may be used. */
const standardDeviceRules: readonly DeviceRule[] = [
  { kind: "character", permissions: "m" },
  { kind: "block", permissions: "m" },
  ...[3, 5, 7, 8, 9].map((minor) => ({ kind: "character" as const, major: 1, minor, permissions: "rwm" })),
  ...[0, 1, 2].map((minor) => ({ kind: "character" as const, major: 5, minor, permissions: "rwm" })),
  { kind: "character", major: 136, permissions: "rwm" },
];

/** For an unprivileged container with the devices that its pod asked for. */
export function planDeviceRules(devices: readonly DeviceRule[]): DeviceRule[] {
  return [...standardDeviceRules, ...devices];
}

/** As version 1's devices.allow takes it. */
export function formatDeviceRule({ kind, major, minor, permissions }: DeviceRule): string {
  return `${kind === "block" ? "b" : "c"} ${major ?? "*"}:${minor ?? "*"} ${permissions}`;
}

/** Parses "name value" lines: memory.stat, cpu.stat, memory.events, memory.oom_control. */
export function parseKeyedNumbers(text: string): Map<string, bigint> {
  const numbers = new Map<string, bigint>();
  for (const line of text.split("\n")) {
    const [name, value] = line.trim().split(/\s+/);
    if (name !== undefined && value !== undefined && /^\d+$/.test(value)) numbers.set(name, BigInt(value));
  }
  return numbers;
}

export interface Pressure {
  readonly some: PressureLine;
  readonly full: PressureLine;
}

export interface PressureLine {
  readonly avg10: number;
  readonly avg60: number;
  readonly avg300: number;
  /** Microseconds. */
  readonly total: bigint;
}

/** Parses a pressure stall file; undefined when it is not one. */
export function parsePressure(text: string): Pressure | undefined {
  const parse = (kind: string): PressureLine => {
    const match = new RegExp(`^${kind} avg10=([\\d.]+) avg60=([\\d.]+) avg300=([\\d.]+) total=(\\d+)$`, "m").exec(text);
    return {
      avg10: Number(match?.[1] ?? 0),
      avg60: Number(match?.[2] ?? 0),
      avg300: Number(match?.[3] ?? 0),
      total: BigInt(match?.[4] ?? 0),
    };
  };
  return text.startsWith("some") ? { some: parse("some"), full: parse("full") } : undefined;
}
