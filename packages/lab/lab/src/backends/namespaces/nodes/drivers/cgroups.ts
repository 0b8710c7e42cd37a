// The cgroups of a lab: one for each node, below one named after the lab, in every hierarchy of the host (v1) or in its one tree (v2).
//
// Root creates them at the top, and an ordinary user in a delegated subtree. Without either, the lab runs without limits and its nodes report that.
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { succeeds } from "@lenj/base";
import { handControllersDown } from "@lenj/component-base";
import { probeScopeControllers } from "../../../../host/drivers/systemd-scope.js";
import { isRootless, readSystemFile } from "../../../../host/drivers/user-namespace.js";

const root = "/sys/fs/cgroup";

export interface NodeLimits {
  readonly memoryBytes?: number;
  readonly cpus?: number;
}

export interface CgroupLayout {
  readonly version: 1 | 2;
  /** The parent of the lab's cgroup in each hierarchy, such as "/sys/fs/cgroup/memory". */
  readonly hierarchies: readonly string[];
}

/** Where this process can create cgroups, if anywhere. */
export function detectCgroups(): CgroupLayout | undefined {
  const version = existsSync(`${root}/cgroup.controllers`) ? 2 : 1;
  const hierarchies = mountPoints()
    // Device rules need root on the host.
    .filter((top) => !(isRootless() && nameOf(top) === "devices"))
    .flatMap((top) => (isWritable(top) ? top : (findDelegated(top) ?? [])));
  return hierarchies.length === 0 ? undefined : { version, hierarchies };
}

/** Co-mounted v1 controllers have one directory, such as "cpu,cpuacct", and a symbolic link each. */
function mountPoints(): string[] {
  if (existsSync(`${root}/cgroup.controllers`)) return [root];
  return (existsSync(root) ? readdirSync(root, { withFileTypes: true }) : [])
    .filter((entry) => entry.isDirectory() && entry.name !== "unified" && existsSync(`${root}/${entry.name}/cgroup.procs`))
    .map(({ name }) => `${root}/${name}`);
}

/** The v1 hierarchy that a directory is in, such as "memory" or "cpu,cpuacct". */
export const nameOf = (directory: string): string => directory.slice(root.length).split("/")[1] ?? "";

/** The nearest cgroup around this process that it may create children with controllers in. */
function findDelegated(top: string): string | undefined {
  const [controller = ""] = nameOf(top).split(",");
  const memberships = [...readSystemFile("/proc/self/cgroup").matchAll(/^\d+:([^:]*):(.*)$/gm)];
  const own = memberships.find(([, names = ""]) => names.split(",").includes(controller))?.[2] ?? "/";
  for (let directory = resolve(top + own); directory.startsWith(`${top}/`); directory = dirname(directory))
    if ((top !== root || controllersBelow(directory).includes("memory")) && isWritable(directory)) return directory;
  return undefined;
}

/** In v2, a cgroup with processes cannot enable controllers. The host's root, which has no type, is exempt. */
function controllersBelow(directory: string): string[] {
  const isOccupied = existsSync(`${directory}/cgroup.type`) && readSystemFile(`${directory}/cgroup.procs`) !== "";
  return isOccupied ? [] : (readSystemFile(`${directory}/cgroup.controllers`).match(/\w+/g) ?? []);
}

/** The controllers that the nodes of a lab would get if this process started it. */
export function probeControllers(): string[] {
  const delegated = probeScopeControllers();
  if (delegated.includes("memory")) return delegated;
  const { version, hierarchies = [] } = detectCgroups() ?? {};
  return hierarchies.flatMap((directory) => (version === 2 ? controllersBelow(directory) : nameOf(directory).split(",")));
}

/** A lab may be stopped from another cgroup than it was started in, so it records where its own are. */
export const recordHierarchies = (hosts: string, layout: CgroupLayout | undefined): void =>
  writeFileSync(`${hosts}/.cgroups`, layout?.hierarchies.join("\n") ?? "");

