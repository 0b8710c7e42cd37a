// What the supervisor of every lab on this host has, and how its start ends.
import { messageOf, SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import { createLogger } from "@lenj/component-base";
import type { LabStatus } from "../api/control.js";
import { Progress } from "../backends/supervision/drivers/progress.js";
import { EventLog } from "../events/drivers/event-log.js";
import type { Lab } from "../state/drivers/lab-state.js";
import { isReady } from "../status/problems.js";

export const logger = createLogger({ component: "lenj-supervisor", format: "json", level: "info" });

export class Supervision {
  readonly clock = new SystemClock();
  readonly progress = new Progress(this.clock);
  readonly stop = new AbortController();
  readonly events: EventLog;
  #wasReady = false;

  constructor(readonly lab: Lab) {
    this.events = new EventLog(lab.paths, this.clock);
    this.events.add({ code: "lab-starting", subject: "lab", text: "starts" });
  }

  async connectAs(user: string): Promise<ApiClient> {
    return createApiClient(await loadKubeconfig(`${this.lab.paths.kubeconfigs}/${user}`), { clock: this.clock });
  }

  /** The end of a start does not make a lab ready: that also depends on the user's objects. */
  readonly onStatus = (status: LabStatus): void => {
    if (this.#wasReady || !isReady(status)) return;
    this.#wasReady = true;
    this.events.add({ code: "lab-ready", subject: "lab", text: "is ready" });
  };

  /** Tells those who wait for the start how `steps` ended. */
  async start(subject: "Lab" | "Node", steps: () => Promise<void>): Promise<void> {
    try {
      await steps();
      this.progress.ready();
    } catch (error) {
      if (this.stop.signal.aborted) return;
      logger.error(`${subject} failed to start`, { error });
      this.progress.failed(messageOf(error));
    }
  }
}
