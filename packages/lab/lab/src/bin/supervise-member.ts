// The supervisor of a machine that has a node of another machine's lab: its world holds that node alone.

import { serveSupervisor } from "../backends/namespaces/drivers/backend.js";
import { holdsFor, until } from "../backends/namespaces/drivers/bring-up.js";
import { endInOrder } from "../backends/namespaces/drivers/shutdown.js";
import { Supervisor } from "../backends/namespaces/drivers/supervisor.js";
import { StatusObserver } from "../backends/supervision/drivers/observe-status.js";
import type { Lab } from "../state/drivers/lab-state.js";
import type { Member } from "../topology/config.js";
import { logger, Supervision } from "./supervision.js";

/** `onListening`: the command may ask from then on. */
export async function superviseMember(lab: Lab, onListening: () => void): Promise<void> {
  const { config, paths } = lab;
  const { name } = config.member as Member;
  const supervision = new Supervision(lab);
  const { clock, events, progress, stop } = supervision;
  const supervisor = new Supervisor(config, paths, events);
  const client = await supervision.connectAs(name);
  const observer = new StatusObserver(supervisor, client, progress, supervision.onStatus);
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
  await supervision.start("Node", async () => {
    await supervisor.buildWorld();
    supervisor.startAll();
    progress.step(`created the network and ${name}`);
    await until({ clock, signal: stop.signal }, () => holdsFor({ observer, supervisor, progress }, () => true));
  });
}