export const recordedHierarchies = (hosts: string): string[] => readSystemFile(`${hosts}/.cgroups`).match(/^\/sys\/fs\/cgroup\/.+/gm) ?? [];

function isWritable(directory: string): boolean {
  const probe = `${directory}/lenj-probe-${randomUUID()}`;
  return succeeds(() => {
    mkdirSync(probe);
    rmdirSync(probe);
  });
}

const labDirectory = (hierarchy: string, labID: string): string => `${hierarchy}/lenj-${labID}`;

/** Makes a node's groups with its limits. Returns the files into which a process writes its pid to join. */
export function createNodeCgroup(layout: CgroupLayout, labID: string, node: string, limits: NodeLimits): string[] {
  return layout.hierarchies.map((hierarchy) => {
    const lab = labDirectory(hierarchy, labID);
    const directory = `${lab}/${node}`;
    if (layout.version === 2) handControllersDown(hierarchy);
    mkdirSync(lab, { recursive: true });
    if (layout.version === 2) handControllersDown(lab);
    inheritCpuset(hierarchy, lab);
    mkdirSync(directory, { recursive: true });
    inheritCpuset(lab, directory);
    if (layout.version === 1) limitV1(directory, limits);
    else limitV2(directory, limits);
    if (layout.version === 2) mkdirSync(`${directory}/init`, { recursive: true });
    return `${directory}/cgroup.procs`;
  });
}

/** In v2 a group that hands controllers down may hold no process: those of the node itself join by this file, below `joinFile`. */
export const initFileOf = (joinFile: string): string => joinFile.replace(/cgroup\.procs$/, "init/cgroup.procs");

/** A v1 cpuset group takes no process before its CPUs and memory nodes are set. */
function inheritCpuset(parent: string, directory: string): void {
  for (const file of ["cpuset.cpus", "cpuset.mems"]) {
    if (!existsSync(`${directory}/${file}`) || !directory.includes("/cpuset/")) continue;
    writeFileSync(`${directory}/${file}`, readFileSync(`${parent}/${file}`, "utf8"));
  }
}

function limitV1(directory: string, limits: NodeLimits): void {
  if (limits.memoryBytes !== undefined && existsSync(`${directory}/memory.limit_in_bytes`))
    writeFileSync(`${directory}/memory.limit_in_bytes`, String(limits.memoryBytes));
  if (limits.cpus !== undefined && existsSync(`${directory}/cpu.cfs_quota_us`)) {
    writeFileSync(`${directory}/cpu.cfs_quota_us`, String(Math.round(limits.cpus * 100_000)));
  }
}

function limitV2(directory: string, limits: NodeLimits): void {
  for (const [controller, limit] of Object.entries({ memory: limits.memoryBytes, cpu: limits.cpus }))
    if (limit !== undefined && !existsSync(`${directory}/${controller}.max`))
      throw new Error(`Cannot limit a node: the ${controller} cgroup controller is not delegated to the lab. See \`lenj doctor\`.`);
  if (limits.memoryBytes !== undefined) writeFileSync(`${directory}/memory.max`, String(limits.memoryBytes));
  if (limits.cpus !== undefined) writeFileSync(`${directory}/cpu.max`, `${Math.round(limits.cpus * 100_000)} 100000`);
}

/** Removes a node's groups, or the whole lab's. Groups that still hold dying processes are left for the next call; returns whether all went. */
export function removeCgroups(labID: string, delegated: readonly string[] = [], node?: string): boolean {
  let removed = true;
  for (const hierarchy of new Set([...mountPoints(), ...delegated])) {
    const directory = node === undefined ? labDirectory(hierarchy, labID) : `${labDirectory(hierarchy, labID)}/${node}`;
    if (existsSync(directory)) removed = removeTree(directory) && removed;
  }
  return removed;
}

function removeTree(directory: string): boolean {
  try {
    for (const entry of readdirSync(directory, { withFileTypes: true })) if (entry.isDirectory()) removeTree(`${directory}/${entry.name}`);
    rmdirSync(directory);
    return true;
  } catch {
    // systemd may be removing the same scope.
    return !existsSync(directory);
  }
}
