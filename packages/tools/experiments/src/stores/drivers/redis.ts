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
  });
  let failure: Error | undefined;
  client.on("error", (error: Error) => (failure ??= error));
  return {
    // It rejects with "Connection is closed", whatever the reason.
    connect: () => client.connect().catch((error: Error) => Promise.reject(failure ?? error)),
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
