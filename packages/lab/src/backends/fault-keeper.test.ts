import { ManualClock } from "@lenj/base/testing";
import { FaultKeeper, type LabChange, PartialChangeError } from "./fault-keeper.js";

describe("FaultKeeper", () => {
  let clock: ManualClock;
  let keeper: FaultKeeper;
  let active: Set<string>;
  let isUndoBroken: boolean;

  beforeEach(() => {
    clock = new ManualClock();
    keeper = new FaultKeeper({ clock, log: () => {} });
    active = new Set();
    isUndoBroken = false;
  });

  const pause = async (subject: string): Promise<LabChange> => {
    active.add(subject);
    const undo = async (): Promise<string> => {
      if (isUndoBroken) throw new Error("no response");
      active.delete(subject);
      return "resumed";
    };
    return { subject, text: "paused", undo };
  };
  const apply = (subject: string, parameters: Record<string, string>, execute = () => pause(subject)): Promise<string> =>
    keeper.apply("/process", (name) => parameters[name], execute);

  it("undoes a fault after its duration, and leaves one without a duration alone", async () => {
    expect(await apply("a", { forMs: "5000" })).toBe("a paused (for 5 s)");
    await apply("b", {});
    await clock.advance(4_999);
    expect([...active]).toEqual(["a", "b"]);
    await clock.advance(1);
    expect([...active]).toEqual(["b"]);
  });

  it("undoes the faults of a session when it ends, and only those", async () => {
    const [session, other] = [keeper.openSession(), keeper.openSession()];
    await apply("a", { session });
    await apply("b", { session, forMs: "5000" });
    await apply("c", { session: other });
    await keeper.endSession(session);
    expect([...active]).toEqual(["c"]);
  });

  it("undoes a fault whose session ended while it was being injected", async () => {
    const session = keeper.openSession();
    await apply("a", { session }, () => keeper.endSession(session).then(() => pause("a")));
    expect([...active]).toEqual([]);
  });

  it("keeps overlapping faults of a session until the last one ends", async () => {
    const session = keeper.openSession();
    await apply("a", { session, forMs: "5000" });
    await apply("a", { session, forMs: "1000" });
    await clock.advance(4_000);
    expect([...active]).toEqual(["a"]);
    await clock.advance(1_000);
    expect([...active]).toEqual([]);
  });

  it("retries a failed undo until it succeeds, and reports it meanwhile", async () => {
    await apply("a", { forMs: "1000" });
    isUndoBroken = true;
    await clock.advance(60_000);
    expect(keeper.failures).toEqual(['cannot undo "a paused" yet, retrying: no response']);
    isUndoBroken = false;
    await clock.advance(1_000);
    expect([[...active], keeper.failures]).toEqual([[], []]);
  });

  it("removes what a change that failed halfway left behind", async () => {
    const failing = async (): Promise<LabChange> => Promise.reject(new PartialChangeError(await pause("a"), new Error("refused")));
    await expect(apply("a", {}, failing)).rejects.toThrow("refused");
    expect([...active]).toEqual([]);
  });
});
