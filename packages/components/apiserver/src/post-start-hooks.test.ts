import { silentLogger, TaskGroup } from "@lenj/base";
import { eventually, ManualClock } from "@lenj/base/testing";
import { HealthChecks } from "@lenj/component-base";
import { type HookTools, runHooks } from "./post-start-hooks.js";

it("passes each check of the start when its part is done, and not before", async () => {
  const [health, tasks] = [new HealthChecks(), new TaskGroup()];
  let [fill, finish] = [(): void => {}, (): void => {}];
  const feed = { isWarm: false, warm: new Promise<void>((resolve) => (fill = resolve)) };
  const finished = new Promise<void>((resolve) => (finish = resolve));
  let isDone = false;
  const tools = { health, feed, onDone: () => (isDone = true), context: { logger: silentLogger } } as unknown as HookTools;
  runHooks(tasks, [{ name: "kube-apiserver-autoregistration", run: () => finished }], tools);
  const failing = async (): Promise<string[]> => (await health.report("healthz")).text.match(/(?<=^\[-\])\S+/gm) ?? [];

  expect(await failing()).toEqual(health.names("healthz").filter((name) => name !== "ping"));
  expect(await failing()).toContain("poststarthook/crd-informer-synced");
  feed.isWarm = true;
  fill();
  expect(await failing()).toEqual([
    "poststarthook/kube-apiserver-autoregistration",
    "autoregister-completion",
    "poststarthook/apiservice-status-local-available-controller",
  ]);
  expect(isDone).toBe(false);
  finish();
  await tasks.close();
  expect(isDone).toBe(true);
  expect(await failing()).toEqual([]);
});

it("becomes ready although an optional hook fails, and runs that hook until it succeeds, and then at its interval", async () => {
  const [health, tasks, clock] = [new HealthChecks(), new TaskGroup(), new ManualClock()];
  const feed = { isWarm: true, warm: Promise.resolve() };
  const tools = { health, feed, onDone: () => {}, context: { logger: silentLogger, clock } } as unknown as HookTools;
  let runs = 0;
  const run = (): Promise<void> => (++runs === 1 ? Promise.reject(new Error("failed calling webhook")) : Promise.resolve());
  runHooks(tasks, [{ name: "controller", isOptional: true, repeatMs: 60_000, run }], tools);
  await eventually("readiness", async () => !(await health.report("healthz")).text.includes("[-]"));
  const after = async (ms: number): Promise<number> => {
    await clock.advance(ms);
    await new Promise((resolve) => setImmediate(resolve));
    return runs;
  };
  expect([await after(0), await after(5_000), await after(5_000), await after(55_000)]).toEqual([1, 2, 2, 3]);
  await tasks.close();
});
