import { type LogFields, type Logger, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { ApiError } from "@lenj/client";
import { settle } from "@lenj/client/testing";
import { PlanProblem, TerminalError } from "./errors.js";
import { type Reconcile, ReconcileLoop } from "./reconcile-loop.js";

function setUp(reconcile: Reconcile, isReady: (signal: AbortSignal) => Promise<void> = () => Promise.resolve()) {
  const clock = new ManualClock();
  const lines: string[] = [];
  const at = (level: string) => (message: string, fields?: LogFields) => void lines.push(`${level} ${message}: ${fields?.["object"]}`);
  const logger: Logger = { ...silentLogger, child: () => logger, info: at("info"), warn: at("warn"), error: at("error") };
  const loop = new ReconcileLoop({ name: "test", reconcile, isReady, workers: 2, clock, logger });
  loop.start();
  const pass = async (seconds: number): Promise<void> => {
    for (let step = 0; step < 10 * seconds; step += 1) {
      await settle(1);
      clock.advance(100);
    }
  };
  return { clock, loop, lines, pass };
}

const refusal = (code: number, message = "no", reason = ""): ApiError => new ApiError({ code, message, reason });

describe("L5 a key that keeps failing", () => {
  it("is logged once, listed, and logged when it recovers", async () => {
    let isFailing = true;
    const { loop, lines, pass } = setUp(() => (isFailing ? Promise.reject(refusal(500)) : Promise.resolve()));
    loop.queue.add("a");
    await pass(9);
    expect([lines, loop.failing()]).toEqual([[], []]);
    await pass(60);
    expect(loop.failing()).toMatchObject([{ controller: "test", object: "a", error: "no", isClusterFault: true, attempts: 14 }]);
    isFailing = false;
    await pass(1 + (loop.failing()[0]?.retryInMs ?? 0) / 1_000);
    expect([lines, loop.failing()]).toEqual([["error Reconcile keeps failing: a", "info Reconcile recovered: a"], []]);
    await loop.close();
  });

  it("does not flood the log when there are many", async () => {
    const { loop, lines, pass } = setUp(() => Promise.reject(refusal(503)));
    for (let key = 0; key < 100; key += 1) loop.queue.add(String(key));
    await pass(60);
    expect([lines.length, loop.failing().length]).toEqual([5, 100]);
    await loop.close();
  });

  it.each([
    [true, refusal(403, 'pods is forbidden: User "x" cannot create resource "pods"')],
    [true, refusal(0)],
    [true, refusal(409, "the object has been modified", "Conflict")],
    [true, new TypeError("a bug")],
    [false, refusal(403, 'pods "web" is forbidden: exceeded quota: compute')],
    [false, refusal(500, 'Internal error occurred: failed calling webhook "example.com"')],
    [false, refusal(422)],
    [false, new PlanProblem("no address is free")],
  ])("has isClusterFault %s for %s", async (isClusterFault, error) => {
    const { loop, lines, pass } = setUp(() => Promise.reject(error));
    loop.queue.add("a");
    await pass(45);
    expect(loop.failing()).toMatchObject([{ isClusterFault }]);
    expect(lines.at(-1)).toBe(`${isClusterFault ? "error" : "warn"} Reconcile keeps failing: a`);
    await loop.close();
  });

  it("is not one with conflicts for 25 s, and is one although it waits between its failures", async () => {
    let turn = 0;
    const { loop, pass } = setUp(async (key) => {
      if (key === "conflicts") throw refusal(409, "the object has been modified", "Conflict");
      if ((turn += 1) % 2 === 0) return { requeueAfterMs: 200, waitingFor: "its caches" };
      throw refusal(500);
    });
    for (const key of ["conflicts", "waits"]) loop.queue.add(key);
    await pass(25);
    expect(loop.failing()).toMatchObject([{ object: "waits", error: "no" }]);
    await loop.close();
  });

  it("includes caches that do not sync, and a long wait", async () => {
    let open = (): void => {};
    const { loop, pass } = setUp(
      async () => ({ requeueAfterMs: 200, waitingFor: "a watch" }),
      () => new Promise<void>((resolve) => (open = resolve)),
    );
    loop.queue.add("a");
    await pass(35);
    expect(loop.failing()).toMatchObject([{ object: "", error: "still waiting for its caches to sync" }]);
    open();
    await pass(35);
    expect(loop.failing()).toMatchObject([{ object: "a", error: "still waiting for a watch" }]);
    await loop.close();
  });
});

describe("ReconcileLoop", () => {
  it("L1 starts nothing before the caches are complete", async () => {
    const seen: string[] = [];
    let open = (): void => {};
    const ready = new Promise<void>((resolve) => (open = resolve));
    const { loop } = setUp(
      (name) => Promise.resolve(void seen.push(name)),
      () => ready,
    );
    loop.queue.add("a");
    await settle();
    expect(seen).toEqual([]);
    open();
    await settle();
    expect(seen).toEqual(["a"]);
    await loop.close();
  });

  it("L3 retries a failure with backoff until it succeeds", async () => {
    let attempts = 0;
    const { clock, loop } = setUp(() => {
      attempts += 1;
      return attempts < 3 ? Promise.reject(new Error("not yet")) : Promise.resolve();
    });
    loop.queue.add("a");
    await settle();
    clock.advance(5);
    await settle();
    clock.advance(10);
    await settle();
    expect([attempts, loop.queue.attempts("a"), clock.nextDueInMs()]).toEqual([3, 0, undefined]);
    await loop.close();
  });

  it("L3 does not retry a TerminalError, and looks again at a known time", async () => {
    const seen: string[] = [];
    const { clock, loop } = setUp((name) => {
      seen.push(name);
      if (name === "broken") throw new TerminalError("selector is empty");
      return Promise.resolve({ requeueAfterMs: 60_000 });
    });
    loop.queue.add("broken");
    loop.queue.add("timed");
    await settle();
    clock.advance(60_000);
    await settle();
    expect(seen).toEqual(["broken", "timed", "timed"]);
    await loop.close();
  });

  it("L4 waits for running reconciles when closing", async () => {
    let isDone = false;
    const { loop } = setUp(async (_, signal) => {
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      isDone = true;
    });
    loop.queue.add("a");
    await settle();
    await loop.close();
    expect(isDone).toBe(true);
  });
});
