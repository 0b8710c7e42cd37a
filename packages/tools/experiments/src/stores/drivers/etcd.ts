import { createEtcdClient } from "@lenj/etcd-client";
import type { ConnectOptions, StoredSet } from "../store.js";

/** Each element is a key. */
export function etcdSet({ host, port, name }: ConnectOptions): StoredSet {
  const client = createEtcdClient({ endpoints: [`http://${host}:${port}`] });
  const range = { key: Buffer.from(`/${name}/`), rangeEnd: Buffer.from(`/${name}0`) };
  return {
    connect: async () => void (await client.status()),
    add: async (value) => void (await client.put({ key: Buffer.from(`/${name}/${value}`) })),
    read: async () => (await client.range(range)).kvs.map(({ key }) => Number(Buffer.from(key).subarray(range.key.length).toString())),
    remove: async () => void (await client.deleteRange(range)),
    close: () => void client.close(),
  };
}
