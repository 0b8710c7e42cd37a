// CronJob controller: makes a Job whenever the schedule says so.
import { ignoring, untilWall } from "@lenj/base";
import { isNotFound, objectName, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { hasChange } from "@lenj/component-base/emulation";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { batchv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { measureSkew } from "./metrics.js";
import { planCronJob } from "./plan.js";
import { timetableOf } from "./schedule.js";

/** Node.js timers overflow after 24 days. */
const TIMER_MAX_MS = 86_400_000;

function isRescheduled(before: batchv1.CronJob | undefined, after: batchv1.CronJob | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  return before.spec?.schedule !== after.spec?.schedule || before.spec?.timeZone !== after.spec?.timeZone;
}

export function createCronJobController(context: ControllerContext): Controller {
  const { client, informers, clock, config, timeZone: localZone } = context;
  const cronJobs = informers.informer<batchv1.CronJob>(resources.cronJobs);
  const jobs = informers.informer<batchv1.Job>(resources.jobs);
  if (context.metrics !== undefined) measureSkew(context.metrics, jobs);
  // Before 1.37, a CronJob also takes the Jobs of any other controller of its name.
  const identity = hasChange("cronJobsFindJobsByUID", context.emulation) ? "uid" : "name";
  const loop = defineController(context, {
    apiVersion: "batch/v1",
    kind: "CronJob",
    name: "cronjob",
    component: "cronjob-controller",
    resource: resources.cronJobs,
    workers: config.concurrentCronJobSyncs,
    watches: [
      watch(cronJobs, itself, { predicate: (before, after) => !isRescheduled(before, after) }),
      watch(jobs, (job) => {
        const owner = controllerOf(job);
        const cronJob = owner?.kind === "CronJob" ? cronJobs.lister.get(job.metadata?.namespace, owner.name) : undefined;
        return cronJob !== undefined && cronJob.metadata?.uid === owner?.uid ? [objectName(cronJob)] : [];
      }),
    ],
    observe: async (name, signal) => {
      const object = cronJobs.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "" } = object.metadata ?? {};
      // An active job that is dropped from the status never returns to it, so the cache is not believed that one is gone.
      const uncached = new Map<string, batchv1.Job | undefined>();
      for (const { name: job = "" } of object.status?.active ?? [])
        if (jobs.lister.get(namespace, job) === undefined)
          uncached.set(
            job,
            await client.get<batchv1.Job>(resources.jobs, { namespace, name: job }, { signal }).catch(ignoring(isNotFound)),
          );
      return {
        object,
        jobs: jobs.lister.list(namespace).filter((job) => controllerOf(job)?.[identity] === object.metadata?.[identity]),
        jobNamed: (wanted: string) => jobs.lister.get(namespace, wanted) ?? uncached.get(wanted),
        localZone,
        nowMs: clock.wallMs(),
      };
    },
    plan: planCronJob,
  });
  // A new schedule takes effect at its next time, and starts no run for a past one. Source: updateCronJob in cronjob_controllerv2.go.
  cronJobs.addHandler({
    onUpdate: (before, after) => {
      if (!isRescheduled(before, after)) return;
      const { nextInMs = 0 } = timetableOf(after, clock.wallMs(), localZone);
      loop.queue.addAfter(objectName(after), untilWall(clock, Math.min(nextInMs, TIMER_MAX_MS)));
    },
  });
  return loop;
}
