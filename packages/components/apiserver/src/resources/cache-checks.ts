// Compares the watch caches with the store from time to time, and counts the results. Source: k8s.io/apiserver pkg/storage/cacher/delegator.go.
import { pause } from "@lenj/base";
import { Counter } from "prom-client";
import type { ServerContext } from "../settings.js";
import type { ObjectStore } from "./object-store.js";
import type { ServedResources } from "./served-resources.js";

const periodMs = 300_000;
const pageSize = 500;

export async function runCacheChecks(resources: () => ServedResources, context: ServerContext, signal: AbortSignal): Promise<void> {
  const { clock, logger, metrics } = context;
  const checks = new Counter({
    name: "apiserver_storage_consistency_checks_total",
    help: "Comparisons of a watch cache with the store.",
    labelNames: ["group", "resource", "status"],
    registers: [metrics],
  });
  for (await pause(clock, periodMs, signal); !signal.aborted; await pause(clock, periodMs, signal))
    for (const { store } of resources().all) {
      if (store?.cache.isReady !== true) continue;
      const count = (status: string): void => checks.inc({ ...store.groupResource, status });
      try {
        const key = await differingKey(store, signal);
        if (key !== undefined) logger.error("Cache consistency check failed", { ...store.groupResource, key });
        count(key === undefined ? "success" : "failure");
      } catch (error) {
        if (signal.aborted) return;
        logger.warn("Cannot check a cache", { ...store.groupResource, error });
        count("error");
      }
    }
}

async function differingKey({ cache, storage, keyPrefix }: ObjectStore, signal: AbortSignal): Promise<string | undefined> {
  const { revision } = cache;
  const cached = new Map(
    cache.list({ keyPrefix: "", exactKey: undefined, matches: undefined }).map((state) => [keyPrefix + state.key, state.revision]),
  );
  for (let startKey: string | undefined, more = true; more;) {
    const page = await storage.list({ prefix: keyPrefix, startKey, limit: pageSize, revision }, { signal });
    for (const record of page.records) {
      if (cached.get(record.key) !== record.revision) return record.key;
      cached.delete(record.key);
      startKey = `${record.key}\u0000`;
    }
    more = page.more;
  }
  return cached.keys().next().value;
}
