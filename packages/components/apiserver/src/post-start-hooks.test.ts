import { silentLogger, TaskGroup } from "@lenj/base";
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
