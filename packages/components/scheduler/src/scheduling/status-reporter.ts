// Tells in the status of pods why they have no node, and where room is being made for them; nobody waits for it.
//
// SR1. Of several reports about one pod the newest is written; an older one that still waits is dropped.
// SR2. At most LANES writes are under way, and never two about one pod.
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
  readonly nominatedNodeName: string | undefined;
  readonly reason: string;
}

export class StatusReporter {
  readonly #ports: StatusReporterPorts;
  readonly #waiting = new Map<string, Report>();
  readonly #busy = new Set<string>();
  readonly #tasks = new TaskGroup();

  constructor(ports: StatusReporterPorts) {
    this.#ports = ports;
  }

  /** `reason`: "Unschedulable", or "SchedulerError" where no decision was made. */
  report({ pod, causes = [] }: QueuedPod, message: string, nominatedNodeName: string | undefined, reason = "Unschedulable"): void {
    const key = objectName(pod);
    const known = this.#ports.podOf(key)?.status?.conditions?.find((condition) => condition.type === "PodScheduled");
    if (known?.status === "False" && known.message === message && nominatedNodeName === undefined) return;
    this.#waiting.set(key, { pod, causes, message, nominatedNodeName, reason });
    this.#next();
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
      this.#busy.add(key);
      this.#tasks.run(`report ${key}`, async () => {
        await this.#write(key, report);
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
    const body = { status: { conditions: [condition], ...(nominatedNodeName === undefined ? {} : { nominatedNodeName }) } };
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
