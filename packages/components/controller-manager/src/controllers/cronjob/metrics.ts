// How late jobs are made. Source: pkg/controller/cronjob/metrics.
import type { Informer } from "@lenj/client";
import { exponentialBuckets, Histogram, type Registry } from "@lenj/component-base/metrics";
import type { batchv1 } from "@lenj/proto/k8s";
import { parseTime } from "../../core/time.js";
import { SCHEDULED_ANNOTATION } from "./plan.js";

export function measureSkew(registry: Registry, jobs: Informer<batchv1.Job>): void {
  const skew = new Histogram({
    name: "cronjob_controller_job_creation_skew_duration_seconds",
    help: "Time between when a cronjob is scheduled to be run, and when the corresponding job is created",
    buckets: exponentialBuckets(1, 2, 10),
    registers: [registry],
  });
  jobs.addHandler({
    onAdd: ({ metadata }, isInInitialList) => {
      const scheduledMs = parseTime(metadata?.annotations?.[SCHEDULED_ANNOTATION]);
      const createdMs = parseTime(metadata?.creationTimestamp);
      if (!isInInitialList && scheduledMs !== undefined && createdMs !== undefined) skew.observe((createdMs - scheduledMs) / 1_000);
    },
  });
}
