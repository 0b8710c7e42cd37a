// Job controller: runs pods until enough of them have succeeded, or too many failed.
import { compileLabelSelector, type Selector } from "@lenj/apimachinery";
import { isNotFound, objectName, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { isGateOn } from "@lenj/component-base/emulation";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { observeClaims } from "../../observe/claims.js";
import { addControllerIndex } from "../../observe/index-names.js";
import { isNoLeavingOrphan, ownerNames } from "../../observe/owner-names.js";
import { JobBackoffs } from "./backoff.js";
import { isTracked, JOB_KIND as KIND } from "./job-pods.js";
import { countJobs } from "./metrics.js";
import { letGo, planJob } from "./plan.js";

/** Pods that end together are one step. Source: SyncJobBatchPeriod in pkg/controller/job/job_controller.go. */
const POD_BATCH_MS = 1_000;
/** Source: DefaultJobApiBackOff and MaxJobApiBackOff. */
const RETRY_DELAY = { baseMs: 1_000, maxMs: 60_000 } as const;

export function createJobController(context: ControllerContext): Controller {
  const { client, informers, clock, config, emulation } = context;
  const resource = resources.jobs;
  const jobs = informers.informer<batchv1.Job>(resource);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const podIndex = addControllerIndex(pods);
  const onReconciled = context.metrics === undefined ? undefined : countJobs(context.metrics, jobs, pods);
  const selectorOf = ({ spec }: batchv1.Job): Selector => compileLabelSelector(spec?.selector);

  const backoffs = new JobBackoffs();
  jobs.addHandler({ onDelete: (job) => backoffs.forget(job) });

  const main = defineController(context, {
    ...KIND,
    name: "job",
    component: "job-controller",
    resource,
    workers: config.concurrentJobSyncs,
    retryDelay: RETRY_DELAY,
    // A namespace deletes its pods before its Jobs, and a pod goes only once the status has recorded its end.
    writesStatusWhileTerminating: true,
    watches: [
      watch(jobs, itself),
      watch(pods, ownerNames(jobs, KIND.kind, selectorOf), { batchMs: POD_BATCH_MS, predicate: isNoLeavingOrphan }),
    ],
    observe: async (name, signal) => {
      const object = jobs.lister.getByKey(name);
      if (object === undefined || isManagedByOther(object)) return undefined;
      const { namespace = "", uid = "" } = object.metadata ?? {};
      const candidates = [...podIndex.ofController(uid), ...podIndex.orphansIn(namespace)];
      const claims = await observeClaims(client, { owner: object, resource, selector: selectorOf(object), candidates }, signal);
      return { object, pods: claims, backoff: backoffs.onPods(object, claims.owned), emulation, nowMs: clock.wallMs() };
    },
    plan: planJob,
    ...(onReconciled !== undefined && { onReconciled }),
  });

  /** A pod whose job is gone would keep the finalizer, and so stay, for ever. */
  const orphans = defineController(context, {
    apiVersion: "v1",
    kind: "Pod",
    name: "job_orphan_pod",
    component: "job-controller",
    resource: resources.pods,
    retryDelay: RETRY_DELAY,
    watches: [
      watch(pods, (pod) => (isTracked(pod) && jobOf(pod) === undefined ? [objectName(pod)] : [])),
      watch(jobs, ({ metadata }) => podIndex.ofController(metadata?.uid ?? "").map(objectName), {
        predicate: (_, after) => after === undefined,
      }),
    ],
    observe: async (name, signal) => {
      const object = pods.lister.getByKey(name);
      if (object === undefined || !isTracked(object) || jobOf(object) !== undefined) return undefined;
      const owner = controllerOf(object);
      if (owner !== undefined && (owner.kind !== KIND.kind || owner.apiVersion !== KIND.apiVersion)) return undefined;
      return owner === undefined || (await isGone(object.metadata?.namespace ?? "", owner, signal)) ? { object } : undefined;
    },
    plan: ({ object }) => ({ actions: [letGo(object, "its job is gone")] }),
  });

  function isManagedByOther({ spec }: batchv1.Job): boolean {
    return ![undefined, "kubernetes.io/job-controller"].includes(spec?.managedBy) && isGateOn("JobManagedBy", emulation);
  }

  function jobOf(pod: corev1.Pod): batchv1.Job | undefined {
    const owner = controllerOf(pod);
    const job = owner?.kind === KIND.kind ? jobs.lister.get(pod.metadata?.namespace, owner.name) : undefined;
    return job?.metadata?.uid === owner?.uid ? job : undefined;
  }

  /** The cache may not show a young job yet. */
  async function isGone(
    namespace: string,
    { name, uid }: { readonly name: string; readonly uid: string },
    signal: AbortSignal,
  ): Promise<boolean> {
    try {
      return (await client.get<batchv1.Job>(resource, { namespace, name }, { signal })).metadata?.uid !== uid;
    } catch (error) {
      if (isNotFound(error)) return true;
      throw error;
    }
  }

  return joinControllers("job", [main, orphans]);
}
