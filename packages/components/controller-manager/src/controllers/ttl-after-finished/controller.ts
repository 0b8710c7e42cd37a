// Deletes finished Jobs when their time is up. Source: pkg/controller/ttlafterfinished.
import { ignoring } from "@lenj/base";
import { isNotFound, resources } from "@lenj/client";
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
    observe: async (key, signal) => {
      const cached = jobs.lister.getByKey(key);
      if (cached === undefined) return undefined;
      const observed = { object: cached, nowMs: context.clock.wallMs() };
      if (planExpiry(observed).actions === undefined) return observed;
      // The time to live may have been extended since.
      const { namespace = "", name = "" } = cached.metadata ?? {};
      const object = await context.client.get<batchv1.Job>(resources.jobs, { namespace, name }, { signal }).catch(ignoring(isNotFound));
      return object === undefined ? undefined : { ...observed, object };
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
