// A deletion of so many keys that members write it down bit by bit, and what clients see of it meanwhile and afterwards.
import { createEtcdClient, type EtcdClient, prefixEnd } from "@lenj/etcd-client";
import { eventually, StoreCluster } from "./testing/index.js";

jest.setTimeout(120_000);

const keys = 20_000;
const putsOfTxn = 100;
const nameOf = (n: number): Buffer => Buffer.from(`many/${String(n).padStart(6, "0")}`);
const many = { key: Buffer.from("many/"), rangeEnd: prefixEnd(Buffer.from("many/")) };

async function fill(client: EtcdClient, count: number): Promise<void> {
  for (let n = 0; n < count; n += putsOfTxn) {
    const puts = Array.from({ length: putsOfTxn }, (_, position) => ({ key: nameOf(n + position), value: Buffer.from("x") }));
    await client.txn({ success: puts.map((value) => ({ request: { $case: "requestPut", value } })) });
  }
}

describe("a deletion of very many keys", () => {
  let cluster: StoreCluster;
  let clients: EtcdClient[];

  beforeAll(async () => {
    cluster = await StoreCluster.create({ members: 3 });
    cluster.startAll();
    await cluster.becomeHealthy();
    clients = cluster.endpoints.map((endpoint) => createEtcdClient({ endpoints: [endpoint], callTimeoutMs: 60_000 }));
  });

  afterAll(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await cluster.close();
  });

  it("is one change for who reads, writes and watches at any member, and is whole after a crash", async () => {
    const [first, second, third] = clients as [EtcdClient, EtcdClient, EtcdClient];
    await fill(first, keys);
    const stop = new AbortController();
    const seen: { readonly type: number; readonly revision: number; readonly key: string; readonly previous: string | undefined }[] = [];
    let isWatching = false;
    const watching = (async () => {
      for await (const { events, created } of second.watch({ ...many, prevKv: true, signal: stop.signal })) {
        isWatching ||= created;
        for (const { type, kv, prevKv } of events)
          seen.push({ type, revision: kv?.modRevision ?? 0, key: kv?.key.toString() ?? "", previous: prevKv?.value.toString() });
      }
    })().catch(() => {});
    await eventually(() => Promise.resolve(isWatching || undefined));

    const { deleted, header } = await first.deleteRange(many);
    const revision = header?.revision ?? 0;
    expect(deleted).toBe(keys);
    // While it is written down: the last key is made anew, at each member nothing is left of the others, and the revision before has all.
    await third.put({ key: nameOf(keys - 1), value: Buffer.from("new") });
    const now = await Promise.all(clients.map((client) => client.range(many)));
    expect(now.map(({ kvs }) => kvs.map(({ value, version }) => `${value.toString()} ${version}`))).toEqual([
      ["new 1"],
      ["new 1"],
      ["new 1"],
    ]);
    expect((await second.range({ ...many, revision: revision - 1, countOnly: true })).count).toBe(keys);

    await eventually(() => Promise.resolve(seen.length > keys ? true : undefined));
    stop.abort(new Error("seen enough"));
    await watching;
    expect(seen).toHaveLength(keys + 1);
    expect(seen.slice(0, keys)).toEqual(
      Array.from({ length: keys }, (_, n) => ({ type: 1, revision, key: nameOf(n).toString(), previous: "x" })),
    );
    expect(seen.at(-1)).toEqual({ type: 0, revision: revision + 1, key: nameOf(keys - 1).toString(), previous: undefined });

    // Again, and everybody dies with it on the way to the disk.
    await fill(first, keys);
    expect((await first.deleteRange(many)).deleted).toBe(keys);
    await Promise.all(cluster.addresses.map(({ name }) => cluster.signal(name, "SIGKILL")));
    cluster.startAll();
    expect((await eventually(() => first.range({ ...many, countOnly: true }))).count).toBe(0);
    await eventually(() => {
      const hashes = cluster.endpoints.map(
        (endpoint) => /"Hash" : (\d+)/.exec(cluster.etcdctl(["endpoint", "hashkv", "-w", "fields"], { endpoints: [endpoint] }).stdout)?.[1],
      );
      return Promise.resolve(hashes[0] !== undefined && hashes.every((hash) => hash === hashes[0]) ? true : undefined);
    });
  });
});
