// Three real members on loopback, driven by our client and by Debian's etcdctl.
import { describeNeeding } from "@lenj/base/testing";
import { createEtcdClient, type EtcdClient, prefixEnd } from "@lenj/etcd-client";
import { eventually, StoreCluster } from "./testing/index.js";

const bytes = (text: string): Buffer => Buffer.from(text);
const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

jest.setTimeout(120_000);

async function leaderName(cluster: StoreCluster, client: EtcdClient, among = cluster.addresses): Promise<string> {
  return eventually(async () => {
    for (const { name, clientURL } of among) {
      const status = await client.status({ endpoint: clientURL, timeoutMs: 1_000 });
      if (status.leader !== 0n && status.leader === status.header?.memberId) return name;
    }
    return undefined;
  });
}

/** The same data everywhere, by hash. */
async function expectEqualMembers(cluster: StoreCluster): Promise<void> {
  await eventually(async () => {
    await Promise.resolve();
    const answers = cluster.endpoints.map((endpoint) => cluster.etcdctl(["endpoint", "hashkv", "-w", "fields"], { endpoints: [endpoint] }));
    const values = answers.map(({ stdout }) => /"Hash" : (\d+)/.exec(stdout)?.[1]);
    if (values.every((value) => value !== undefined && value === values[0])) return true;
    const said = cluster.addresses.map(({ name }) => `${name} ${cluster.log(name).slice(-2_000)}`);
    throw new Error(`Members differ: ${[...answers.map(({ stdout, stderr }) => `${stdout}${stderr}`), ...said].join("\n")}`);
  }, 60_000);
}

