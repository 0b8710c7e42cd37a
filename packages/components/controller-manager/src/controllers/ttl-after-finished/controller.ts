// Deletes finished Jobs when their time is up. Source: pkg/controller/ttlafterfinished.
import { resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { batchv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { parseTime } from "../../core/time.js";

export function createTTLAfterFinishedController(context: ControllerContext): Controller {
  const jobs = context.informers.informer<batchv1.Job>(resources.jobs);
  return defineController(context, {
    apiVersion: "batch/v1",
    kind: "Job",
    name: "ttl_jobs_to_delete",
    component: "ttl-after-finished-controller",
    resource: resources.jobs,
    workers: context.config.concurrentTTLAfterFinishedSyncs,
    watches: [watch(jobs, itself, { predicate: (_, after) => after?.spec?.ttlSecondsAfterFinished !== undefined })],
    observe: (name) => {
      const object = jobs.lister.getByKey(name);
      return object === undefined ? undefined : { object, nowMs: context.clock.wallMs() };
    },
    plan: planExpiry,
  });
}

export function planExpiry({ object, nowMs }: { readonly object: batchv1.Job; readonly nowMs: number }): Plan {
  const seconds = object.spec?.ttlSecondsAfterFinished;
  const end = object.status?.conditions?.find(({ type, status }) => (type === "Complete" || type === "Failed") && status === "True");
  const endMs = parseTime(end?.lastTransitionTime);
  if (seconds === undefined || endMs === undefined || object.metadata?.deletionTimestamp !== undefined) return {};
  const leftMs = endMs + seconds * 1000 - nowMs;
  if (leftMs > 0) return { requeueAfterMs: leftMs };
  const because = `it finished ${seconds} seconds ago (ttlSecondsAfterFinished)`;
  return { actions: [{ verb: "delete", resource: resources.jobs, object, because, propagationPolicy: "Foreground" }] };
}
