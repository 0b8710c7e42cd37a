import { setImmediate } from "node:timers/promises";
import { ManualClock } from "@lenj/base/testing";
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
    const fault = { type: "pause", target: subject } as const;
    return keeper.apply({ fault, subject, text: "paused", clearedText: "resumed", setting: subject, apply: execute, clear }, lifetime);
  };

  it("undoes a fault after its duration, and leaves one without a duration alone", async () => {
    expect(await apply("a", { durationMs: 5_000 })).toBe("1");
    await apply("b", {});
    await advance(4_999);
    expect([...active]).toEqual(["a", "b"]);
    await advance(1);
    expect([...active]).toEqual(["b"]);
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

  it("retries a failed undo until it succeeds, and reports it meanwhile", async () => {
    await apply("a", { durationMs: 1_000 });
    isUndoBroken = true;
    await advance(60_000);
    expect(keeper.failures).toEqual(['cannot undo "a paused" yet, retrying: no response']);
    isUndoBroken = false;
    await advance(1_000);
    expect([[...active], keeper.failures]).toEqual([[], []]);
  });

  it("removes what a change that failed halfway left behind", async () => {
    const failing = (): Promise<void> => pause("a").then(() => Promise.reject(new PartialChangeError(new Error("refused"))));
    await expect(apply("a", {}, failing)).rejects.toThrow("refused");
    await advance(0);
    expect([...active]).toEqual([]);
  });
});
