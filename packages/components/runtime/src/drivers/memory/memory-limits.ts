// Enforces memory limits on a node without a memory cgroup.
//
// Owns:  the sampling thread, which runs only while a container is subject to a limit.
// L1. A container is sampled from before its start until its exit.
import { existsSync, statfsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { Worker } from "node:worker_threads";
import { attempt, type Logger } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import { RuntimeError } from "../../core/errors.js";
import { limitOf } from "../../core/memory-limits.js";
import type { ContainerRecord, SandboxRecord } from "../../core/records.js";
import { type Layout, oomMark, sharedMemory } from "../state/layout.js";
import { MemorySampler, type SampledPod } from "./memory-sampler.js";

const tmpfsType = 0x01021994;
const restartMs = 1_000;

interface Thread {
  readonly worker: Worker;
  /** One for each list that it has not acknowledged. */
  readonly waiting: (() => void)[];
}

export class MemoryLimits {
  /** Those that are starting or running. */
  readonly #containers = new Map<string, { readonly record: ContainerRecord; readonly memoryMounts: readonly string[] }>();
  #thread: Thread | undefined;

  constructor(
    private readonly layout: Layout,
    private readonly logger: Logger,
    private readonly findSandbox: (id: string) => SandboxRecord | undefined,
  ) {}

  /** Call it again when the container's limit changes. Resolves when it is being sampled. */
  watch(record: ContainerRecord): Promise<void> {
    const volumes = record.config.mounts.map(({ hostPath }) => hostPath).filter((path) => path.includes("/kubernetes.io~empty-dir/"));
    this.#containers.set(record.id, {
      record,
      memoryMounts: [sharedMemory(this.layout, record.sandboxID), ...volumes].filter(isTmpfsRoot),
    });
    return this.refresh();
  }

  forget(id: string): void {
    if (this.#containers.delete(id)) void this.refresh();
  }

  wasKilled(id: string): boolean {
    return existsSync(oomMark(this.layout, id));
  }

  /** Throws RuntimeError if the pod or container uses more. Upstream's kubelet checks that in the cgroup, and retries the resize. */
  checkFits(limitBytes: number, sandboxID: string, containerID?: string): void {
    const used = MemorySampler.measure(this.layout, this.#podOf(sandboxID));
    const usedBytes = containerID === undefined ? used.totalBytes : (used.containers.get(containerID) ?? 0);
    if (usedBytes >= limitBytes)
      throw new RuntimeError(
        "UNKNOWN",
        `cannot decrease memory limits: attempting to set memory limit (${limitBytes}) below current usage (${usedBytes})`,
      );
  }

  /** Call it when a pod's limit changes. */
  refresh(): Promise<void> {
    const pods = [...new Set([...this.#containers.values()].map(({ record }) => record.sandboxID))]
      .map((id) => this.#podOf(id))
      .filter((pod) => [pod, ...pod.containers].some(({ limitBytes }) => limitBytes < Infinity));
    if (pods.length === 0) return Promise.resolve(this.#stopThread());
    this.#thread ??= this.#startThread();
    const { worker, waiting } = this.#thread;
    worker.postMessage(pods);
    return new Promise((resolve) => waiting.push(resolve));
  }

  close(): void {
    this.#containers.clear();
    this.#stopThread();
  }

  #podOf(sandboxID: string): SampledPod {
    const own = [...this.#containers.values()].filter(({ record }) => record.sandboxID === sandboxID);
    return {
      id: sandboxID,
      limitBytes: limitOf(this.findSandbox(sandboxID)?.config.linux?.resources),
      containers: own.map(({ record }) => ({ id: record.id, limitBytes: limitOf(record.config.linux?.resources) })),
      memoryMounts: [...new Set(own.flatMap(({ memoryMounts }) => memoryMounts))],
    };
  }

  #startThread(): Thread {
    const worker = new Worker(programFile("runtime/dist/bin/memory-thread.js"), { workerData: this.layout, execArgv: [], env: {} });
    const waiting: (() => void)[] = [];
    worker.on("message", () => waiting.shift()?.());
    worker.on("error", (error) => this.logger.error("Cannot sample the memory of containers", { error }));
    worker.on("exit", () => {
      for (const resolve of waiting) resolve();
      if (this.#thread?.worker !== worker) return;
      this.#thread = undefined;
      setTimeout(() => void this.refresh(), restartMs).unref();
    });
    return { worker, waiting };
  }

  /** Its files are closed with it. */
  #stopThread(): void {
    void this.#thread?.worker.terminate();
    this.#thread = undefined;
  }
}

const isTmpfsRoot = (path: string): boolean =>
  attempt(() => statfsSync(path).type === tmpfsType && statSync(path).dev !== statSync(dirname(path)).dev) === true;
