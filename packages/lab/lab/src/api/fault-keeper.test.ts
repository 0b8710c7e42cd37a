import { setImmediate } from "node:timers/promises";
import { ManualClock } from "@lenj/base/testing";
import type { Fault } from "@lenj/faults";
import { PartialChangeError } from "../backends/backend.js";
import { FaultKeeper, type Lifetime } from "./fault-keeper.js";

describe("FaultKeeper", () => {
  let clock: ManualClock;
  let keeper: FaultKeeper;
  let active: Set<string>;
  let isUndoBroken: boolean;

  beforeEach(() => {
    clock = new ManualClock();
    keeper = new FaultKeeper(clock, () => {});
    active = new Set();
    isUndoBroken = false;
  });

  /** The keeper clears under a lock, so not in the same tick as its timer. */
  const advance = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await setImmediate();
  };
  const pause = async (subject: string): Promise<void> => void active.add(subject);
  const apply = (subject: string, lifetime: Lifetime, execute = () => pause(subject)): Promise<string> => {
    const clear = async (): Promise<void> => {
      if (isUndoBroken) throw new Error("no response");
      active.delete(subject);
    };
    return keeper.apply({ type: "pause", target: subject }, { inject: execute, clear, isActive: () => active.has(subject) }, lifetime);
  };

  it("undoes a fault after its duration, and leaves one without a duration alone", async () => {
    expect(await apply("a", { durationMs: 5_000 })).toBe("1");
    await apply("b", {});
    await advance(4_999);
    expect([...active]).toEqual(["a", "b"]);
    await advance(1);
    expect([...active]).toEqual(["b"]);
  });

  it("does not take a fault for injected because the same one has just failed", async () => {
    const fail = () => Promise.reject(new PartialChangeError(new Error("no module")));
    const results = await Promise.allSettled([apply("a", {}, fail), apply("a", {}, fail)]);
    expect(results.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  });

  it("undoes the faults of a session when it ends, and only those", async () => {
    const [session, other] = [keeper.openSession(), keeper.openSession()];
    await apply("a", { session });
    await apply("b", { session, durationMs: 5_000 });
    await apply("c", { session: other });
    await keeper.endSession(session);
    expect([...active]).toEqual(["c"]);
  });

  it("undoes a fault whose session ended while it was being injected", async () => {
    const session = keeper.openSession();
    await apply("a", { session }, () => keeper.endSession(session).then(() => pause("a")));
    await advance(0);
    expect([...active]).toEqual([]);
  });

  it("keeps overlapping faults of a session until the last one ends", async () => {
    const session = keeper.openSession();
    await apply("a", { session, durationMs: 5_000 });
    await apply("a", { session, durationMs: 1_000 });
    await advance(4_000);
    expect([...active]).toEqual(["a"]);
    await advance(1_000);
    expect([...active]).toEqual([]);
  });

  it.each<[Fault, Fault, string]>([
    [{ type: "delay", target: "pod/a/b", delayMs: 1, from: "pod/a/c" }, { type: "delay", target: "pod/a/b", delayMs: 2 }, "still affected"],
    [{ type: "delay", target: "pod/a/b", delayMs: 1 }, { type: "delay", target: "pod/a/c", delayMs: 2 }, "no network delay"],
    [{ type: "partition", target: "a", from: "b" }, { type: "partition", target: "b" }, "still affected by fault 2: b partitioned"],
    [{ type: "partition", target: "a" }, { type: "partition", target: "b", from: "a" }, "still affected"],
    [{ type: "partition", target: "a", from: "b" }, { type: "partition", target: "a", from: "c" }, "connected to b again"],
    [{ type: "pause", target: "node-1/proxy" }, { type: "pause", target: "node-1" }, "still affected"],
  ])("after the end of %j beside %j, says %j", async (ended, other, text) => {
    const handler = { inject: async () => {}, clear: async () => {} };
    const [id] = [await keeper.apply(ended, handler, {}), await keeper.apply(other, handler, {})];
    expect((await keeper.clear([id]))[0]?.text).toContain(text);
  });

  it("retries a failed undo until it succeeds, and reports it meanwhile", async () => {
    await apply("a", { durationMs: 1_000 });
    isUndoBroken = true;
    await advance(60_000);
    expect(keeper.failures).toEqual(['cannot undo "a paused until lenj resume a" yet, retrying: no response']);
    isUndoBroken = false;
    await advance(1_000);
    expect([[...active], keeper.failures]).toEqual([[], []]);
  });

  it("removes what a change that failed halfway left behind", async () => {
    const failing = (): Promise<void> => pause("a").then(() => Promise.reject(new PartialChangeError(new Error("refused"))));
    await expect(apply("a", {}, failing)).rejects.toThrow("refused");
    await advance(0);
    expect([[...active], keeper.ended]).toEqual([[], []]);
  });

  it("records when and why each fault ended", async () => {
    const [session, startMs] = [keeper.openSession(), clock.wallMs()];
    await apply("a", { durationMs: 1_500 });
    await apply("b", { durationMs: 60_000 });
    await apply("c", { session });
    const id = await apply("d", {});
    active.delete("b");
    await advance(1_000);
    await advance(500);
    await keeper.endSession(session);
    await keeper.clear([id]);
    expect(keeper.ended.map(({ fault, endReason, endedAtMs = 0 }) => [fault.target, endReason, endedAtMs - startMs])).toEqual([
      ["b", "Interrupted", 1_000],
      ["a", "Completed", 1_500],
      ["c", "SessionEnded", 1_500],
      ["d", "Cleared", 1_500],
    ]);
  });

  describe("with faults of one setting", () => {
    let inEffect: Fault | undefined;
    let packets: number;
    const handler = {
      inject: async (fault: Fault) => void (inEffect = fault),
      clear: async () => void (inEffect = undefined),
      countHits: () => ({ packets }),
    };
    const node = { target: "node-1" };
    const account = { target: "serviceaccount/default/a" };
    beforeEach(() => void ([inEffect, packets] = [undefined, 100]));

    it.each<[Fault, Fault, object | undefined]>([
      [{ ...node, type: "delay", delayMs: 10 }, { ...node, type: "delay", delayMs: 5 }, { delayMs: 15 }],
      [{ ...node, type: "loss", lossPercent: 50 }, { ...node, type: "loss", lossPercent: 20 }, { lossPercent: 60 }],
      [{ ...node, type: "bandwidth", rateBits: 5 }, { ...node, type: "bandwidth", rateBits: 9 }, { rateBits: 5 }],
      [
        { ...node, type: "stress", cpus: 1 },
        { ...node, type: "stress", cpus: 1, memoryBytes: 7 },
        { cpus: 2, memoryBytes: 7 },
      ],
      [
        { ...node, type: "io-fault", error: "full" },
        { ...node, type: "io-fault", delayMs: 5 },
        { error: "full", delayMs: 5 },
      ],
      [{ ...node, type: "clock-skew", skewMs: 5 }, { ...node, type: "clock-skew", skewMs: -5 }, undefined],
      [
        { ...node, type: "partition", from: "b", oneWay: true },
        { type: "partition", target: "b", from: "node-1", oneWay: true },
        { from: "b" },
      ],
      [{ ...account, type: "api-error", percent: 50 }, { ...account, type: "api-error" }, { percent: 100 }],
      [{ ...account, type: "broken-watch", mode: "expire" }, { ...account, type: "broken-watch", mode: "stall" }, { mode: "expire" }],
    ])("applies the sum of %j and %j, and ends each by itself", async (one, other, sum) => {
      for (const first of [0, 1]) {
        const ids = [await keeper.apply(one, handler, {}), await keeper.apply(other, handler, {})];
        expect(inEffect).toEqual(sum && { type: one.type, target: one.target, ...sum });
        await keeper.clear(ids.splice(first, 1));
        expect(inEffect).toEqual(first === 0 ? other : one);
        await keeper.clear(ids);
        expect(inEffect).toBeUndefined();
      }
    });

    it.each<[Fault, Fault]>([
      [
        { ...account, type: "api-error", code: "409" },
        { ...account, type: "api-error" },
      ],
      [
        { type: "io-fault", target: "pod/a/b", error: "full" },
        { type: "io-fault", target: "pod/a/b", errorNumber: 5 },
      ],
      [
        { type: "dns-fault", target: "pod/a/b" },
        { type: "dns-fault", target: "pod/a/b", answer: "random" },
      ],
    ])("refuses to contradict %j with %j", async (one, other) => {
      await keeper.apply(one, handler, {});
      await expect(keeper.apply(other, handler, {})).rejects.toThrow(/contradicts fault 1: .* Clear that first/);
      expect(inEffect).toBe(one);
    });

    it("gives each the hits of its own time, across a reset of the counter", async () => {
      const delay = (): Promise<string> => keeper.apply({ ...node, type: "delay", delayMs: 1 }, handler, {});
      const first = await delay();
      packets += 7;
      await delay();
      packets = 3;
      await keeper.clear([first]);
      packets += 10;
      await keeper.countHits();
      expect([...keeper.ended, ...keeper.faults].map(({ hits }) => hits)).toEqual([10, 13]);
    });
  });
});
