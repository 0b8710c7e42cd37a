// The supervisor of a machine that has a node of another machine's lab: its world holds that node alone.
import { messageOf, SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { createLogger } from "@lenj/component-base";
import { serveSupervisor } from "../backends/namespaces/drivers/backend.js";
import { holdsFor, until } from "../backends/namespaces/drivers/bring-up.js";
import { endInOrder } from "../backends/namespaces/drivers/shutdown.js";
import { Supervisor } from "../backends/namespaces/drivers/supervisor.js";
import { StatusObserver } from "../backends/supervision/drivers/observe-status.js";
import { Progress } from "../backends/supervision/drivers/progress.js";
import { EventLog } from "../events/drivers/event-log.js";
import type { Lab } from "../state/drivers/lab-state.js";
import type { Member } from "../topology/config.js";

/** `onListening`: the command may ask from then on. */
export async function superviseMember({ config, paths }: Lab, onListening: () => void): Promise<void> {
  const logger = createLogger({ component: "lenj-supervisor", format: "json", level: "info" });
  const { name } = config.member as Member;
  const clock = new SystemClock();
  const events = new EventLog(paths, clock);
  events.add("lab", "starts");
  const supervisor = new Supervisor(config, paths, events);
  const progress = new Progress(clock);
  const client = await createApiClient(await loadKubeconfig(`${paths.kubeconfigs}/${name}`), { clock });
  const observer = new StatusObserver(supervisor, client, progress);
  const stop = new AbortController();
  const closeControl = await serveSupervisor({
    supervisor,
    client,
    clock,
    progress,
    status: observer.status,
    stop: () => stop.abort(new Error("Stop requested")),
  });
  endInOrder(stop, { supervisor, client, closeControl, events, logger });
  onListening();
  try {
    await supervisor.buildWorld();
    supervisor.startAll();
    progress.step(`created the network and ${name}`);
    await until({ clock, signal: stop.signal }, () => holdsFor({ observer, supervisor, progress }, () => true));
    progress.ready();
    events.add("lab", "is ready");
  } catch (error) {
    if (stop.signal.aborted) return;
    logger.error("Node failed to start", { error });
    progress.failed(messageOf(error));
  }
}
