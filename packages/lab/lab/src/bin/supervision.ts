// What the supervisor of every lab on this host has, and how its start ends.
import { messageOf, SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import { createLogger, releaseMemoryWhenIdle } from "@lenj/component-base";
import { Progress } from "../backends/supervision/drivers/progress.js";
import { EventLog } from "../events/drivers/event-log.js";
import type { Lab } from "../state/drivers/lab-state.js";

export const logger = createLogger({ component: "lenj-supervisor", format: "json", level: "info" });

export class Supervision {
  readonly clock = new SystemClock();
  readonly progress = new Progress(this.clock);
  readonly stop = new AbortController();
  readonly events: EventLog;

  constructor(readonly lab: Lab) {
    this.events = new EventLog(lab.paths, this.clock);
    this.events.add("lab", "starts");
    releaseMemoryWhenIdle();
  }

  async connectAs(user: string): Promise<ApiClient> {
    return createApiClient(await loadKubeconfig(`${this.lab.paths.kubeconfigs}/${user}`), { clock: this.clock });
  }

  /** Tells those who wait for the start how `steps` ended. */
  async start(subject: "Lab" | "Node", steps: () => Promise<void>): Promise<void> {
    try {
      await steps();
      this.progress.ready();
      // Whether it is ready also depends on the user's objects, which only a status observes.
      this.events.add("lab", "has started");
    } catch (error) {
      if (this.stop.signal.aborted) return;
      logger.error(`${subject} failed to start`, { error });
      this.progress.failed(messageOf(error));
    }
  }
}
