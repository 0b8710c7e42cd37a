// The status of a virtual lab. Reading it sends no message and changes nothing.
import { isReady } from "@lenj/client/object-state";
import type { BackendStatus, ProcessStatus } from "@lenj/lab";
import type { APIServers } from "../api/api-servers.js";
import type { Mirror } from "../store/mirror.js";

export function observeStatus(servers: APIServers, mirror: Mirror): BackendStatus {
  const { supervisor } = servers;
  const stores = new Map(servers.stores.map((host) => [host.identity.name, host.status()]));
  const commit = Math.max(...[...stores.values()].map((store) => store?.commit ?? 0));
  const apiAnswers = servers.processes.some((server) => servers.isReady(server));
  const processes = supervisor.processes.map(({ definition: { name, kind }, record, isPaused }): ProcessStatus => {
    const store = stores.get(name);
    return {
      name,
      kind,
      state: isPaused ? "paused" : record.phase,
      pid: null,
      restarts: record.restarts,
      ...(record.phase === "backoff" && { quickExits: record.quickDeaths }),
      ...(kind === "store" && { role: store?.role ?? "unknown" }),
      ...(store && { store: { ...store, lag: Math.max(0, commit - store.applied) } }),
      ...(record.lastExit !== undefined && { lastExit: record.lastExit }),
    };
  });
  return {
    id: "virtual",
    phase: "ready",
    processes,
    nodes: supervisor.hosts
      .filter(({ kind }) => kind === "node")
      .map(({ name, address }) => ({
        name,
        address,
        power: supervisor.isPoweredOn(name) ? "on" : "off",
        ready: apiAnswers && isReady(mirror.object(`minions/${name}`)),
      })),
    apiAnswers,
    cuts: supervisor.cuts,
    links: [...supervisor.network.links].map(([host, quality]) => ({ host, ...quality })),
    hosts: supervisor.hosts.map(({ name }) => name),
  };
}
