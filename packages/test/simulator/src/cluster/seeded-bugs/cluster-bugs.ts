// Bugs that clusters had, each as near to the original as can be. Numbers are those of Kubernetes' issues.

import { type ApiClient, ApiError, isUnavailable, type KubeObject, type WatchEvent } from "@lenj/client";
import { relayStorage } from "@lenj/cluster/assembly";
import type { corev1 } from "@lenj/proto/k8s";
import { startWallMs } from "@lenj/virtual-world";
import type { Environment } from "../environment/environment.js";
import { idOf } from "../environment/ledger.js";
import { type ClusterBug, controllers, inClientOf, restarts } from "./cluster-bug.js";
import { retryBugs } from "./retry-bugs.js";
import { workloadBugs } from "./workload-bugs.js";

const scheduler = "kube-scheduler";

/** A cache that a process fills anew shows what was true so long ago. */
const staleMs = 45_000;

/** Initial events of a watch without what changed lately; what comes after them is not sent again. */
const startsStale = (client: ApiClient, { ledger, loop }: Environment, kind = "Pod"): Partial<ApiClient> => ({
  watch: <T extends KubeObject>(...[gvr, options]: Parameters<ApiClient["watch"]>): AsyncIterable<WatchEvent<T>> => {
    const events = client.watch<T>(gvr, options);
    if (options?.sendInitialEvents !== true || gvr.resource !== `${kind.toLowerCase()}s`) return events;
    return (async function* () {
      let isInitial = true;
      for await (const event of events) {
        if (isInitial && event.type === "ADDED") {
          const [then] = ledger.statesSince(idOf(kind, event.object), loop.nowMs - staleMs);
          const wasThere = ledger.versions(idOf(kind, event.object)).some(({ atMs }) => atMs < loop.nowMs - staleMs);
          if (wasThere && then !== undefined) yield { type: "ADDED", object: structuredClone(then) as KubeObject as T };
          continue;
        }
        if (event.type === "BOOKMARK") isInitial = false;
        yield event;
      }
    })();
  },
});

