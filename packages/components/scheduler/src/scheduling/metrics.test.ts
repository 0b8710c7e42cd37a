import { Registry } from "prom-client";
import { SchedulerMetrics } from "./metrics.js";

it("counts a pod that is being bound in no queue", async () => {
  const registry = new Registry();
  const counts = { active: 1, backoff: 0, unschedulable: 2, gated: 0, inFlight: 4 };
  new SchedulerMetrics(registry, { counts: () => counts, rejections: () => new Map() });
  expect((await registry.getSingleMetricAsString("scheduler_pending_pods")).match(/\{.*/g)).toEqual([
    '{queue="active"} 1',
    '{queue="backoff"} 0',
    '{queue="unschedulable"} 2',
    '{queue="gated"} 0',
  ]);
});
