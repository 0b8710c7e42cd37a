// The CPU manager's `static` policy: checkpoints exclusive CPU assignments and keeps other containers off those CPUs.
//
// V1. An assignment is checkpointed before its container starts, so a restarted kubelet does not assign it again.
// V2. A pod that the runtime has, but that a restarted kubelet has not seen yet, keeps its assignment.
import { type Clock, type Logger, Notifier, type TaskGroup } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { ContainerRuntime } from "../cri/container-runtime.js";
import type { PodRuntimeState } from "../cri/core/runtime-state.js";
import { podUID } from "../pods/core/identity.js";
import { chooseCPUs, type LogicalCPU } from "./core/cpu-set.js";
import { assignExclusiveCPUs, type CPUAssignments, cpusOf } from "./core/exclusive-cpus.js";

export interface CPUStore {
  read(): CPUAssignments;
  write(assignments: CPUAssignments): void;
}

export interface CPUManagerOptions {
  readonly cpus: readonly LogicalCPU[];
  /** The CPUs reserved for the system and for pods without exclusive CPUs: a count or a list. */
  readonly reserved: number | readonly number[];
  readonly store: CPUStore;
  readonly reconcileMs: number;
}

interface CPUManagerPorts {
  readonly cri: Pick<ContainerRuntime, "updateContainerResources">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Pods that have not ended. */
  readonly pods: () => readonly corev1.Pod[];
  /** UIDs, V2. */
  readonly unmet: () => readonly string[];
  readonly runtimeOf: (uid: string) => PodRuntimeState | undefined;
}

export class CPUManager {
  readonly #reserved: ReadonlySet<number>;
  readonly #changed = new Notifier();
  /** The last cpuset applied, by container. */
  readonly #told = new Map<string, string>();
  #assignments: CPUAssignments;

  constructor(
    readonly options: CPUManagerOptions,
    readonly ports: CPUManagerPorts,
  ) {
    const { cpus, reserved, store } = options;
    const all = new Set(cpus.map(({ id }) => id));
    this.#reserved = new Set(typeof reserved === "number" ? (chooseCPUs(cpus, all, reserved) ?? all) : reserved);
    this.#assignments = store.read();
  }

  /** Gives a pod that is about to be admitted what it asks for. Returns why it cannot have it; undefined: it has. `unmet`: V2. */
  admit(pod: corev1.Pod, others: readonly corev1.Pod[], unmet: readonly string[] = []): string | undefined {
    const present = new Set([...others.map(podUID), ...unmet]);
    const kept = Object.fromEntries(Object.entries(this.#assignments).filter(([uid]) => present.has(uid)));
    const own = assignExclusiveCPUs(pod, kept, { all: this.options.cpus, reserved: this.#reserved });
    if (typeof own === "string") return own;
    this.#set({ ...kept, ...(Object.keys(own).length === 0 ? {} : { [podUID(pod)]: own }) });
    return undefined;
  }

  /** What a container may run on, in the kernel's form. */
  cpusOf(pod: corev1.Pod, container: string): string {
    return cpusOf(pod, container, this.options.cpus, this.#assignments);
  }

  /** The container, or without a name any container of the pod, has exclusive CPUs. */
  hasOwnCPUs(pod: corev1.Pod, container?: string): boolean {
    return Object.keys(this.#assignments[podUID(pod)] ?? {}).some((name) => name === (container ?? name));
  }

  start(tasks: TaskGroup): void {
    const { clock, logger } = this.ports;
    tasks.run("processors", async (signal) => {
      while (!signal.aborted) {
        await this.#reconcile(signal).catch((error: unknown) => {
          if (!signal.aborted) logger.warn("Failed to update the cpusets of containers", { error: (error as Error).message });
        });
        await this.#changed.wait(clock, this.options.reconcileMs, signal);
      }
    });
  }

  #set(assignments: CPUAssignments): void {
    if (JSON.stringify(assignments) === JSON.stringify(this.#assignments)) return;
    this.options.store.write(assignments);
    this.#assignments = assignments;
    this.#changed.notify();
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { pods, unmet, runtimeOf, cri } = this.ports;
    const active = pods();
    const present = new Set([...active.map(podUID), ...unmet()]);
    this.#set(Object.fromEntries(Object.entries(this.#assignments).filter(([uid]) => present.has(uid))));
    const running = active.flatMap((pod) =>
      (runtimeOf(podUID(pod))?.containers ?? []).filter(({ state }) => state === "running").map(({ id, name }) => ({ id, name, pod })),
    );
    for (const id of this.#told.keys()) if (!running.some((container) => container.id === id)) this.#told.delete(id);
    for (const { id, name, pod } of running) {
      const cpusetCpus = this.cpusOf(pod, name);
      if (this.#told.get(id) === cpusetCpus) continue;
      await cri.updateContainerResources(id, { cpusetCpus }, { signal });
      this.#told.set(id, cpusetCpus);
    }
  }
}
