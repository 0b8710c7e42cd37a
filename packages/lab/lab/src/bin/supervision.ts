// What the supervisor of every lab on this host has, how its start ends, and how its process ends.
import { access } from "node:fs/promises";
import { messageOf, SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { createLogger } from "@lenj/component-base";
import type { LabStatus } from "../api/control.js";
import type { BringUpOptions } from "../backends/namespaces/drivers/bring-up.js";
import type { LabSupervisor } from "../backends/supervision/drivers/lab-supervisor.js";
import { StatusObserver } from "../backends/supervision/drivers/observe-status.js";
import { Progress } from "../backends/supervision/drivers/progress.js";
import type { BackendParts } from "../backends/supervision/drivers/serve-backend.js";
import { EventLog } from "../events/drivers/event-log.js";
import type { Lab } from "../state/drivers/lab-state.js";
import { isReady } from "../status/problems.js";

export const logger = createLogger({ component: "lenj-supervisor", format: "json", level: "info" });

const stateCheckMs = 3_000;

/** What the servers, the start and the operations of a supervisor all take. */
type Parts<S> = BringUpOptions & Pick<BackendParts, "status" | "stop"> & { readonly supervisor: S };

export class Supervision {
  readonly clock = new SystemClock();
  readonly progress = new Progress(this.clock);
  readonly #stop = new AbortController();
  readonly events: EventLog;
  #wasReady = false;

  constructor(readonly lab: Lab) {
    this.events = new EventLog(lab.paths, this.clock);
    this.events.add({ code: "lab-starting", subject: "lab", text: "starts" });
  }

  /** `user` names the kubeconfig of the client. */
  async connect<S extends LabSupervisor>(supervisor: S, user: string): Promise<Parts<S>> {
    const { lab, clock, progress } = this;
    const client = await createApiClient(await loadKubeconfig(`${lab.paths.kubeconfigs}/${user}`), { clock });
    const observer = new StatusObserver(supervisor, client, progress, (status) => this.#onStatus(status));
    const stop = (): void => this.#stop.abort(new Error("Asked to stop"));
    return {
      supervisor,
      config: lab.config,
      client,
      clock,
      logger,
      progress,
      observer,
      status: observer.status,
      stop,
      signal: this.#stop.signal,
    };
  }

  /** Ends this process, after all that it owns, at a request to stop, at SIGTERM, or at the loss of the state directory. */
  endInOrder({ supervisor, client }: BringUpOptions, closeServers: () => void): void {
    const stop = this.#stop;
    process.on("SIGTERM", () => stop.abort(new Error("Received SIGTERM")));
    // No command could find the lab any more.
    const isGone = (name: string): Promise<boolean> =>
      access(`${supervisor.paths.state}/${name}`).then(
        () => false,
        ({ code }: NodeJS.ErrnoException) => code === "ENOENT",
      );
    const checkState = async (): Promise<void> => {
      if ((await isGone("lab.json")) && (await isGone("world.pid"))) stop.abort(new Error("The state directory was deleted or moved"));
    };
    setInterval(() => void checkState(), stateCheckMs).unref();
    stop.signal.addEventListener("abort", () => {
      logger.info("Stopping");
      this.events.add({ code: "lab-stopping", subject: "lab", text: "stops" });
      supervisor
        .close()
        .then(() => client.close())
        .then(closeServers)
        .catch((error: unknown) => logger.error("Stop failed", { error }))
        .finally(() => process.exit(0));
    });
  }

  /** The end of a start does not make a lab ready: that also depends on the user's objects. */
  #onStatus(status: LabStatus): void {
    if (this.#wasReady || !isReady(status)) return;
    this.#wasReady = true;
    this.events.add({ code: "lab-ready", subject: "lab", text: "is ready" });
  }

  /** Tells those who wait for the start how `steps` ended. */
  async start(subject: "Lab" | "Node", steps: () => Promise<void>): Promise<void> {
    try {
      await steps();
      this.progress.ready();
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      logger.error(`${subject} failed to start`, { error });
      this.progress.failed(messageOf(error));
    }
  }
}
