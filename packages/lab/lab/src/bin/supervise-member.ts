// The supervisor of a machine that has a node of another machine's lab: its world holds that node alone.

import { serveSupervisor } from "../backends/namespaces/drivers/backend.js";
import { holdsFor, until } from "../backends/namespaces/drivers/bring-up.js";
import { Supervisor } from "../backends/namespaces/drivers/supervisor.js";
import type { Lab } from "../state/drivers/lab-state.js";
import type { Member } from "../topology/config.js";
import { Supervision } from "./supervision.js";

/** `onListening`: the command may ask from then on. */
export async function superviseMember(lab: Lab, onListening: () => void): Promise<void> {
  const { config, paths } = lab;
  const { name } = config.member as Member;
  const supervision = new Supervision(lab);
  const supervisor = new Supervisor(config, paths, supervision.events);
  const parts = await supervision.connect(supervisor, name);
  supervision.endInOrder(parts, await serveSupervisor(parts));
  onListening();
  await supervision.start("Node", async () => {
    await supervisor.buildWorld();
    supervisor.startAll();
    parts.progress.step(`created the network and ${name}`);
    await until(parts, () => holdsFor(parts, () => true));
  });
}
