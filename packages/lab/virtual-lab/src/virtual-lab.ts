// Assembles a virtual lab.
import { LabError, LabService } from "@lenj/lab";
import { APILink } from "./api/api-link.js";
import { APIServers } from "./api/api-servers.js";
import { administrator } from "./api/exchange.js";
import { createBackend } from "./backend/backend.js";
import { recordStatusChanges, recordWrites, watchPullFailures } from "./backend/reactions.js";
import { Supervisor } from "./backend/supervisor.js";
import { restoreBackup } from "./backup.js";
import { bringUp } from "./bring-up.js";
import { saveCheckpoint } from "./checkpoint/checkpoint.js";
import { restoreCheckpoint } from "./checkpoint/restore.js";
import { addComponents } from "./components.js";
import { Incarnation } from "./kernel/incarnation.js";
import { LabLoop } from "./kernel/lab-loop.js";
import { Nodes } from "./nodes.js";
import { createObserver } from "./observer.js";
import { Mirror } from "./store/mirror.js";
import { connectStore, saveBackup } from "./store/store-client.js";
import { createStoreHosts } from "./store/store-host.js";
import type { VirtualLab, VirtualLabOptions } from "./types.js";

/** The objects that an idle cluster does not write. */
const changingKeys = /^\/registry\/(?!(leases|masterleases|minions)\/)/;

/** Resolves when the nodes are Ready. With a checkpoint, it resolves when all processes have started, and rejects if they cannot. */
export async function startVirtualLab(options: VirtualLabOptions): Promise<VirtualLab> {
  const { checkpoint } = options;
  const seed = checkInteger("seed", options.seed, 0, 2 ** 32 - 1);
  const loop = checkpoint === undefined ? new LabLoop(seed) : LabLoop.following(checkpoint);
  const supervisor = new Supervisor(loop, checkpoint?.events);
  const mirror = new Mirror();
  const stores = createStoreHosts({ supervisor, mirror, checker: options.raftChecker });
  const nodes = new Nodes(supervisor, checkInteger("nodes", options.nodes ?? 3, 1, 250));
  const servers = new APIServers(supervisor, stores, nodes, {
    seed,
    apiServers: checkInteger("apiServers", options.apiServers ?? 1, 1, 5),
    evictionAfterSeconds: checkInteger("evictionAfterSeconds", options.evictionAfterSeconds ?? 300, 0, 2 ** 31 - 1),
  });
  const authority = { ...checkpoint?.authority };
  addComponents(servers, authority, new Map(checkpoint?.leaseHolders));
  nodes.pods.images.beforeCompile = options.beforeCompile;
  for (const [name, source] of Object.entries(options.images ?? {})) nodes.pods.images.define(name, source);
  mirror.listeners.add(({ key, value }) => loop.traceWrite(key, value));
  recordWrites(supervisor, mirror);
  const lab = new LabService(createBackend(servers, mirror), { clock: supervisor.own.clock, events: supervisor.events });
  await loop.finish(checkpoint === undefined ? bringUp(servers, mirror) : restoreCheckpoint(checkpoint, servers, lab));
  void recordStatusChanges(supervisor, lab);
  await loop.run(loop.nowMs);

  let changeCount = 0;
  mirror.listeners.add(({ key }) => void (changeCount += Number(changingKeys.test(key))));
  const user = new Incarnation(loop, "user");
  const link = new APILink(user, servers);
  const observer = createObserver(servers, mirror, lab);
  return {
    clock: user.clock,
    get steps() {
      return loop.eventsRun;
    },
    get changeCount() {
      return changeCount;
    },
    get lastEvent() {
      return loop.lastEvent;
    },
    user: {
      lab,
      client: link.clientOf(administrator),
      transport: link.transport,
      etcd: (endpoints) => connectStore(user, stores, endpoints),
      saveBackup: (endpoint) => saveBackup(user, stores, endpoint),
      restoreBackup: (file) => restoreBackup(file, servers, mirror, lab),
    },
    observer,
    nodes: nodes.byName,
    images: nodes.pods.images,
    onPullFailure: (listener) => watchPullFailures(mirror, listener),
    fetch: nodes.fetch,
    runUntil: (timeMs, isDone) => loop.run(timeMs, isDone),
    skipTo: (timeMs) => loop.skipTo(timeMs),
    finish: (work, timeoutMs) => loop.finish(work, timeoutMs),
    logs: (name) => [...supervisor.process(name).log.lines],
    checkpoint: () => saveCheckpoint(servers, mirror, lab, authority),
    traceHash: () => loop.traceHash(),
    close: async () => {
      loop.close();
      lab.close();
      supervisor.killAll();
      await observer.close();
    },
  };
}

function checkInteger(name: string, value: number, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new LabError("INVALID_ARGUMENT", `Invalid ${name} ${value}: must be an integer from ${min} to ${max}`);
}
