import { silentLogger, TaskGroup } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import type { ApiClient } from "@lenj/client";
import { DeviceSlices } from "./device-slices.js";

it("takes back a driver's devices when it has been gone for half a minute, and all of them at the start", async () => {
  const clock = new ManualClock();
  const removed: string[] = [];
  const client = {
    deleteCollection: (_: unknown, { fieldSelector }: { fieldSelector: string }) => Promise.resolve(void removed.push(fieldSelector)),
  } as unknown as ApiClient;
  const slices = new DeviceSlices({ client, clock, logger: silentLogger, nodeName: "n1" });
  const tasks = new TaskGroup();
  const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  slices.start(tasks);
  await settle();
  expect(removed.splice(0)).toEqual(["spec.nodeName=n1"]);
  slices.onGone("gpu");
  slices.onGone("nic");
  await settle();
  slices.onRegistered("nic");
  clock.advance(29_000);
  await settle();
  expect(removed).toEqual([]);
  clock.advance(1_000);
  await settle();
  expect(removed).toEqual(["spec.nodeName=n1,spec.driver=gpu"]);
  await tasks.close();
});
