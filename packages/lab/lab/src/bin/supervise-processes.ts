// Entry point of the supervisor of a process lab. `lenj up` starts it and passes it its listeners.

import { spawn } from "node:child_process";
import type { Server } from "node:net";
import { allowConcurrentWaits } from "@lenj/base/listeners";
import type { SupervisorStart } from "../api/control.js";
import { Throttles } from "../backends/faults/nodes-and-components/drivers/throttle.js";
import { bringUp } from "../backends/namespaces/drivers/bring-up.js";
import { snapshotOperations } from "../backends/namespaces/drivers/snapshot-operations.js";
import { scaleOperation } from "../backends/namespaces/nodes/drivers/scale-nodes.js";
import { ProcessSupervisor } from "../backends/process/drivers/process-supervisor.js";
import { receiveStart } from "../backends/supervision/drivers/hand-over.js";
import { serveBackend } from "../backends/supervision/drivers/serve-backend.js";
import { recordAnswers } from "../events/drivers/record-reactions.js";
import { readLab } from "../state/drivers/lab-state.js";
import { nodesOf } from "../topology/nodes.js";
import { logger, Supervision } from "./supervision.js";

/**
 * Agents exit when the supervisor does, but a paused one cannot. So a shell kills the supervisor's process group when its pipe closes.
 * On Windows, Node.js puts child processes in a job object, which has that effect.
 */
function killChildrenOnExit(): void {
  if (process.platform === "win32") return;
  spawn("/bin/sh", ["-c", 'read -r _; kill -s KILL -- "-$1"', "lenj-guard", String(process.pid)], {
    stdio: ["pipe", "ignore", "ignore"],
  }).on("error", (error) => logger.warn("Paused processes would outlive a crash of the supervisor", { error }));
}

async function main(start: SupervisorStart, listeners: readonly Server[]): Promise<void> {
  killChildrenOnExit();
  allowConcurrentWaits();
  const lab = readLab(start.state);
  const supervision = new Supervision(lab);
  const { clock, events } = supervision;
  const supervisor = new ProcessSupervisor(lab, events);
  await supervisor.startNetwork();
  const parts = await supervision.connect(supervisor, "admin-inside");
  const { client, observer } = parts;
  const throttles = new Throttles(client);
  const closeControl = await serveBackend({
    ...parts,
    name: "process",
    freezer: supervisor,
    throttles,
    operations: {
      scale: scaleOperation(parts),
      ...snapshotOperations(lab.paths, client, observer.summary),
    },
    listener: listeners[start.listeners.indexOf("lab-api")],
  });
  for (const [position, name] of start.listeners.entries())
    if (name !== "lab-api") supervisor.addRelay(name, listeners[position] as Server);
  supervision.endInOrder(parts, closeControl);
  process.send?.({ type: "received" });

  await supervision.start("Lab", async () => {
    supervisor.startAll();
    await Promise.all([bringUp(parts), throttles.clear(parts.signal)]);
    const isOwnNode = (node: string): boolean => nodesOf(supervisor.config).some(({ name }) => name === node);
    supervisor.addCloser(
      recordAnswers({ readStores: observer.readStores, readLinks: observer.readLinks, client, clock, events, isOwnNode }),
    );
  });
}

void receiveStart().then((start) => main(...start));
