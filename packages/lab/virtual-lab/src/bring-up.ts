// Starts a lab's processes in order, so that none has to back off while it waits for another.
import { delay } from "@lenj/base";
import { isReady } from "@lenj/client/object-state";
import { clusterObjects, ensureObject } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { APILink } from "./api/api-link.js";
import type { APIServers } from "./api/api-servers.js";
import { administrator } from "./api/exchange.js";
import type { LabProcess } from "./kernel/lab-process.js";
import type { Mirror } from "./store/mirror.js";

const pollMs = 50;
const stepTimeoutMs = 60_000;

/** Resolves when the API responds, and every process on a host that is powered on has been started. */
export async function startProcesses(servers: APIServers): Promise<void> {
  const { supervisor, stores } = servers;
  const start = (processes: readonly LabProcess[]): void => {
    for (const one of processes) if (supervisor.isPoweredOn(one.host)) one.start();
  };
  try {
    start(stores.map((store) => store.process));
    await startAPIServers(servers, start);
    const client = new APILink(supervisor.own, servers).clientOf({ ...administrator, agent: "lenj" });
    await Promise.all(clusterObjects().map((object) => ensureObject(client, object)));
  } finally {
    start(supervisor.processes);
  }
}

/** The store has been started. A server that `start` leaves down or paused is not awaited. */
export async function startAPIServers(servers: APIServers, start: (processes: readonly LabProcess[]) => void): Promise<void> {
  await waitFor(servers, "the store to elect a leader", () => servers.stores.some((store) => store.status()?.role === "leader"));
  for (const server of servers.processes) {
    start([server]);
    await waitFor(servers, `${server.name} to be ready`, () => server.isResponsive || server.isKeptDown || server.isPaused);
  }
}

/** Resolves when pods can be created and scheduled on every node. */
export async function bringUp(servers: APIServers, mirror: Mirror): Promise<void> {
  await startProcesses(servers);
  await waitFor(servers, "the default service account", () => mirror.object("serviceaccounts/default/default") !== undefined);
  for (const name of servers.nodes.byName.keys())
    await waitFor(servers, `${name} to be Ready`, () => {
      const node = mirror.object<corev1.Node>(`minions/${name}`);
      return isReady(node) && node?.spec?.podCIDR !== undefined && !node.spec.taints?.length;
    });
  servers.supervisor.events.add({ code: "lab-ready", subject: "lab", text: "is ready" });
}

export async function waitFor({ supervisor }: APIServers, what: string, isDone: () => boolean): Promise<void> {
  for (let waitedMs = 0; !isDone(); waitedMs += pollMs) {
    if (waitedMs >= stepTimeoutMs) {
      const problems = supervisor.processes.flatMap(({ log }) => log.lines.findLast((line) => !line.includes('"level":"info"')) ?? []);
      throw new Error([`Timed out waiting for ${what}`, ...problems].join("\n"));
    }
    await delay(supervisor.own.clock, pollMs);
  }
}
