// cgroups of pods, for cgroup v1 (one hierarchy a controller) and v2 (one hierarchy). Upstream: pkg/kubelet/cm.
//
// Owns:  /kubepods and what lies below it down to the pods; the containers' own are the runtime's.
// G1. A pod's cgroup exists, with its limits, before its sandbox does.
// G2. Where cgroups cannot be written (no root), everything here is a no-op and `isWritable` says so.
// G3. With the driver systemd each of them is a slice that systemd knows, with its limits.
// G4. A pod's group is made in the first hierarchy first, and removed there last: that one knows all of them.
// No disk is behind these files, and waking a thread for each costs more than the call: only limits of memory are written aside, which may wait for it.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { access, constants, readdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Logger } from "@lenj/base";
import { attempt } from "@lenj/base";
import { handControllersDown } from "@lenj/component-base";
import type { corev1 } from "@lenj/proto/k8s";
import { podUID } from "../../pods/core/identity.js";
import type { PodCgroups } from "../../pods/pod-ports.js";
import { type CgroupDriver, type CgroupSettings, fitBoth, podSettings, sharesOf, sharesOfWeight, weightOf } from "../core/cgroup.js";
import { podCgroup, podRequests, qosClass } from "../core/pod-resources.js";
import { podOfDirectory, slicePath, sliceProperties } from "../core/slices.js";
import { changeSlice, ensureSlice, stopSlice } from "./systemd.js";

const mountPoint = "/sys/fs/cgroup";
const qosLevels = ["/kubepods", "/kubepods/burstable", "/kubepods/besteffort"] as const;

export class CgroupTree implements PodCgroups {
  /** By UID: where a pod's group is, and what was written to it last. */
  readonly #made = new Map<string, { readonly path: string; readonly settings: string }>();
  #hasListed = false;

  private constructor(
    /** v1: one directory a controller; v2: the single root. Empty: not writable (G2). */
    readonly hierarchies: readonly string[],
    readonly version: 1 | 2,
    readonly driver: CgroupDriver,
    readonly logger: Logger,
  ) {}

  static async open(driver: CgroupDriver, logger: Logger): Promise<CgroupTree> {
    const unified = await exists(join(mountPoint, "cgroup.controllers"));
    const candidates = unified ? [mountPoint] : (await readdir(mountPoint).catch(() => [])).map((name) => join(mountPoint, name));
    const writable: string[] = [];
    for (const directory of candidates) {
      // systemd's own hierarchy and the v2 hierarchy of a hybrid host have no controllers.
      if (!unified && /\/(systemd|unified|elogind|misc)$/.test(directory)) continue;
      if (await isWritable(directory)) writable.push(directory);
    }
    // Other kubelets also expect a pod's cgroup there, and consider a pod without one broken.
    const named = join(mountPoint, "systemd");
    if (!unified && writable.length > 0 && (await isWritable(named))) writable.push(named);
    return new CgroupTree(writable, unified ? 2 : 1, driver, logger);
  }

  get isWritable(): boolean {
    return this.hierarchies.length > 0;
  }

