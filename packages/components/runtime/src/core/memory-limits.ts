// Memory limits without cgroups: what counts, whom to kill, and when to sample again. Pure.
//
// M1. Only memory that a cgroup would charge and could not reclaim counts, so a container within its limit is never killed.
// M2. The kernel's high-water marks (VmHWM, ru_maxrss) include mapped files, so they cannot prove that a limit was exceeded.

/** A limit of `Infinity` is none. */
export interface LimitedPod {
  readonly id: string;
  readonly limitBytes: number;
  readonly containers: readonly { readonly id: string; readonly limitBytes: number }[];
}

export interface PodMemory {
  /** By container ID. */
  readonly containers: ReadonlyMap<string, number>;
  /** Also has the files in memory that cannot be attributed to one container. */
  readonly totalBytes: number;
}

export const limitOf = (resources: { readonly memoryLimitInBytes: bigint } | undefined): number =>
  resources === undefined || resources.memoryLimitInBytes <= 0n ? Infinity : Number(resources.memoryLimitInBytes);

/** The distance to the nearest limit. Negative if one is exceeded. */
export const headroomOf = (pod: LimitedPod, used: PodMemory): number =>
  Math.min(pod.limitBytes - used.totalBytes, ...pod.containers.map(({ id, limitBytes }) => limitBytes - (used.containers.get(id) ?? 0)));

/** The containers above their own limits, or else the largest one of a pod above its limit. */
export function planKills(pod: LimitedPod, used: PodMemory): string[] {
  const bytesOf = (id: string): number => used.containers.get(id) ?? 0;
  const above = pod.containers.filter(({ id, limitBytes }) => bytesOf(id) > limitBytes).map(({ id }) => id);
  if (above.length > 0 || used.totalBytes <= pod.limitBytes) return above;
  const ids = pod.containers.map(({ id }) => id);
  return ids.sort((a, b) => bytesOf(b) - bytesOf(a)).slice(0, 1);
}

/** About as fast as one CPU can fill new pages. */
const fillBytesPerMs = 2 * 2 ** 20;
const intervalMs = { active: 4, idle: 32, max: 1_024 } as const;

/** The time in which the headroom could be used up. It is a power of two, so that pods share their wake-ups. */
export function sampleIntervalMs(headroomBytes: number, isActive: boolean): number {
  const fillMs = Math.max(headroomBytes / fillBytesPerMs, isActive ? intervalMs.active : intervalMs.idle);
  return 2 ** Math.floor(Math.log2(Math.min(fillMs, intervalMs.max)));
}

/** The sum of the named fields of /proc/PID/status, smaps or smaps_rollup. */
export function sumFields(text: string, ...names: readonly string[]): number {
  const fields = text.matchAll(new RegExp(`^(?:${names.join("|")}):\\s+(\\d+) kB`, "gm"));
  return [...fields].reduce((sum, [, kibibytes]) => sum + Number(kibibytes) * 1_024, 0);
}

/** A process's share of shared memory that has no file in a mounted tmpfs. Other containers may have created System V segments. */
export function parseSharedBytes(smaps: string, includesSystemV: boolean): number {
  const isShared = (mapping: string): boolean => {
    const name = /^\S+ ...s \S+ \S+ \d+ +(\/dev\/zero \(deleted\)|\/memfd:|\[anon_shmem|\/SYSV)/.exec(mapping)?.[1];
    return name !== undefined && (includesSystemV || name !== "/SYSV");
  };
  return sumFields(
    smaps
      .split(/^(?=[\da-f]+-[\da-f]+ )/m)
      .filter(isShared)
      .join(""),
    "Pss",
  );
}
