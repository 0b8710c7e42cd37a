// `npm run bench -- rpc`: CPU time per operation of real processes on the lean gRPC driver and on grpc-js.
// Only the measured side changes its driver; the other end of each connection stays on lean.

import { readFileSync } from "node:fs";
import { type ApiClient, createApiClient, type KubeObject, parseKubeconfig } from "@lenj/client";
import { intFlag } from "@lenj/component-base";
import type { EtcdClient } from "@lenj/etcd-client";
import { type GrpcDriverName, grpcDriverVariable } from "@lenj/grpc";
import { configMap } from "./api/objects.js";
import { ControlPlane } from "./cluster/control-plane.js";
import { readFlags } from "./read-flags.js";
import { printColumns } from "./rows.js";
import { inScratchFolder } from "./scratch.js";
import { BenchCluster } from "./store/cluster.js";
import { inParallel, median } from "./store/load.js";

const flags = {
  rounds: intFlag("Number of measurements of each row", 3),
  requests: intFlag("Requests in one measurement", 4_000),
  concurrency: intFlag("Requests in flight", 8),
} as const;
const configMaps = { group: "", version: "v1", resource: "configmaps" };
const key = Buffer.from("/registry/pods/default/web");
const value = Buffer.alloc(2_000, "pod");

const template = JSON.parse(configMap({ name: "" })) as KubeObject;
const objectOf = (name: object): KubeObject => ({ ...template, metadata: { namespace: "default", ...name } });

interface Workload {
  readonly run: () => Promise<unknown>;
  /** CPU time that the measured process has used so far. */
  readonly cpuSeconds: () => number;
}

/** Servers on one driver. */
interface Servers {
  readonly store: BenchCluster;
  readonly leader: number;
  readonly plane: ControlPlane;
}

export async function benchRpc(argv: readonly string[]): Promise<void> {
  const { rounds, requests, concurrency } = readFlags("rpc", flags, argv);
  const clients: (ApiClient | EtcdClient)[] = [];
  const microsOf = async ({ run, cpuSeconds }: Workload): Promise<number> => {
    const before = cpuSeconds();
    await inParallel(requests, concurrency, run);
    return ((cpuSeconds() - before) * 1e6) / requests;
  };
  await inScratchFolder(async (directory) => {
    const leanServers = await startServers("lean", directory);
    const lean = await workloads("lean", leanServers, leanServers, clients);
    const grpcJs = await workloads("grpc-js", await startServers("grpc-js", directory), leanServers, clients);
    printColumns("CPU µs per operation", ["lean", "grpc-js", "ratio"]);
    for (const [name, workload] of Object.entries(lean)) {
      const pairs: [number, number][] = [];
      for (let round = 0; round <= rounds; round++) pairs.push([await microsOf(workload), await microsOf(grpcJs[name] as Workload)]);
      // Round 0 is the warm-up.
      const of = (read: (pair: [number, number]) => number): number => median(pairs.slice(1).map(read));
      printColumns(name, [
        of(([own]) => own).toFixed(0),
        of(([, other]) => other).toFixed(0),
        of(([own, other]) => other / own).toFixed(2),
      ]);
    }
  }).finally(() => void Promise.all(clients.map((client) => client.close())));
}

/** The processes that `start` spawns and the connections that it opens use `driver`. */
async function withDriver<T>(driver: GrpcDriverName, start: () => Promise<T>): Promise<T> {
  const previous = process.env[grpcDriverVariable] ?? "";
  process.env[grpcDriverVariable] = driver;
  try {
    return await start();
  } finally {
    process.env[grpcDriverVariable] = previous;
  }
}

function startServers(driver: GrpcDriverName, directory: string): Promise<Servers> {
  return withDriver(driver, async () => {
    const folder = `${directory}/${driver}`;
    const store = await BenchCluster.start({ name: "lenj", folder, etcd: "", certificates: undefined, fsyncDelayMs: 0 });
    const plane = await ControlPlane.start(`${folder}/plane`);
    await plane.client.create(configMaps, objectOf({ name: "settings" }));
    return { store, leader: await store.leader(), plane };
  });
}

async function workloads(
  driver: GrpcDriverName,
  servers: Servers,
  leanServers: Servers,
  clients: (ApiClient | EtcdClient)[],
): Promise<Record<string, Workload>> {
  const connect = (clientDriver: GrpcDriverName, { store, leader, plane }: Servers) =>
    withDriver(clientDriver, async () => {
      const etcd = store.clientOf(leader);
      const config = await parseKubeconfig(readFileSync(plane.kubeconfig, "utf8"), { folder: plane.folder, origin: "the benchmark" });
      const api = await createApiClient(config);
      clients.push(etcd, api);
      await etcd.put({ key, value });
      return {
        range: () => etcd.range({ key, serializable: true }),
        put: () => etcd.put({ key, value }),
        get: () => api.get(configMaps, { namespace: "default", name: "settings" }),
        create: () => api.create(configMaps, objectOf({ generateName: "settings-" })),
      };
    });
  const toServers = await connect("lean", servers);
  const asClient = await connect(driver, leanServers);
  const member = (offset: number) => () => servers.store.usage((servers.leader + offset) % 3).cpuSeconds;
  const apiServer = (): number => servers.plane.usage("apiserver").cpuSeconds;
  const self = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  return {
    "store server: range, 2 KB": { run: toServers.range, cpuSeconds: member(0) },
    "store leader: put, 2 KB": { run: toServers.put, cpuSeconds: member(0) },
    "store follower (peer stream only): put, 2 KB": { run: toServers.put, cpuSeconds: member(1) },
    "etcd client: put, 2 KB": { run: asClient.put, cpuSeconds: self },
    "api-server (server and etcd client): get, 3 KB": { run: toServers.get, cpuSeconds: apiServer },
    "api-server (server and etcd client): create, 3 KB": { run: toServers.create, cpuSeconds: apiServer },
    "API client: get, 3 KB": { run: asClient.get, cpuSeconds: self },
  };
}