  /** Whether groups of pods have this file of version 2; known after prepareRoot(). */
  hasSetting(file: string): boolean {
    return this.version === 2 && existsSync(join(mountPoint, this.#place("/kubepods"), file));
  }

  /** Makes the levels above the pods; `allocatable` bounds all pods together. */
  async prepareRoot(allocatable: { readonly milliCPU: number; readonly memoryBytes: number }): Promise<void> {
    for (const level of qosLevels) await this.#make(level);
    // v1: the kernel then fills the cpusets of pods and containers, for far less than writing them costs.
    for (const hierarchy of this.hierarchies.filter(isCpuset))
      for (const level of qosLevels) await this.#write(join(hierarchy, this.#place(level), "cgroup.clone_children"), "1");
    await this.#apply("/kubepods", { cpuShares: sharesOf(allocatable.milliCPU), memoryLimitBytes: allocatable.memoryBytes });
    await this.#apply("/kubepods/besteffort", { cpuShares: 2 });
  }

  /** The pod's cgroup path, as passed to the runtime and as it appears in the file system. */
  pathOf(pod: corev1.Pod): string {
    return this.#place(podCgroup(pod));
  }

  /** The group that the runtime made for a container, with a prefix of its own where systemd has to know it. */
  containerPath(pod: corev1.Pod, id: string): string {
    const path = this.pathOf(pod);
    if (this.driver === "cgroupfs") return `${path}/${id}`;
    const scope = this.hierarchies.flatMap((hierarchy) => entriesOf(join(hierarchy, path))).find((name) => name.endsWith(`-${id}.scope`));
    return `${path}/${scope ?? id}`;
  }

  /** G1. `before` is the pod with the resources that its containers still have. The cgroup must fit both. */
  async ensurePod(pod: corev1.Pod, pidsMax: number | undefined, before: corev1.Pod = pod, hasOwnCPUs = false): Promise<void> {
    const path = podCgroup(pod);
    const limited = fitBoth(podSettings(before, pidsMax), podSettings(pod, pidsMax));
    const { cpuQuotaUs: _quota, cpuPeriodUs: _period, ...unthrottled } = limited;
    const settings = hasOwnCPUs ? unthrottled : limited;
    const made = { path, settings: JSON.stringify(settings) };
    if (this.#made.get(podUID(pod))?.settings === made.settings && existsSync(`${this.hierarchies[0]}${this.#place(path)}`)) return;
    await this.#make(path);
    // What the kernel refuses, such as less memory than is in use, is tried again.
    this.#made.set(podUID(pod), (await this.#apply(path, settings)) ? made : { path, settings: "" });
  }

  readSettings(pod: corev1.Pod): CgroupSettings | undefined {
    const isUnified = this.version === 2;
    const read = (controller: string, file: string): number[] =>
      readFileSync(join(mountPoint, isUnified ? "" : controller, this.pathOf(pod), file), "utf8")
        .split(" ")
        .map(Number);
    const files = isUnified ? ["cpu.weight", "cpu.max"] : ["cpu.shares", "cpu.cfs_quota_us", "cpu.cfs_period_us"];
    return attempt(() => {
      // No limit reads as "max", -1, or nearly 2^63 bytes.
      const [share = 0, cpuQuotaUs = 0, cpuPeriodUs = 0] = files.flatMap((file) => read("cpu", file));
      const [memoryLimitBytes = 0] = read("memory", isUnified ? "memory.max" : "memory.limit_in_bytes");
      return {
        cpuShares: isUnified ? sharesOfWeight(share) : share,
        ...(cpuQuotaUs > 0 && { cpuQuotaUs, cpuPeriodUs }),
        ...(Number.isSafeInteger(memoryLimitBytes) && { memoryLimitBytes }),
      };
    });
  }

  memoryInUse(pod: corev1.Pod, containerID?: string): number {
    const path = containerID === undefined ? this.pathOf(pod) : this.containerPath(pod, containerID);
    const file = this.version === 2 ? join(mountPoint, path, "memory.current") : join(mountPoint, "memory", path, "memory.usage_in_bytes");
    return existsSync(file) ? Number(readFileSync(file, "utf8")) : 0;
  }

  /** Burstable pods share the CPU by what they requested together. */
  async updateQOS(pods: readonly corev1.Pod[]): Promise<void> {
    const milliCPU = pods.filter((pod) => qosClass(pod) === "Burstable").reduce((sum, pod) => sum + (podRequests(pod)["cpu"] ?? 0), 0);
    await this.#apply("/kubepods/burstable", { cpuShares: sharesOf(milliCPU) });
  }

  /** UIDs of the pods that have a cgroup. */
  async pods(): Promise<Set<string>> {
    const uids = new Set<string>();
    // G4, which other kubelets do not keep to.
    for (const hierarchy of this.hierarchies.slice(0, this.#hasListed ? 1 : undefined)) {
      for (const level of qosLevels) {
        for (const uid of entriesOf(join(hierarchy, this.#place(level))).map(podOfDirectory)) if (uid !== undefined) uids.add(uid);
      }
    }
    this.#hasListed = true;
    return uids;
  }

  /** Removes a pod's cgroups, which must hold no process any more. */
  async removePod(uid: string): Promise<void> {
    const known = this.#made.get(uid)?.path;
    this.#made.delete(uid);
    for (const path of known === undefined ? qosLevels.map((level) => `${level}/pod${uid}`) : [known]) {
      const place = this.#place(path);
      const directories = this.hierarchies.map((hierarchy) => hierarchy + place);
      if (this.driver === "systemd" && directories.some((directory) => existsSync(directory))) await stopSlice(basename(place));
      for (const directory of directories.reverse()) removeTree(directory);
    }
  }

  #place(path: string): string {
    return this.driver === "systemd" ? slicePath(path) : path;
  }

  async #make(name: string): Promise<void> {
    const path = this.#place(name);
    // G3.
    if (this.driver === "systemd") await ensureSlice(basename(path));
    for (const hierarchy of this.hierarchies) {
      const directory = join(hierarchy, path);
      try {
        mkdirSync(directory, { recursive: true });
        if (this.version === 2) this.#delegate(hierarchy, path);
        else if (isCpuset(hierarchy)) for (const file of ["cpuset.cpus", "cpuset.mems"]) inherit(directory, file);
      } catch (error) {
        this.logger.warn("Failed to create a cgroup", { path: directory, error: (error as Error).message });
      }
    }
  }

  // v2: a controller works in a cgroup only when every one above passes it on.
  #delegate(root: string, path: string): void {
    let directory = root;
    for (const part of path.split("/").filter((name) => name !== "")) {
      handControllersDown(directory);
      directory = join(directory, part);
    }
  }

  /** False: the kernel has refused something. */
  async #apply(name: string, settings: CgroupSettings): Promise<boolean> {
    let isWhole = true;
    const path = this.#place(name);
    if (this.driver === "systemd") await changeSlice(basename(path), sliceProperties(settings, this.version));
    for (const [file, value] of this.version === 2 ? unifiedFiles(settings) : legacyFiles(settings)) {
      const [controller = "", setting = ""] = this.version === 2 ? ["", file] : (file.split("/") as [string, string]);
      const hierarchy =
        this.version === 2
          ? this.hierarchies[0]
          : this.hierarchies.find(
              (directory) => directory.endsWith(`/${controller}`) || directory.split("/").at(-1)?.split(",").includes(controller),
            );
      if (hierarchy !== undefined && !(await this.#write(join(hierarchy, path, setting), value))) isWhole = false;
    }
    return isWhole;
  }

  async #write(path: string, value: string): Promise<boolean> {
    try {
      if (basename(path).startsWith("memory.")) await writeFile(path, value);
      else writeFileSync(path, value);
      return true;
    } catch (error) {
      this.logger.debug("Writing to a cgroup failed", { path, value, error: (error as Error).message });
      return false;
    }
  }
}

function legacyFiles(settings: CgroupSettings): [string, string][] {
  return [
    ["cpu/cpu.shares", String(settings.cpuShares)],
    ...(settings.cpuQuotaUs === undefined
      ? []
      : ([
          ["cpu/cpu.cfs_period_us", String(settings.cpuPeriodUs)],
          ["cpu/cpu.cfs_quota_us", String(settings.cpuQuotaUs)],
        ] as [string, string][])),
    ...(settings.memoryLimitBytes === undefined
      ? []
      : ([["memory/memory.limit_in_bytes", String(settings.memoryLimitBytes)]] as [string, string][])),
    ...(settings.pidsMax === undefined ? [] : ([["pids/pids.max", String(settings.pidsMax)]] as [string, string][])),
  ];
}

function unifiedFiles(settings: CgroupSettings): [string, string][] {
  return [
    ["cpu.weight", String(weightOf(settings.cpuShares))],
    ...(settings.cpuQuotaUs === undefined ? [] : ([["cpu.max", `${settings.cpuQuotaUs} ${settings.cpuPeriodUs}`]] as [string, string][])),
    ...(settings.memoryLimitBytes === undefined ? [] : ([["memory.max", String(settings.memoryLimitBytes)]] as [string, string][])),
    ...(settings.pidsMax === undefined ? [] : ([["pids.max", String(settings.pidsMax)]] as [string, string][])),
  ];
}

const isCpuset = (hierarchy: string): boolean => hierarchy.endsWith("/cpuset");

function entriesOf(directory: string): string[] {
  return attempt(() => readdirSync(directory)) ?? [];
}

/** v1: an empty cpuset takes no process; it starts as its parent is. */
function inherit(directory: string, file: string): string {
  const own = readFileSync(join(directory, file), "utf8").trim();
  if (own !== "") return own;
  const parents = inherit(dirname(directory), file);
  writeFileSync(join(directory, file), parents);
  return parents;
}

function removeTree(directory: string, isEmptied = false): void {
  try {
    rmdirSync(directory);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return;
    if (code !== "EBUSY" || isEmptied) throw error;
    for (const entry of readdirSync(directory, { withFileTypes: true })) if (entry.isDirectory()) removeTree(join(directory, entry.name));
    removeTree(directory, true);
  }
}

async function isWritable(directory: string): Promise<boolean> {
  return access(join(directory, "cgroup.procs"), constants.W_OK).then(
    () => true,
    () => false,
  );
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
