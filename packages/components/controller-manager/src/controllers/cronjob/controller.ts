// CronJob controller: makes a Job whenever the schedule says so.
import { objectName, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { batchv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { addControllerIndex } from "../../observe/index-names.js";
import { measureSkew } from "./metrics.js";
import { planCronJob } from "./plan.js";

export function createCronJobController(context: ControllerContext): Controller {
  const { informers, clock, config } = context;
  const cronJobs = informers.informer<batchv1.CronJob>(resources.cronJobs);
  const jobs = informers.informer<batchv1.Job>(resources.jobs);
  const jobIndex = addControllerIndex(jobs);
  if (context.metrics !== undefined) measureSkew(context.metrics, jobs);
  return defineController(context, {
    apiVersion: "batch/v1",
    kind: "CronJob",
    name: "cronjob",
    component: "cronjob-controller",
    resource: resources.cronJobs,
    workers: config.concurrentCronJobSyncs,
    watches: [
      watch(cronJobs, itself),
      watch(jobs, (job) => {
        const owner = controllerOf(job);
        return owner?.kind === "CronJob" ? [objectName({ metadata: { namespace: job.metadata?.namespace, name: owner.name } })] : [];
      }),
    ],
    observe: (name) => {
      const object = cronJobs.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "", uid = "" } = object.metadata ?? {};
      return {
        object,
        jobs: jobIndex.ofController(uid),
        jobNamed: (wanted: string) => jobs.lister.get(namespace, wanted),
        nowMs: clock.wallMs(),
      };
    },
    plan: planCronJob,
  });
}
