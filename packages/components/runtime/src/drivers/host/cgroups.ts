// Cgroups of sandboxes and containers on the node's file systems, version 1 (one hierarchy a controller) or 2 (one for all).
//
// Owns:  directories below the parents that the kubelet makes.
// G1. Where no hierarchy can be written (no root), groups are not made and limits and statistics are absent; `kind` says so.
//     Where version 2 hands a controller not down (in a container, often all), its limits alone are absent; `hasLimits` says so.
//     Without the memory controller, ../memory/ enforces those limits.
// G2. Removing kills what is still inside.
import { closeSync, mkdirSync, openSync, readFileSync, rmdirSync, writeFileSync, writeSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt, pollUntil, SystemClock, succeeds } from "@lenj/base";
import { handControllersDown } from "@lenj/component-base";
import type { LinuxContainerResources } from "@lenj/proto/cri";
import {
  type CgroupVersion,
  type CgroupWrite,
  type DeviceRule,
  formatDeviceRule,
  type Pressure,
  parseKeyedNumbers,
  parsePressure,
  planLimits,
} from "../../core/cgroup-files.js";
import { RuntimeError } from "../../core/errors.js";
import type { DeviceFilter } from "../../core/launch/device-filter.js";
import type { CgroupView } from "../../core/mount-plan.js";

interface Hierarchy {
  /** "cpu", "memory", … or "" for version 2 */
  readonly name: string;
  readonly controllers: readonly string[];
  readonly mountPoint: string;
  readonly data: string;
}

export interface CgroupUsage {
  readonly cpuNanoseconds: bigint;
  readonly memoryUsage: bigint;
  readonly workingSet: bigint;
  readonly rss: bigint;
  readonly pageFaults: bigint;
  readonly majorPageFaults: bigint;
  /** 0: no limit */
  readonly memoryLimit: bigint;
  readonly swapUsage: bigint;
  readonly processes: bigint;
  readonly cpuPressure: Pressure | undefined;
  readonly memoryPressure: Pressure | undefined;
  readonly ioPressure: Pressure | undefined;
}

const unlimitedFrom = 1n << 62n;

export class Cgroups {
  readonly kind: "v1" | "v2" | "none";
  readonly #hierarchies: readonly Hierarchy[];
  /** That groups have. */
  readonly #controllers: readonly string[];

