// How the process of a supervisor ends: told by its command or by a signal, and after all that it owns.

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

/** Ends this process once `stop` is aborted, which SIGTERM does too. */
export function endInOrder(stop: AbortController, { supervisor, client, closeControl, events, logger }: SupervisorProcess): void {
  process.on("SIGTERM", () => stop.abort(new Error("Received SIGTERM")));
  stop.signal.addEventListener("abort", () => {
    logger.info("Stopping");
    events.add("lab", "stops");
    supervisor
      .close()
      .then(() => client.close())
      .then(closeControl)
      .catch((error: unknown) => logger.error("Stop failed", { error }))
      .finally(() => process.exit(0));
  });
}
