// Finds the processes of containers without cgroups, and reads their memory from /proc.
//
// Owns:  an open /proc/PID/stat for each process, which fails once that process is gone, even if its ID is reused.
import { closeSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { attempt } from "@lenj/base";
import { parseSharedBytes, sumFields } from "../../core/memory-limits.js";
import { containerOfProcess } from "../containers/leftover-processes.js";
import { parentOfProcess } from "../launcher/exit-watch.js";

const buffer = Buffer.allocUnsafe(1_024);
const reread = (file: number): string | undefined =>
  attempt(() => buffer.toString("latin1", 0, readSync(file, buffer, 0, buffer.length, 0)));
/** Empty if the process is gone. */
const readProc = (pid: number, name: string): string => attempt(() => readFileSync(`/proc/${pid}/${name}`, "latin1")) ?? "";
/** From the state on. Source: proc_pid_stat(5). */
const fieldsOf = (stat: string): string[] => stat.slice(stat.lastIndexOf(")") + 2).split(" ", 10);

export class ContainerProcesses {
  /** By container ID: the open file of each process. */
  readonly #members = new Map<string, Map<number, number>>();
  /** Processes of no watched container. */
  #others = new Set<number>();
  readonly #loadFile = openSync("/proc/loadavg", "r");
  #lastPID = "";
  /** A process gets its ID before /proc lists it, so each new ID causes two scans. */
  #scansDue = 0;

  watch(containerIDs: readonly string[]): void {
    for (const [id, members] of this.#members) {
      if (containerIDs.includes(id)) continue;
      for (const file of members.values()) closeSync(file);
      this.#members.delete(id);
    }
    for (const id of containerIDs.filter((one) => !this.#members.has(one))) {
      this.#members.set(id, new Map());
      this.#others.clear();
      this.#scansDue = 2;
    }
  }

  /** A container's first process must be added, because it exists before it has the container's root. */
  add(containerID: string, pid: number): void {
    const members = this.#members.get(containerID);
    if (members === undefined || members.has(pid)) return;
    const file = attempt(() => openSync(`/proc/${pid}/stat`, "r"));
    if (file !== undefined) members.set(pid, file);
  }

  /** Lists /proc only if a process was created in this PID namespace or below it. */
  discover(): void {
    const lastPID = reread(this.#loadFile)?.split(" ")[4] ?? "";
    if (lastPID !== this.#lastPID) this.#scansDue = 2;
    this.#lastPID = lastPID;
    if (this.#scansDue === 0) return;
    this.#scansDue--;
    const owners = new Map([...this.#members].flatMap(([id, members]) => [...members.keys()].map((pid) => [pid, id] as const)));
    const others = new Set<number>();
    for (const pid of readdirSync("/proc").map(Number)) {
      if (!(pid > 0) || owners.has(pid)) continue;
      // A process that has changed its root belongs to its parent's container.
      const id = this.#others.has(pid) ? undefined : (containerOfProcess(pid) ?? owners.get(parentOfProcess(pid) ?? 0));
      if (id === undefined || !this.#members.has(id)) others.add(pid);
      else {
        owners.set(pid, id);
        this.add(id, pid);
      }
    }
    this.#others = others;
  }

  /** Changes whenever a process may have gained memory: each new page is a page fault. Forgets the processes that are gone. */
  faultsOf(containerID: string): string {
    const members = this.#members.get(containerID);
    let faults = "";
    for (const [pid, file] of members ?? []) {
      const stat = reread(file);
      if (stat === undefined) {
        closeSync(file);
        members?.delete(pid);
      } else {
        const fields = fieldsOf(stat);
        faults += `${pid}:${fields[7]}:${fields[9]} `;
      }
    }
    return faults;
  }

  /** Cheap, and never less than `measure`: it counts shared pages for each process that has them. */
  estimate(containerID: string): number {
    return this.#pidsOf(containerID).reduce((sum, pid) => sum + sumFields(readProc(pid, "status"), "RssAnon", "RssShmem"), 0);
  }

  /** Walks the page tables. A process's share grows when another exits meanwhile, so the lower of two readings counts. */
  measure(containerID: string, includesSystemV: boolean): number {
    const pids = this.#pidsOf(containerID).filter((pid) => !borrowsMemory(pid));
    const first = pids.map((pid) => shareOf(pid, includesSystemV));
    if (pids.length === 1) return first[0] ?? 0;
    return pids.reduce((sum, pid, position) => sum + Math.min(first[position] ?? 0, shareOf(pid, includesSystemV)), 0);
  }

  close(): void {
    this.watch([]);
    closeSync(this.#loadFile);
  }

  #pidsOf(containerID: string): number[] {
    return [...(this.#members.get(containerID)?.keys() ?? [])];
  }
}

/** The kernel reclaims LazyFree pages, which an allocator has released with MADV_FREE. */
function shareOf(pid: number, includesSystemV: boolean): number {
  const rollup = readProc(pid, "smaps_rollup");
  const shared = sumFields(rollup, "Pss_Shmem") > 0 ? parseSharedBytes(readProc(pid, "smaps"), includesSystemV) : 0;
  return Math.max(0, sumFields(rollup, "Pss_Anon") - sumFields(rollup, "LazyFree")) + shared;
}

const forkedWithoutExec = 0x40;

/** Between vfork and exec, a child shows all of its parent's memory as its own. After fork, it has fewer pages of files mapped. */
function borrowsMemory(pid: number): boolean {
  const fields = fieldsOf(readProc(pid, "stat"));
  if ((Number(fields[6]) & forkedWithoutExec) === 0) return false;
  const filePagesOf = (one: number): string | undefined => readProc(one, "statm").split(" ")[2];
  return filePagesOf(pid) === filePagesOf(Number(fields[1]));
}