  constructor(mountInfo: string = readFileSync("/proc/self/mountinfo", "utf8")) {
    const found = parseHierarchies(mountInfo);
    const v1 = found.filter((hierarchy) => hierarchy.name !== "").filter(isWritable);
    const v2 = found.filter((hierarchy) => hierarchy.name === "").filter(isWritable);
    this.#hierarchies = v1.length > 0 ? v1 : v2;
    this.kind = v1.length > 0 ? "v1" : v2.length > 0 ? "v2" : "none";
    this.#controllers = this.#hierarchies.flatMap(({ name, controllers, mountPoint }) =>
      name === "" ? handControllersDown(mountPoint) : controllers,
    );
  }

  /** Whether CPU and memory can be limited. */
  get hasLimits(): boolean {
    return this.#controllers.includes("cpu") && this.limitsMemory;
  }

  get limitsMemory(): boolean {
    return this.#controllers.includes("memory");
  }

  /** What a container sees below /sys/fs/cgroup. */
  get views(): CgroupView[] {
    return this.#hierarchies.map((hierarchy) => ({
      filesystem: this.kind === "v1" ? "cgroup" : "cgroup2",
      directory: hierarchy.name,
      data: hierarchy.data,
    }));
  }

  get #version(): CgroupVersion {
    return this.kind === "v1" ? 1 : 2;
  }

  /** Makes the group, and its parents where the kubelet did not. Idempotent. */
  create(path: string): void {
    const below = fromRoot(path);
    for (const hierarchy of this.#hierarchies) {
      const directory = hierarchy.mountPoint + below;
      try {
        this.#makeDirectory(hierarchy, directory);
      } catch (error) {
        throw new RuntimeError("UNKNOWN", `cannot create cgroup ${directory}: ${(error as Error).message}`, { cause: error });
      }
    }
  }

  /** The files that move a single-threaded process into the cgroup. Using `tasks` avoids a lock that blocks every fork on the host. */
  procsFiles(path: string): string[] {
    const file = `${fromRoot(path)}/${this.kind === "v1" ? "tasks" : "cgroup.procs"}`;
    return this.#hierarchies.map((hierarchy) => hierarchy.mountPoint + file);
  }

  /** Skips the limits of controllers that the node lacks. Throws RuntimeError UNKNOWN when the kernel refuses a value. */
  applyLimits(path: string, resources: LinuxContainerResources | undefined): void {
    if (resources === undefined) return;
    const isPossible = ({ controller }: CgroupWrite): boolean => controller === "cgroup" || this.#controllers.includes(controller);
    const writes = planLimits(this.#version, resources).filter(isPossible);
    // Growing memory needs the swap limit raised first, shrinking the other way round: a second round settles both.
    const failed = writes.filter((write) => !this.#write(path, write));
    for (const write of failed) {
      if (this.#write(path, write) || write.optional || this.kind === "none") continue;
      throw new RuntimeError("UNKNOWN", `failed to set ${write.file} to ${write.value} in cgroup ${path}`);
    }
    // The first round may have written a swap limit below the new memory limit's old value.
    for (const write of writes.filter((candidate) => candidate.optional)) this.#write(path, write);
  }

  /** Limits devices where the kernel interface is a file (version 1). Else returns what the container's launcher has to do for it. */
  applyDeviceRules(path: string, rules: readonly DeviceRule[]): DeviceFilter | undefined {
    const hierarchy = this.#find("devices");
    if (hierarchy === undefined) return undefined;
    const directory = join(hierarchy.mountPoint, path);
    if (this.kind === "v2") return { directory, rules };
    try {
      writeFileSync(join(directory, "devices.deny"), "a");
      const allowed = openSync(join(directory, "devices.allow"), "w");
      try {
        for (const rule of rules) writeSync(allowed, formatDeviceRule(rule));
      } finally {
        closeSync(allowed);
      }
      return undefined;
    } catch (error) {
      throw new RuntimeError("UNKNOWN", `failed to set device rules in cgroup ${path}: ${(error as Error).message}`, { cause: error });
    }
  }

  /** How many of the group's processes the kernel killed for lack of memory, so far. */
  oomKills(path: string): bigint {
    const text = this.#read(path, "memory", this.kind === "v1" ? "memory.oom_control" : "memory.events");
    return text === undefined ? 0n : (parseKeyedNumbers(text).get("oom_kill") ?? 0n);
  }

  /** Process IDs in the group, as this process's pid namespace numbers them. */
  processes(path: string): number[] {
    const text = this.#read(path, this.#hierarchies[0]?.controllers[0] ?? "", "cgroup.procs") ?? "";
    return text
      .split("\n")
      .filter((line) => line !== "")
      .map(Number)
      .filter((pid) => pid > 0);
  }

  /** Undefined when the group is gone or cannot be measured. */
  usage(path: string): CgroupUsage | undefined {
    if (this.kind === "none") return undefined;
    const memory = parseKeyedNumbers(this.#read(path, "memory", "memory.stat") ?? "");
    const number = (controller: string, file: string): bigint => parseNumber(this.#read(path, controller, file));
    const isV1 = this.kind === "v1";
    const memoryUsage = number("memory", isV1 ? "memory.usage_in_bytes" : "memory.current");
    const inactiveFile = memory.get(isV1 ? "total_inactive_file" : "inactive_file") ?? 0n;
    const cpuText = this.#read(path, isV1 ? "cpuacct" : "cpu", isV1 ? "cpuacct.usage" : "cpu.stat");
    if (cpuText === undefined) return undefined;
    const limit = number("memory", isV1 ? "memory.limit_in_bytes" : "memory.max");
    const pressure = (file: string): Pressure | undefined => parsePressure(this.#read(path, "", file) ?? "");
    return {
      cpuNanoseconds: isV1 ? parseNumber(cpuText) : (parseKeyedNumbers(cpuText).get("usage_usec") ?? 0n) * 1000n,
      memoryUsage,
      workingSet: memoryUsage > inactiveFile ? memoryUsage - inactiveFile : 0n,
      rss: memory.get(isV1 ? "total_rss" : "anon") ?? 0n,
      pageFaults: memory.get(isV1 ? "total_pgfault" : "pgfault") ?? 0n,
      majorPageFaults: memory.get(isV1 ? "total_pgmajfault" : "pgmajfault") ?? 0n,
      memoryLimit: limit >= unlimitedFrom ? 0n : limit,
      swapUsage: isV1 ? (memory.get("total_swap") ?? 0n) : number("memory", "memory.swap.current"),
      processes: number("pids", "pids.current"),
      cpuPressure: pressure("cpu.pressure"),
      memoryPressure: pressure("memory.pressure"),
      ioPressure: pressure("io.pressure"),
    };
  }

  /** Sends SIGKILL to everything in the group until nothing is left, for at most `timeoutMs`. */
  async killAll(path: string, timeoutMs = 5_000): Promise<void> {
    const isEmpty = (): boolean => {
      const pids = this.processes(path);
      for (const pid of pids) attempt(() => process.kill(pid, "SIGKILL")); // It has just ended.
      return pids.length === 0;
    };
    await pollUntil(isEmpty, { clock: new SystemClock(), intervalMs: 5, timeoutMs });
  }

  /** Removes the group in every hierarchy; false when the kernel holds on to it. Idempotent. */
  async remove(path: string): Promise<boolean> {
    if (path === "" || path === "/") return true;
    const below = fromRoot(path);
    // The kernel removes only what is empty, and most are.
    const left = this.#hierarchies.map((hierarchy) => hierarchy.mountPoint + below).filter((directory) => !removeEmpty(directory));
    if (left.length === 0) return true;
    await this.killAll(path);
    for (const directory of left) await removeDirectory(directory);
    return left.every(removeEmpty);
  }

  #makeDirectory(hierarchy: Hierarchy, directory: string): void {
    try {
      mkdirSync(directory);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "EEXIST") return;
      if (code !== "ENOENT" || directory.length <= hierarchy.mountPoint.length) throw error;
      this.#makeDirectory(hierarchy, dirname(directory));
      mkdirSync(directory, { recursive: true });
    }
    if (this.kind === "v2") handControllersDown(dirname(directory));
    else if (hierarchy.controllers.includes("cpuset")) inheritCPUAffinity(directory);
  }

  #find(controller: string): Hierarchy | undefined {
    return this.kind === "v2" ? this.#hierarchies[0] : this.#hierarchies.find((hierarchy) => hierarchy.controllers.includes(controller));
  }

  #read(path: string, controller: string, file: string): string | undefined {
    const hierarchy = this.#find(controller);
    if (hierarchy === undefined) return undefined;
    // Callers treat a missing group and a missing file alike, as unknown.
    return attempt(() => readFileSync(`${hierarchy.mountPoint}/${path}/${file}`, "utf8"));
  }

  #write(path: string, write: CgroupWrite): boolean {
    const hierarchy = this.#find(write.controller);
    if (hierarchy === undefined) return false;
    return succeeds(() => writeFileSync(join(hierarchy.mountPoint, path, write.file), write.value));
  }
}

