import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { AuditBatches, type BatchOptions } from "./batches.js";

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe("AuditBatches", () => {
  let clock: ManualClock;
  let arrived: number[][];
  let lost: number;
  let problem: Error | undefined;
  beforeEach(() => {
    [clock, arrived, lost, problem] = [new ManualClock(), [], 0, undefined];
  });

  const open = (options: Partial<BatchOptions> = {}): AuditBatches =>
    new AuditBatches({
      eventsMax: 10,
      batchEventsMax: 3,
      waitMsMax: 30_000,
      perSecond: 1,
      burst: 2,
      retryAfterMs: 10_000,
      clock,
      logger: { ...silentLogger, error: (_text, fields) => void (lost += fields?.["count"] as number) },
      send: async (list) => {
        if (problem !== undefined) throw problem;
        const { kind, items } = JSON.parse(list) as { kind: string; items: number[] };
        expect(kind).toBe("EventList");
        arrived.push(items);
      },
      ...options,
    });

  it("sends what fills a batch at once, the rest after a while, and no more batches than it may", async () => {
    const batches = open();
    for (let event = 1; event <= 4; event += 1) batches.write(String(event));
    await settled();
    expect(arrived).toEqual([[1, 2, 3]]);
    clock.advance(30_000);
    await settled();
    expect(arrived).toEqual([[1, 2, 3], [4]]);
    for (let event = 1; event <= 9; event += 1) batches.write(String(event));
    await settled();
    expect(arrived).toHaveLength(3);
    clock.advance(1_000);
    await settled();
    expect(arrived).toHaveLength(4);
    await batches.close();
  });

  it("tries again, holds only so many events meanwhile, and tells how many are lost", async () => {
    const batches = open({ burst: 100 });
    problem = new Error("connection refused");
    for (let event = 1; event <= 12; event += 1) batches.write(String(event));
    await settled();
    problem = undefined;
    clock.advance(10_000);
    await settled();
    expect(arrived).toEqual([
      [1, 2, 3],
      [4, 5, 6],
      [7, 8, 9],
    ]);
    expect(lost).toBe(2);
    await batches.close();
    expect(arrived.at(-1)).toEqual([10]);
  });

  it("gives up after some attempts, and after one when the server ends", async () => {
    const batches = open();
    problem = new Error("connection refused");
    for (let event = 1; event <= 3; event += 1) batches.write(String(event));
    for (let attempt = 1; attempt <= 5; attempt += 1) {
      await settled();
      clock.advance(60_000);
    }
    await settled();
    clock.advance(10_000);
    expect(lost).toBe(3);
    batches.write("4");
    await batches.close();
    expect(lost).toBe(4);
  });
});
