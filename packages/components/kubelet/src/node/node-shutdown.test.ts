import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { settle } from "@lenj/client/testing";
import { pod } from "../testing/pod-fixtures.js";
import { NodeShutdown } from "./node-shutdown.js";

it.each([
  ["until a stopped pod's volumes are unmounted", 3, 3],
  ["no longer than its period for volumes that stay", 99, 10],
])("waits %s", async (_, cleanedAfterSeconds, overAfterSeconds) => {
  const clock = new ManualClock();
  const worker = { pod: pod({}), stage: "running" as "running" | "stopped", isCleaned: false, stop: () => void (worker.stage = "stopped") };
  const periods = [{ priority: 0, graceSeconds: 10 }];
  let isOver = false;
  const shutdown = new NodeShutdown({ periods, clock, logger: silentLogger, pods: () => [worker], onChange: () => {} });
  void shutdown.begin().then(() => (isOver = true));
  let seconds = 0;
  while (!isOver && seconds < 20) {
    worker.isCleaned = ++seconds >= cleanedAfterSeconds;
    clock.advance(1_000);
    await settle(2);
  }
  expect(seconds).toBe(overAfterSeconds);
});
