// A Compose lab has no supervisor, so its first client starts a detached process that serves the lab API and keeps the faults.
//
// Owns:  that process. It exits when it has neither clients nor faults, or when the lab's containers or state directory are gone.
import { existsSync, rmdirSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { attempt, SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { type Fault, type FaultType, isApiFault } from "@lenj/faults";
import { isListening } from "../../../api/drivers/connect.js";
import { serveLab } from "../../../api/drivers/lab-server.js";
import { LabService } from "../../../api/lab-service.js";
import { EventLog } from "../../../events/drivers/event-log.js";
import { recordAnswers } from "../../../events/drivers/record-reactions.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { ownedObjectsIn } from "../../../state/drivers/owned-objects.js";
import { apiSocketOf } from "../../../topology/config.js";
import type { ObjectFaultHandler } from "../../backend.js";
import { ComposeBackend } from "./backend.js";
import { recordProcesses } from "./process-events.js";

const checkMs = 2_000;
/** A client that has just found the socket needs a moment to connect. */
const idleChecksMax = 3;

/** Resolves when the process should exit. */
export async function serveCompose(lab: Lab): Promise<void> {
  const { paths } = lab;
  const clock = new SystemClock();
  const client = await createApiClient(await loadKubeconfig(`${paths.state}/kubeconfig`), { clock });
  const backend = new ComposeBackend(lab, client);
  const events = new EventLog(paths, clock);
  const service = new LabService(backend, { clock, events, owned: ownedObjectsIn(paths.state) });
  if (await isListening(apiSocketOf(paths))) return;
  const closed = new AbortController();
  // Without Docker, every other call fails too, and says why.
  recordProcesses(backend.targets, events, closed.signal).catch(() => {});
  await adoptLinks(service, backend);
  await clearLeftovers(backend);
  void service.closeEarlierSessions();
  let isStopped = false;
  const stop = (): object => {
    isStopped = true;
    server.listener.close();
    return {};
  };
  const server = await serveLab(paths, service, { stop });
  let idleChecks = 0;
  server.listener.on("connection", () => {
    idleChecks = 0;
  });
  recordAnswers({ readStores: backend.readStores, readLinks: async () => backend.network.file.read().links, client, clock, events });
  const hasWork = async (): Promise<boolean> =>
    (service.knownFaults.length > 0 || service.isClearing) && (await backend.hasContainers().catch(() => true));
  while (!isStopped && idleChecks < idleChecksMax && existsSync(`${paths.state}/lab.json`)) {
    await setTimeout(checkMs);
    idleChecks = server.connections > 0 || (await hasWork()) ? 0 : idleChecks + 1;
  }
  closed.abort();
  server.close();
  attempt(() => rmdirSync(paths.sockets)); // The next server is already using it.
}

async function clearLeftovers({ network, faults, serviceAccountFaults }: ComposeBackend): Promise<void> {
  const handlerOf = (fault: Fault): ObjectFaultHandler<FaultType> =>
    (isApiFault(fault) ? serviceAccountFaults : faults)[fault.type] as ObjectFaultHandler<FaultType>;
  // A fault that cannot be cleared now stays listed for the next server.
  await Promise.allSettled((network.file.read().toClear ?? []).map((fault) => handlerOf(fault).clear(fault)));
}

/** Link faults outlive a server that was killed, and must stay clearable. */
async function adoptLinks(service: LabService, { network }: ComposeBackend): Promise<void> {
  const faults = (await network.observe()).links.flatMap(({ host: target, delayMs, lossPercent, rateBits }): Fault[] => [
    ...(delayMs ? [{ type: "delay", target, delayMs } as const] : []),
    ...(lossPercent ? [{ type: "loss", target, lossPercent } as const] : []),
    ...(rateBits ? [{ type: "bandwidth", target, rateBits } as const] : []),
  ]);
  for (const fault of faults) await service.inject(fault).catch(() => {}); // Its container is gone.
}