function parseHierarchies(mountInfo: string): Hierarchy[] {
  const hierarchies: Hierarchy[] = [];
  for (const line of mountInfo.split("\n")) {
    const [head, tail] = line.split(" - ");
    const mountPoint = head?.split(" ")[4];
    const [filesystem, , options = ""] = tail?.split(" ") ?? [];
    if (mountPoint === undefined || (filesystem !== "cgroup" && filesystem !== "cgroup2")) continue;
    if (filesystem === "cgroup2") {
      hierarchies.push({ name: "", controllers: [], mountPoint, data: "" });
      continue;
    }
    const controllers = options
      .split(",")
      .filter((option) => !["rw", "ro", "xattr", "clone_children", "noprefix"].includes(option) && !option.includes("="));
    // name=systemd and the like carry no controller.
    if (controllers.length > 0 && !hierarchies.some((known) => known.controllers.includes(controllers[0] as string))) {
      hierarchies.push({ name: controllers.join(","), controllers, mountPoint, data: controllers.join(",") });
    }
  }
  return hierarchies;
}

function isWritable(hierarchy: Hierarchy): boolean {
  const probe = join(hierarchy.mountPoint, `lenj-probe-${process.pid}`);
  return succeeds(() => {
    mkdirSync(probe);
    rmdirSync(probe);
  });
}

const fromRoot = (path: string): string => normalize(`/${path}`);

/** A new version 1 cpuset is empty and takes no process, unless its parent has the kernel fill it. */
function inheritCPUAffinity(directory: string): void {
  if (readFileSync(`${directory}/cpuset.cpus`, "utf8").trim() !== "") return;
  for (const file of ["cpuset.cpus", "cpuset.mems"]) writeFileSync(`${directory}/${file}`, readFileSync(`${dirname(directory)}/${file}`));
}

/** False: it is still there. */
function removeEmpty(directory: string): boolean {
  try {
    rmdirSync(directory);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT";
  }
}

/** With the groups that a container made of its own; waits for the kernel to let go of the last process. */
async function removeDirectory(directory: string): Promise<void> {
  for (let attempt = 0; attempt < 50 && !removeEmpty(directory); attempt++) {
    const entries = await readdir(directory, { withFileTypes: true }).catch(() => []);
    for (const entry of entries) if (entry.isDirectory()) await removeDirectory(join(directory, entry.name));
    await sleep(10);
  }
}

function parseNumber(text: string | undefined): bigint {
  const trimmed = text?.trim() ?? "";
  return /^\d+$/.test(trimmed) ? BigInt(trimmed) : 0n;
}
