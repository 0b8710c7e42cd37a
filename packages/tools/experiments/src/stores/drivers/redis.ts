import { Redis } from "ioredis";
import type { ConnectOptions, StoredSet } from "../store.js";

export function redisSet({ host, port, name, user, password }: ConnectOptions): StoredSet {
  const client = new Redis({
    host,
    port,
    username: user,
    password,
    lazyConnect: true,
    retryStrategy: () => null,
    enableOfflineQueue: false,
    enableReadyCheck: false, // It needs INFO, which proxies and hardened servers lack.
  });
  let failure: Error | undefined;
  client.on("error", (error: Error) => (failure ??= error));
  const ping = async (): Promise<void> =>
    void (await client.ping().catch((error: Error) => /^(NOPERM|MISCONF|ERR unknown)/.test(error.message) || Promise.reject(error)));
  return {
    // It rejects with "Connection is closed", whatever the reason.
    connect: () =>
      client
        .connect()
        .then(ping)
        .catch((error: Error) => Promise.reject(failure ?? error)),
    readRole: async () => {
      const info = await client.info();
      if (/^cluster_enabled:1/m.test(info)) return "Redis Cluster";
      return /_mode:sentinel/.test(info) ? "Redis Sentinel" : /^role:slave/m.test(info) ? "replica" : "primary";
    },
    add: async (value) => void (await client.sadd(name, value)),
    read: async () => (await client.smembers(name)).map(Number),
    remove: async () => void (await client.del(name)),
    close: () => client.disconnect(),
  };
}
