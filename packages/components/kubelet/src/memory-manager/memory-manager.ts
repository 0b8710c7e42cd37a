// The memory manager's `Static` policy: assigns NUMA nodes to containers of Guaranteed pods and checkpoints the assignments.
//
// V1. An assignment is checkpointed before its container starts, so a restarted kubelet does not assign it again.
// V2. A pod that the runtime has, but that a restarted kubelet has not seen yet, keeps its assignment.
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../cgroups/core/amount.js";
import { podUID } from "../pods/core/identity.js";
import { assignMemory, type HostMemory, hostMemory, type MemoryAssignments, type MemoryNode } from "./core/memory-nodes.js";
import type { MemoryReservation } from "./core/reserved-memory.js";

export interface MemoryState {
  readonly machineState: HostMemory;
  readonly entries: MemoryAssignments;
}

export interface MemoryStore {
  /** For error messages. */
  readonly name: string;
  /** Undefined: nothing was written yet. */
  read(): MemoryState | undefined;
  write(state: MemoryState): void;
}

export class MemoryManager {
  readonly #nodes: readonly MemoryNode[];
  #assignments: MemoryAssignments;

  /** Throws Error if the host does not match `reserved` or the checkpoint. */
  constructor(
    host: readonly { readonly id: number; readonly totalBytes: number }[],
    reserved: readonly MemoryReservation[],
    readonly store: MemoryStore,
  ) {
    const unknown = reserved.find(({ node }) => !host.some(({ id }) => id === node));
    if (unknown !== undefined)
      throw new Error(
        `the reserved memory configuration references a NUMA node ${unknown.node} that does not exist on this machine: it has ${host.map(({ id }) => id).join()}`,
      );
    const ofNode = (id: number): number =>
      reserved
        .filter(({ node }) => node === id)
        .flatMap(({ limits }) => limits)
        .reduce((sum, [kind, quantity]) => sum + (kind === "memory" ? wholeUnits(quantity) : 0), 0);
    this.#nodes = host.map(({ id, totalBytes }) => ({ id, totalBytes, reservedBytes: ofNode(id) }));
    const stored = store.read();
    this.#assignments = stored?.entries ?? {};
    const isOther = Object.entries(hostMemory(this.#nodes, {})).some(([id, { memoryMap }]) => {
      const { total, systemReserved } = stored?.machineState[id]?.memoryMap.memory ?? {};
      return total !== memoryMap.memory.total || systemReserved !== memoryMap.memory.systemReserved;
    });
    if (isOther && Object.keys(this.#assignments).length > 0)
      throw new Error(
        `[memorymanager] the expected machine state is different from the real one: please drain node and remove policy state file ${store.name}`,
      );
  }

  /** Gives a pod that is about to be admitted what it asks for. Returns why it cannot have it; undefined: it has. `unmet`: V2. */
  admit(pod: corev1.Pod, others: readonly corev1.Pod[], unmet: readonly string[] = []): string | undefined {
    const present = new Set([...others.map(podUID), ...unmet]);
    const kept = Object.fromEntries(Object.entries(this.#assignments).filter(([uid]) => present.has(uid)));
    const own = assignMemory(pod, kept, this.#nodes);
    if (typeof own === "string") return own;
    const entries = { ...kept, ...(Object.keys(own).length === 0 ? {} : { [podUID(pod)]: own }) };
    if (JSON.stringify(entries) === JSON.stringify(this.#assignments)) return undefined;
    this.store.write({ machineState: hostMemory(this.#nodes, entries), entries });
    this.#assignments = entries;
    return undefined;
  }

  /** The nodes of a container's memory; undefined: any. */
  nodesOf(pod: corev1.Pod, container: string): readonly number[] | undefined {
    return this.#assignments[podUID(pod)]?.[container]?.[0]?.numaAffinity;
  }
}
