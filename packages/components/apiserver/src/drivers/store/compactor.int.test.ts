import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock, silentLogger } from "@lenj/base";
import { describeNeeding, eventually } from "@lenj/base/testing";
import { createEtcdClient } from "@lenj/etcd-client";
import { ProcessCluster, stores } from "../../testing/process-cluster.js";
import { compactionRecord } from "./compaction-record.js";
import { runCompactor } from "./compactor.js";

jest.setTimeout(120_000);

const intervalMs = 1_500;

for (const kind of stores)
  describeNeeding(kind.needs, `a compactor of ${kind.name} that never runs for a whole interval`, () => {
    it("compacts again and again, and nothing that is younger than the interval", async () => {
      await using cluster = await ProcessCluster.start(kind);
      await using client = createEtcdClient({ endpoints: cluster.storeEndpoints });
      const [clock, key] = [new SystemClock(), Buffer.from("probe")];
      const isCompacted = (revision: number) =>
        client.range({ key, revision }).then(
          () => false,
          (error) => (/compacted/.test(error.message) ? true : Promise.reject(error)),
        );
      for (let round = 0; round < 2; round += 1) {
        const startedMs = Date.now();
        const { header } = await client.put({ key });
        while (!(await isCompacted(header?.revision ?? 0))) {
          const life = new AbortController();
          const running = runCompactor(
            { client, clock, logger: silentLogger, intervalMs, record: compactionRecord(client, clock) },
            life.signal,
          );
          await sleep(intervalMs / 3);
          life.abort();
          await running;
        }
        expect(Date.now() - startedMs).toBeGreaterThanOrEqual(intervalMs);
      }
    });
  });

for (const kind of stores)
  describeNeeding(kind.needs, `a compactor of ${kind.name} that a user has overtaken`, () => {
    it("continues without a warning", async () => {
      await using cluster = await ProcessCluster.start(kind);
      await using client = createEtcdClient({ endpoints: cluster.storeEndpoints });
      const [life, logged] = [new AbortController(), [] as string[]];
      const logger = { ...silentLogger, debug: (text: string) => void logged.push(text), warn: (text: string) => void logged.push(text) };
      const overtaken = {
        txn: (request) => client.txn(request),
        compact: async (request) => {
          await client.compact({ revision: (await client.put({ key: Buffer.from("probe") })).header?.revision ?? 0 });
          return client.compact(request);
        },
      } as typeof client;
      const running = runCompactor({ client: overtaken, clock: new SystemClock(), logger, intervalMs: 50 }, life.signal);
      await eventually("two turns", () => logged.length >= 2).finally(() => life.abort());
      await running;
      expect(new Set(logged)).toEqual(new Set(["Compacted the store"]));
    });
  });
