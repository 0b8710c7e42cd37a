import type { Clock, Steps } from "@lenj/base";
import { TimeSlicer } from "./time-slicer.js";

const large = { data: "x".repeat(100_000) };
const { signal } = new AbortController();

/** The log has each piece of work, "|" for a turn of the event loop, and the length of each pause. */
function setUp(turnMs = 0) {
  const log: (string | number)[] = [];
  let nowMs = 0;
  const wait = (entry: string | number, callback: () => void): { cancel(): void } => {
    log.push(entry);
    nowMs += turnMs;
    queueMicrotask(callback);
    return { cancel: () => {} };
  };
  const clock: Clock = { monotonicMs: () => nowMs, wallMs: () => 0, after: wait, nextTurn: (callback) => void wait("|", callback) };
  const work = (name: string, durationMs: number): string => {
    log.push(name);
    nowMs += durationMs;
    return name;
  };
  function* steps(name: string, count: number, durationMs: number): Steps<string> {
    for (let n = 0; n < count; n += 1) yield void work(name, durationMs);
    return name;
  }
  return { slicer: new TimeSlicer(clock), work, steps, log: (): string => log.join("") };
}

describe("TimeSlicer", () => {
  it("gives queued computations one slice per turn, in rotation", async () => {
    const { slicer, steps, log } = setUp();
    expect(await Promise.all([slicer.enqueue(steps("a", 4, 1)), slicer.enqueue(steps("b", 4, 1))])).toEqual(["a", "b"]);
    expect(log()).toBe("aa|bb|aa|bb|");
  });

  it("takes longer slices on a busy server", async () => {
    const { slicer, steps, log } = setUp(100);
    await slicer.enqueue(steps("a", 11, 1));
    expect(log()).toBe("aa|aaaaaaaa|a");
  });

  it("adds up short computations", async () => {
    const { slicer, steps, log } = setUp();
    await Promise.all([..."abc"].map((name) => slicer.enqueue(steps(name, 1, 1))));
    expect(log()).toBe("ab|c");
  });

  it("pauses after a long pass over a large object", async () => {
    const { slicer, work, steps, log } = setUp();
    expect(await slicer.stage(large, () => work("a", 8))).toBe("a");
    expect(await slicer.run(large, steps("b", 2, 100), signal)).toBe("b");
    expect(log()).toBe("a4b10b10");
  });

  it("does not pause for a small object, or in virtual time", async () => {
    const { slicer, work, steps, log } = setUp();
    await slicer.stage({}, () => work("a", 100));
    await slicer.run({}, steps("b", 2, 100), signal);
    await slicer.run(large, steps("c", 2, 0), signal);
    await slicer.enqueue(steps("d", 2, 0));
    expect(log()).toBe("abbccdd");
  });

  it("stops an aborted computation and continues the others", async () => {
    const { slicer, steps, log } = setUp();
    const abort = new AbortController();
    const results = Promise.allSettled([slicer.enqueue(steps("a", 9, 2), abort.signal), slicer.enqueue(steps("b", 2, 2))]);
    abort.abort("gone");
    expect(await results).toMatchObject([{ reason: "gone" }, { value: "b" }]);
    expect(log()).toBe("a|b|b|");
  });
});
