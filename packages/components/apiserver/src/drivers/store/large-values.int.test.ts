// Large values against the real store and against etcd: reads are bounded in bytes, and oversized writes are refused.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SystemClock, silentLogger } from "@lenj/base";
import { describeNeeding, freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { createEtcdClient, type EtcdClient, EtcdError, etcdErrorFromStatus } from "@lenj/etcd-client";
import type { mvccpb } from "@lenj/proto/etcd";
import { StoreFeed } from "../../resources/store-feed.js";
import { statusOf } from "../../rest/respond.js";
import { ended, ownStore, stores, until } from "../../testing/process-cluster.js";
import { EtcdStorage } from "./etcd-storage.js";
import { pageBytesMax } from "./paged-reader.js";

jest.setTimeout(120_000);

const large = Buffer.alloc(1_000_000);
const clock = new SystemClock();
const bytesOf = (pairs: readonly (mvccpb.KeyValue | undefined)[]): number =>
  pairs.reduce((sum, pair) => sum + (pair?.value.length ?? 0), 0);

for (const kind of stores)
  describeNeeding(kind.needs, `large values in ${kind.name}`, () => {
    const keysBelow = (prefix: string, count: number): string[] =>
      Array.from({ length: count }, (_, n) => `/registry/${prefix}/${100 + n}`);
    const [smallKeys, largeKeys] = [keysBelow("a", 70), keysBelow("b", 40)];
    let directory: string;
    let store: ChildProcess;
    let client: EtcdClient;

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), "lenj-large-"));
      const member = await freeMemberAddress("s");
      store = spawn(...kind.command(memberFlags(member, `${directory}/store`)), { stdio: "ignore" });
      client = createEtcdClient({ endpoints: [member.clientURL], callTimeoutMs: 60_000 });
      await until(async () => (await client.range({ key: Buffer.from("a") })).count === 0, "the store is ready");
      await Promise.all(smallKeys.map((key) => client.put({ key: Buffer.from(key), value: Buffer.from("x") })));
      for (const key of largeKeys) await client.put({ key: Buffer.from(key), value: large });
    });

    afterAll(async () => {
      await client.close();
      await ended(store, "SIGKILL");
      rmSync(directory, { recursive: true });
    });

    /** Records each range. The one at position `failing` loses its response. */
    function observed(failing = -1) {
      const reads: { key: string; bytes: number }[] = [];
      const range: EtcdClient["range"] = async (request, options) => {
        const response = await client.range(request, options);
        if (reads.push({ key: String(request.key), bytes: bytesOf(response.kvs) }) - 1 === failing) throw new EtcdError("TIMEOUT", "lost");
        return response;
      };
      return { reads, storage: new EtcdStorage({ ...client, range }, clock) };
    }

    it("reads large values in pages of bounded size", async () => {
      const { reads, storage } = observed();
      const { records, count, more } = await storage.list({ prefix: "/registry/b/" });
      expect([records.map(({ key }) => key), count, more]).toEqual([largeKeys, 40, false]);
      expect(Math.max(...reads.map(({ bytes }) => bytes))).toBeLessThan(pageBytesMax + large.length);
    });

    it("bounds the page in which large values follow small ones", async () => {
      const { reads, storage } = observed();
      expect((await storage.list({ prefix: "/registry/" })).records.map(({ key }) => key)).toEqual([...smallKeys, ...largeKeys]);
      const oversized = reads.filter(({ bytes }) => bytes > pageBytesMax + large.length);
      expect(oversized.map(({ bytes }) => bytes <= 32 * large.length)).toEqual(kind === ownStore ? [] : [true]);
    });

    it("obeys a limit, and counts the rest", async () => {
      const page = await observed().storage.list({ prefix: "/registry/", startKey: smallKeys[10], limit: 50 });
      expect([page.records.map(({ key }) => key), page.count, page.more]).toEqual([smallKeys.slice(10, 60), 100, true]);
    });

    it("continues to fill the caches where a read failed, with a smaller page", async () => {
      const { reads, storage } = observed(2);
      const feed = new StoreFeed({ storage, clock, logger: silentLogger, keyRoot: "/registry/b/" });
      feed.start();
      await feed.warm;
      await feed.close();
      expect(reads[3]?.key).toBe(reads[2]?.key);
      expect(reads[3]?.bytes).toBeLessThan((reads[2]?.bytes ?? 0) * 0.6);
    });

    it("catches up a watch in messages of bounded size", async () => {
      const sizes: number[] = [];
      const watch: EtcdClient["watch"] = async function* (options) {
        for await (const message of client.watch(options)) {
          sizes.push(bytesOf(message.events.map(({ kv }) => kv)));
          yield message;
        }
      };
      const keys: string[] = [];
      for await (const { changes } of new EtcdStorage({ ...client, watch }, clock, []).watch(
        "/registry/b/",
        1,
        new AbortController().signal,
      ))
        if (keys.push(...changes.map(({ key }) => key)) >= largeKeys.length) break;
      expect(keys).toEqual(largeKeys);
      expect(Math.max(...sizes)).toBeLessThan(pageBytesMax);
    });

    it.each([
      [1_800_000, undefined, /^etcdserver: request is too large$/],
      [2_500_000, undefined, /^rpc error: code = ResourceExhausted desc = trying to send message larger than max \(2500\d+ vs. 2097152\)$/],
      [1, etcdErrorFromStatus(15, "etcdserver: corrupt cluster"), /^etcdserver: corrupt cluster$/],
      [1, etcdErrorFromStatus(8, "etcdserver: too many requests"), /^etcdserver: too many requests$/],
      [1, etcdErrorFromStatus(12, "unknown method"), /^rpc error: code = Unimplemented desc = unknown method$/],
    ])("passes on the rejection of %i bytes (%s) after one attempt", async (bytes, rejection, message) => {
      let attempts = 0;
      const txn: EtcdClient["txn"] = (request, options) => {
        attempts += 1;
        return rejection === undefined ? client.txn(request, options) : Promise.reject(rejection);
      };
      const status = await new EtcdStorage({ ...client, txn }, clock).create("/other", Buffer.alloc(bytes)).catch(statusOf);
      expect([status, attempts]).toMatchObject([{ code: 500, message: expect.stringMatching(message) }, 1]);
    });
  });
