// Graceful node shutdown: reports it, stops admitting pods, and terminates the running ones by priority.
//
// Z1. A shutdown is never cancelled.
// Z2. Each priority group gets its grace period, including volume teardown, and no more. What remains stops with the host.
import { type Clock, type Logger, pollUntil } from "@lenj/base";
import type { EvictablePod } from "../eviction/node-pressure.js";
import { podKey } from "../pods/core/identity.js";
import type { PodVerdict } from "../pods/core/status.js";
import { planShutdown, type ShutdownPeriod } from "./core/shutdown.js";

const pollMs = 100;
const verdict: PodVerdict = {
  reason: "Terminated",
  message: "Pod was terminated in response to imminent node shutdown.",
  disruption: "Pod was terminated in response to imminent node shutdown.",
};

export interface NodeShutdownOptions {
  readonly periods: readonly ShutdownPeriod[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly pods: () => readonly EvictablePod[];
  readonly onChange: () => void;
}

export class NodeShutdown {
  #ending: Promise<void> | undefined;

  constructor(readonly options: NodeShutdownOptions) {}

  get hasBegun(): boolean {
    return this.#ending !== undefined;
  }

  /** Resolves when the pods have ended, or had their time. */
  begin(): Promise<void> {
    this.#ending ??= this.#endPods();
    this.options.onChange();
    return this.#ending;
  }

  async #endPods(): Promise<void> {
    const { periods, clock, logger, pods } = this.options;
    const running = pods().filter(({ stage }) => stage !== "stopped");
    for (const group of planShutdown(periods, running)) {
      logger.info("Terminating pods for node shutdown", { priority: group.priority, pods: group.pods.map(({ pod }) => podKey(pod)) });
      for (const worker of group.pods) {
        const own = worker.pod.spec?.terminationGracePeriodSeconds ?? group.graceSeconds;
        worker.stop({ verdict, graceSeconds: Math.max(1, Math.min(own, group.graceSeconds)) });
      }
      await pollUntil(() => group.pods.every(({ isCleaned }) => isCleaned), {
        clock,
        intervalMs: pollMs,
        timeoutMs: group.graceSeconds * 1_000,
      });
    }
  }
}
