// Tells in the status of pods why they have no node, and where room is being made for them; nobody waits for it.
//
// SR1. Of several reports about one pod the newest is written; an older one that still waits is dropped.
// SR2. At most LANES writes are under way, and never two about one pod.
// SR3. A pod is bound only after its last report is written or dropped: a later write would undo its PodScheduled condition.
import { type Clock, type Logger, TaskGroup } from "@lenj/base";
import { type ApiClient, isNotFound, objectName, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { QueuedPod } from "@lenj/scheduler-framework";
import { timestamp } from "./preemptor.js";

const LANES = 8;

export interface StatusReporterPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The pod as the cache has it. */
  readonly podOf: (key: string) => corev1.Pod | undefined;
}

interface Report {
  readonly pod: corev1.Pod;
  readonly causes: readonly number[];
  readonly message: string;
  readonly nominatedNodeName: string | null | undefined;
  readonly reason: string;
}

export class StatusReporter {
  readonly #ports: StatusReporterPorts;
  readonly #waiting = new Map<string, Report>();
  readonly #busy = new Map<string, Promise<void>>();
  readonly #tasks = new TaskGroup();

  constructor(ports: StatusReporterPorts) {
    this.#ports = ports;
  }

  /** `reason`: "Unschedulable", or "SchedulerError" where no decision was made. `nominatedNodeName`: undefined keeps it, and null clears it. */
  report({ pod, causes = [] }: QueuedPod, message: string, nominatedNodeName: string | null | undefined, reason = "Unschedulable"): void {
    const key = objectName(pod);
    const { status } = this.#ports.podOf(key) ?? {};
    const known = status?.conditions?.find((condition) => condition.type === "PodScheduled");
    const isKnown = known?.status === "False" && known.message === message && known.observedGeneration === pod.metadata?.generation;
    const isNominationKnown = nominatedNodeName === undefined || (nominatedNodeName === null && status?.nominatedNodeName === undefined);
    if (isKnown && isNominationKnown && !this.#waiting.has(key) && !this.#busy.has(key)) return;
    // A report that is dropped (SR1) hands on its nomination.
    const nomination = nominatedNodeName === undefined ? this.#waiting.get(key)?.nominatedNodeName : nominatedNodeName;
    this.#waiting.set(key, { pod, causes, message, nominatedNodeName: nomination, reason });
    this.#next();
  }

  /** SR3. Undefined if no write is under way. */
  withdraw(key: string): Promise<void> | undefined {
    this.#waiting.delete(key);
    return this.#busy.get(key);
  }

  /** Drops what is not written yet. */
  close(): Promise<void> {
    this.#waiting.clear();
    return this.#tasks.close();
  }

  #next(): void {
    for (const [key, report] of this.#waiting) {
      if (this.#busy.size >= LANES) return;
      if (this.#busy.has(key)) continue;
      this.#waiting.delete(key);
      const written = this.#write(key, report);
      this.#busy.set(key, written);
      this.#tasks.run(`report ${key}`, async () => {
        await written;
        this.#busy.delete(key);
        this.#next();
      });
    }
  }

  async #write(key: string, { pod, causes, message, nominatedNodeName, reason }: Report): Promise<void> {
    const { client, clock, logger, podOf } = this.#ports;
    const now = timestamp(clock.wallMs());
    const known = podOf(key)?.status?.conditions?.find((condition) => condition.type === "PodScheduled");
    const condition = {
      type: "PodScheduled",
      status: "False",
      observedGeneration: pod.metadata?.generation,
      reason,
      message,
      lastProbeTime: null,
      lastTransitionTime: known?.status === "False" ? known.lastTransitionTime : now,
    };
    const body = {
      metadata: { uid: pod.metadata?.uid },
      status: { conditions: [condition], ...(nominatedNodeName === undefined ? {} : { nominatedNodeName }) },
    };
    const { namespace = "", name = "" } = pod.metadata ?? {};
    try {
      await client.patch(
        resources.pods,
        { namespace, name },
        { type: "strategic", body },
        { subresource: "status", cause: { revisions: causes, because: message } },
      );
    } catch (error) {
      if (!isNotFound(error)) logger.warn("Failed to report unschedulable pod", { pod: key, error: (error as Error).message });
    }
  }
}
