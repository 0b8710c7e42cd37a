// CPU sets in the kernel's list format, and the choice of CPUs to assign together. Pure.
// Source: cpuset(7); pkg/kubelet/cm/cpumanager/cpu_assignment.go.

export interface LogicalCPU {
  readonly id: number;
  readonly core: number;
  readonly socket: number;
}

/** "0-2,5" → 0, 1, 2, 5. */
export function parseCPUSet(text: string): number[] {
  return text
    .trim()
    .split(",")
    .filter(Boolean)
    .flatMap((part) => {
      const [first = 0, last = first] = part.split("-").map(Number);
      return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
    });
}

export function formatCPUSet(ids: Iterable<number>): string {
  const runs: [first: number, last: number][] = [];
  for (const id of [...ids].sort((a, b) => a - b)) {
    const run = runs.at(-1);
    if (run !== undefined && run[1] === id - 1) run[1] = id;
    else runs.push([id, id]);
  }
  return runs.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`)).join();
}

/**
 * `count` of the free CPUs, as close together as they can be: whole sockets, then whole cores, then what is left of a core that others
 * use already. Undefined: there are not so many.
 */
export function chooseCPUs(all: readonly LogicalCPU[], free: ReadonlySet<number>, count: number): number[] | undefined {
  const chosen: number[] = [];
  const isFree = ({ id }: LogicalCPU): boolean => free.has(id) && !chosen.includes(id);
  const byCore = ({ core, socket }: LogicalCPU): string => `${socket}/${core}`;
  for (const keyOf of [({ socket }: LogicalCPU): string => String(socket), byCore]) {
    for (const members of groupsOf(all, keyOf))
      if (members.every(isFree) && members.length <= count - chosen.length) chosen.push(...members.map(({ id }) => id));
  }
  const rest = groupsOf(all, byCore)
    .map((members) => members.filter(isFree))
    .sort((a, b) => a.length - b.length)
    .flat();
  chosen.push(...rest.slice(0, count - chosen.length).map(({ id }) => id));
  return chosen.length < count ? undefined : chosen.sort((a, b) => a - b);
}

function groupsOf(all: readonly LogicalCPU[], keyOf: (cpu: LogicalCPU) => string): LogicalCPU[][] {
  const groups = new Map<string, LogicalCPU[]>();
  for (const cpu of all) groups.set(keyOf(cpu), [...(groups.get(keyOf(cpu)) ?? []), cpu]);
  return [...groups.values()];
}
