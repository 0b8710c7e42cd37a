// systemd's names for cgroups: each level is a slice whose name includes those of its parents. Pure.
// Source: systemd.slice(5); pkg/kubelet/cm/cgroup_manager_linux.go.
import type { CgroupSettings } from "./cgroup.js";
import { weightOf } from "./cgroup.js";

/** "/kubepods/burstable/poda-b" → "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-poda_b.slice". */
export function slicePath(path: string): string {
  // A dash separates levels.
  const parts = path
    .split("/")
    .filter((part) => part !== "")
    .map((part) => part.replaceAll("-", "_"));
  return parts.map((_, level) => `/${parts.slice(0, level + 1).join("-")}.slice`).join("");
}

/** The pod whose group this directory is; undefined: it is none of a pod. */
export function podOfDirectory(name: string): string | undefined {
  const slice = /-pod([^-]+)\.slice$/.exec(name)?.[1];
  return slice === undefined ? /^pod(.+)$/.exec(name)?.[1] : slice.replaceAll("_", "-");
}

/** A property of a unit: its type in D-Bus, and its value. */
export type UnitProperty = readonly [name: string, type: "t" | "b", value: bigint | boolean];

/** systemd must know the limits too, because it rewrites them whenever it reloads a slice. */
export function sliceProperties(settings: CgroupSettings, version: 1 | 2): UnitProperty[] {
  const { cpuShares, cpuQuotaUs, cpuPeriodUs = 1, memoryLimitBytes, pidsMax } = settings;
  // In whole percent of a CPU, rounded up so that the containers get their full quotas.
  const quota = cpuQuotaUs === undefined ? undefined : Math.ceil((cpuQuotaUs * 100) / cpuPeriodUs) * 10_000;
  return [
    version === 1 ? ["CPUShares", "t", BigInt(cpuShares)] : ["CPUWeight", "t", BigInt(weightOf(cpuShares))],
    ...(quota === undefined ? [] : [["CPUQuotaPerSecUSec", "t", BigInt(quota)] as const]),
    ...(memoryLimitBytes === undefined ? [] : [[version === 1 ? "MemoryLimit" : "MemoryMax", "t", BigInt(memoryLimitBytes)] as const]),
    ...(pidsMax === undefined ? [] : [["TasksMax", "t", BigInt(pidsMax)] as const]),
  ];
}