export const clusterBugs: readonly ClusterBug[] = [
  {
    name: "stale-cache",
    symptom: "a controller creates pods again that its cache does not show yet",
    how: "create responses carry an old resource version, so no controller waits for its cache",
    options: { faults: ["delay:watches"], faultEveryMs: 5_000, thinkMs: 3_000 },
    clientOf: inClientOf(controllers, (client) => ({
      create: async (...call) => {
        const written = await client.create(...call);
        return { ...written, metadata: { ...written.metadata, resourceVersion: "1" } } as never;
      },
    })),
  },
  {
    name: "59848-controllers",
    symptom: "after a restart a controller acts on a stale list, and creates pods twice",
    how: "the first state that controllers get of pods is that of 45 seconds ago",
    // Whoever takes over waits for the lease to end: there has to be something to take over by then.
    options: { ...restarts("kill:controller-manager"), faultEveryMs: 25_000 },
    clientOf: inClientOf(controllers, startsStale),
  },
  {
    name: "59848-scheduler",
    symptom: "after a restart the scheduler binds pods to nodes without free capacity",
    how: "the first state that schedulers get of pods is that of 45 seconds ago",
    options: { ...restarts("kill:scheduler"), podsPerNode: 4 },
    clientOf: inClientOf(scheduler, startsStale),
  },
  {
    name: "lost-answer",
    symptom: "an object is created twice because the response to the first request was lost",
    how: "create requests without a response are retried immediately",
    options: { ...restarts("loss") },
    clientOf: inClientOf(controllers, (client) => ({
      create: async (...call) => {
        try {
          return (await client.create(...call)) as never;
        } catch (error) {
          if (isUnavailable(error)) return (await client.create(...call)) as never;
          throw error;
        }
      },
    })),
  },
  {
    name: "two-leaders",
    symptom: "a controller-manager that lost its lease keeps running alongside the new leader",
    how: "every candidate acts as the leader",
    options: { ...restarts("delay:watches"), controllerManagers: 2 },
    hasNoElection: true,
  },
  {
    name: "lost-event",
    symptom: "a resumed watch misses events",
    how: "the first event of a watch that is resumed is left out",
    options: { ...restarts("break-watches", "delay:watches") },
    clientOf: inClientOf(controllers, (client) => ({
      watch: <T extends KubeObject>(...[gvr, options]: Parameters<ApiClient["watch"]>): AsyncIterable<WatchEvent<T>> => {
        const events = client.watch<T>(gvr, options);
        if (options?.resourceVersion === undefined) return events;
        return (async function* () {
          let isFirst = true;
          for await (const event of events) {
            if (!isFirst || event.type === "BOOKMARK") yield event;
            isFirst = false;
          }
        })();
      },
    })),
  },
  {
    name: "lost-write",
    symptom: "a write that was acknowledged is not there",
    how: "one write in 200 is acknowledged and forgotten",
    storageOf: (storage, { loop }) => ({
      ...relayStorage(storage),
      replace: async (key, value, expectedRevision, options) =>
        loop.chance(5) ? { done: true, revision: expectedRevision + 1 } : storage.replace(key, value, expectedRevision, options),
    }),
  },
  {
    name: "lost-update",
    symptom: "one of two concurrent updates is lost",
    how: "the api-server writes despite a conflict",
    storageOf: (storage) => ({
      ...relayStorage(storage),
      replace: async (key, value, expectedRevision, options) => {
        const outcome = await storage.replace(key, value, expectedRevision, options);
        if (outcome.done || outcome.current === undefined) return outcome;
        return storage.replace(key, value, outcome.current.revision, options);
      },
    }),
  },
  {
    name: "live-children",
    symptom: "the garbage collector deletes objects whose owner exists, because of a stale read",
    how: "after a restart controllers neither see nor find Deployments that are younger than 45 seconds",
    options: { ...restarts("kill:controller-manager"), faultEveryMs: 15_000, kinds: ["Deployment"], controllerManagers: 2 },
    clientOf: inClientOf(controllers, (client, env) => ({
      ...startsStale(client, env, "Deployment"),
      get: async (...call) => {
        const found = await client.get(...call);
        const bornMs = Date.parse(found.metadata?.creationTimestamp ?? "") - startWallMs;
        if (call[0].resource === "deployments" && env.loop.nowMs - bornMs < staleMs) throw notFound(call[0].resource, call[1].name);
        return found as never;
      },
    })),
  },
  {
    name: "eager-rollout",
    symptom: "a rollout deletes old pods before new ones are available",
    how: "controllers see every pod as ready",
    options: { kinds: ["Deployment"], thinkMs: 8_000, faults: ["delay"] },
    clientOf: inClientOf(controllers, (client) => ({
      watch: <T extends KubeObject>(...[gvr, options]: Parameters<ApiClient["watch"]>): AsyncIterable<WatchEvent<T>> => {
        const events = client.watch<T>(gvr, options);
        if (gvr.resource !== "pods") return events;
        return (async function* () {
          for await (const event of events) {
            if (event.type === "ADDED" || event.type === "MODIFIED") {
              const pod = event.object as corev1.Pod;
              const ready = { type: "Ready", status: "True", lastTransitionTime: pod.metadata?.creationTimestamp } as corev1.PodCondition;
              const conditions = [...(pod.status?.conditions ?? []).filter(({ type }) => type !== "Ready"), ready];
              yield { type: event.type, object: { ...pod, status: { ...pod.status, conditions } } as KubeObject as T };
            } else yield event;
          }
        })();
      },
    })),
  },
  ...workloadBugs,
  ...retryBugs,
];

const notFound = (resource: string, name: string): ApiError =>
  new ApiError({ status: "Failure", code: 404, reason: "NotFound", message: `${resource} "${name}" not found` });
