// The stores as the server's flags describe them.
import { posix } from "node:path";
import { defined, getOrInsert } from "@lenj/base";
import { type ComponentContext, readTLSFiles } from "@lenj/component-base";
import { createEtcdClient, type EtcdClient } from "@lenj/etcd-client";
import type { APIServerOptions } from "../../options.js";
import type { APIServerSettings, SeparateStore } from "../../settings.js";
import type { ConfigurationMetrics } from "../configuration-metrics.js";
import { compactionRecord } from "./compaction-record.js";
import { runCompactor } from "./compactor.js";
import { EtcdStorage } from "./etcd-storage.js";
import { openEncryption } from "./open-encryption.js";
import { timedStorage } from "./timed-storage.js";

export interface OpenedStores {
  /** Of the main store. */
  readonly client: EtcdClient;
  readonly settings: Pick<APIServerSettings, "storage" | "compact" | "separateStores" | "keyRoot">;
  close(): Promise<void>;
}

export function openStores(options: APIServerOptions, reloads: ConfigurationMetrics, context: ComponentContext): OpenedStores {
  const { clock, logger } = context;
  const keyRoot = posix.join("/", options.etcdPrefix, "/");
  const tls = defined(readTLSFiles({ caFile: options.etcdCafile, certFile: options.etcdCertfile, keyFile: options.etcdKeyfile }));
  const encryption = openEncryption(options, keyRoot, reloads, context);
  const intervalMs = options.etcdCompactionInterval;
  const open = (endpoints: readonly string[]): Omit<SeparateStore, "resources"> & { readonly client: EtcdClient } => {
    const client = createEtcdClient({ endpoints, tls, logger });
    const compact: SeparateStore["compact"] = (signal, isPaused) =>
      runCompactor({ isPaused, client, clock, logger, intervalMs, record: compactionRecord(client, clock) }, signal);
    const storage = encryption.around(timedStorage(new EtcdStorage(client, clock, endpoints, logger, keyRoot)));
    return { client, storage, compact: intervalMs === 0 ? undefined : compact };
  };
  const { client, ...main } = open(options.etcdServers);
  const resourcesByServers = new Map<string, string[]>();
  for (const override of options.etcdServersOverrides) {
    const [resource = "", servers = ""] = override.split("#");
    getOrInsert(resourcesByServers, servers, () => []).push(resource);
  }
  const separateStores = [...resourcesByServers].map(([servers, resources]) => ({ resources, ...open(servers.split(";")) }));
  return {
    client,
    settings: { ...main, separateStores, keyRoot },
    close: async () => {
      encryption.close();
      await Promise.all([client, ...separateStores.map((store) => store.client)].map((one) => one.close()));
    },
  };
}