describeNeeding(["etcdctl"], "a cluster of three", () => {
  let cluster: StoreCluster;
  let client: EtcdClient;

  beforeEach(async () => {
    cluster = await StoreCluster.create({ members: 3, flags: ["--snapshot-count", "200"] });
    cluster.startAll();
    client = createEtcdClient({ endpoints: cluster.endpoints });
    await leaderName(cluster, client);
  });

  afterEach(async () => {
    await client.close();
    await cluster.close();
  });

  it("names the hashed revision in the header of HashKV while writes go on", async () => {
    let isDone = false;
    const write = async () => {
      while (!isDone) await client.put({ key: bytes("k"), value: Buffer.alloc(1_000) });
    };
    const writers = Array.from({ length: 8 }, write);
    try {
      for (let n = 0; n < 20; n += 1) {
        const response = await fetch(`${cluster.addresses[0]?.clientURL}/v3/maintenance/hashkv`, { method: "POST", body: "{}" });
        const { header, hash_revision } = (await response.json()) as { header: { revision: string }; hash_revision: string };
        expect(header.revision).toBe(hash_revision);
      }
    } finally {
      isDone = true;
      await Promise.all(writers);
    }
  });

  it("serves etcdctl at any member", () => {
    for (const [number, endpoint] of cluster.endpoints.entries()) {
      const at = { endpoints: [endpoint] };
      expect(cluster.etcdctl(["put", `k${number}`, "v"], at).stdout).toBe("OK\n");
      expect(cluster.etcdctl(["get", `k${number}`], at).stdout).toBe(`k${number}\nv\n`);
      const txn = cluster.etcdctl(["txn"], { ...at, input: `value("k${number}") = "v"\n\nput k${number} w\n\nget k${number}\n\n` });
      expect(txn.stdout).toContain("SUCCESS");
      const granted = /lease ([0-9a-f]+) granted with TTL\(60s\)/.exec(cluster.etcdctl(["lease", "grant", "60"], at).stdout)?.[1] ?? "";
      expect(cluster.etcdctl(["put", "--lease", granted, `leased${number}`, "x"], at).code).toBe(0);
      expect(cluster.etcdctl(["lease", "keep-alive", "--once", granted], at).stdout).toContain("keepalived with TTL(60)");
      expect(cluster.etcdctl(["lease", "timetolive", "--keys", granted], at).stdout).toContain(`attached keys([leased${number}])`);
      expect(cluster.etcdctl(["lease", "revoke", granted], at).code).toBe(0);
      expect(cluster.etcdctl(["get", `leased${number}`], at).stdout).toBe("");
      expect(cluster.etcdctl(["endpoint", "status"], at).stdout).toContain("3.6");
      expect(cluster.etcdctl(["endpoint", "health"], at).stderr + cluster.etcdctl(["endpoint", "health"], at).stdout).toContain(
        "is healthy",
      );
      expect(cluster.etcdctl(["member", "list"], at).stdout.trim().split("\n")).toHaveLength(3);
      expect(cluster.etcdctl(["del", `k${number}`], at).stdout).toBe("1\n");
    }
    const revision = Number(/"Revision" : (\d+)/.exec(cluster.etcdctl(["get", "x", "-w", "fields"]).stdout)?.[1]);
    expect(cluster.etcdctl(["compaction", "--physical", String(revision)]).code).toBe(0);
    expect(cluster.etcdctl(["get", "--rev", "2", "k0"]).stderr).toContain("mvcc: required revision has been compacted");
    expect(cluster.etcdctl(["get", "--rev", String(revision + 100), "k0"]).stderr).toContain(
      "mvcc: required revision is a future revision",
    );
  });

  it("loses nothing acknowledged when its leader is killed while writing, nor any write at a follower, and takes the killed one back", async () => {
    const killed = await leaderName(cluster, client);
    const survivors = cluster.addresses.filter(({ name }) => name !== killed);
    const atFollowers = survivors.map(({ clientURL }) => createEtcdClient({ endpoints: [clientURL], callTimeoutMs: 60_000 }));
    const acknowledged: string[] = [];
    const failures: unknown[] = [];
    let isWriting = true;
    const write = async (through: EtcdClient, writer: number): Promise<void> => {
      for (let number = 0; isWriting; number += 1) {
        const key = `w${writer}/${number}`;
        // A failure leaves the outcome unknown: the key is then not claimed.
        await through.put({ key: bytes(key), value: bytes("x") }).then(
          () => acknowledged.push(key),
          (error: unknown) => (through === client ? undefined : failures.push(error)),
        );
      }
    };
    const seen: string[] = [];
    const stop = new AbortController();
    const watching = (async () => {
      for await (const message of client.watch({
        key: bytes("w"),
        rangeEnd: prefixEnd(bytes("w")),
        startRevision: 1,
        signal: stop.signal,
      })) {
        for (const event of message.events) seen.push(event.kv?.key.toString() ?? "");
      }
    })().catch(() => {});
    const writers = [client, client, ...atFollowers, ...atFollowers].map(write);
    await eventually(() => Promise.resolve(acknowledged.length > 200 ? true : undefined));
    await cluster.signal(killed, "SIGKILL");
    const before = acknowledged.length;
    await eventually(() => Promise.resolve(acknowledged.length > before + 200 ? true : undefined));
    // The others did not have to wait for the election timeout to notice.
    expect(survivors.map(({ name }) => cluster.log(name)).join("")).toContain("The leader's address refuses connections");
    cluster.start(killed);
    isWriting = false;
    await Promise.all(writers);
    expect(failures).toEqual([]);
    await Promise.all(atFollowers.map((one) => one.close()));
    const stored = new Set((await client.range(everything)).kvs.map((kv) => kv.key.toString()));
    expect(acknowledged.filter((key) => !stored.has(key))).toEqual([]);
    await expectEqualMembers(cluster);
    await eventually(() => Promise.resolve(seen.length >= stored.size ? true : undefined));
    stop.abort(new Error("seen enough"));
    await watching;
    expect(seen).toHaveLength(stored.size);
    expect(new Set(seen)).toEqual(stored);
  });

  it("brings a follower back by snapshot when the log no longer reaches it, and serves reads there afterwards", async () => {
    const leader = await leaderName(cluster, client);
    const away = cluster.addresses.find(({ name }) => name !== leader);
    if (away === undefined) throw new Error("no follower");
    await client.put({ key: bytes("before"), value: bytes("1") });
    await cluster.signal(away.name, "SIGKILL");
    const others = cluster.addresses.filter(({ name }) => name !== away.name);
    const rest = createEtcdClient({ endpoints: others.map(({ clientURL }) => clientURL) });
    // Well past the 5,000 entries that are kept behind a truncation and the interval between two.
    for (let round = 0; round < 110; round += 1) {
      const put = (number: number) => rest.put({ key: bytes(`s/${number}`), value: bytes(String(round)) });
      // On a busy host, the two may hold an election, in which writes time out.
      await eventually(() => Promise.all(Array.from({ length: 100 }, (_unused, number) => put(number))), 60_000);
    }
    await rest.close();
    cluster.start(away.name);
    await expectEqualMembers(cluster);
    // What it says is read by this process, which running etcdctl has held up.
    await eventually(() => Promise.resolve(cluster.log(away.name).includes("Replaced state") ? true : undefined));
    const shown = await (await fetch(`${away.clientURL}/metrics`)).text();
    expect(shown).toMatch(/\netcd_network_snapshot_receive_success\{From="[0-9a-f]+"\} 1\n/);
    expect(shown).toContain("\netcd_snap_db_save_total_duration_seconds_count 1\n");
    const alone = createEtcdClient({ endpoints: [away.clientURL] });
    await client.put({ key: bytes("after"), value: bytes("2") });
    expect((await alone.range({ key: bytes("after") })).kvs[0]?.value.toString()).toBe("2");
    await alone.put({ key: bytes("through"), value: bytes("3") });
    expect((await client.range({ key: bytes("through") })).kvs[0]?.value.toString()).toBe("3");
    await alone.close();
  });

  it("keeps everything when all members are killed at once, and when all are stopped in order", async () => {
    const lease = await client.leaseGrant({ TTL: 600 });
    await Promise.all(
      Array.from({ length: 200 }, (_unused, number) =>
        client.put({ key: bytes(`k${number}`), value: bytes("v"), lease: number % 2 === 0 ? lease.ID : 0n }),
      ),
    );
    const before = await client.range(everything);
    for (const signal of ["SIGKILL", "SIGTERM"] as const) {
      await Promise.all(cluster.addresses.map(({ name }) => cluster.signal(name, signal)));
      cluster.startAll();
      const after = await eventually(() => client.range(everything));
      expect(after.kvs).toEqual(before.kvs);
      expect(after.header?.revision).toBe(before.header?.revision);
      expect((await client.leaseTimeToLive({ ID: lease.ID, keys: true })).keys).toHaveLength(100);
    }
    await expectEqualMembers(cluster);
  });
});
