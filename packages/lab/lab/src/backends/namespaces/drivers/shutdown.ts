// How the process of a supervisor ends: told by its command or by a signal, and after all that it owns.

import { access } from "node:fs/promises";
import type { Logger } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { EventLog } from "../../../events/drivers/event-log.js";
import type { LabSupervisor } from "../../supervision/drivers/lab-supervisor.js";

export interface SupervisorProcess {
  readonly supervisor: LabSupervisor;
  readonly client: ApiClient;
  readonly closeControl: () => unknown;
  readonly events: EventLog;
  readonly logger: Logger;
}

const stateCheckMs = 3_000;

/** Ends this process once `stop` is aborted, which SIGTERM and the loss of the state directory do too. */
export function endInOrder(stop: AbortController, { supervisor, client, closeControl, events, logger }: SupervisorProcess): void {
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
    events.add({ code: "lab-stopping", subject: "lab", text: "stops" });
    supervisor
      .close()
      .then(() => client.close())
      .then(closeControl)
      .catch((error: unknown) => logger.error("Stop failed", { error }))
      .finally(() => process.exit(0));
  });
}
