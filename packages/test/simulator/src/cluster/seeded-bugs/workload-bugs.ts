// Bugs in what runs and protects pods: budgets, names, indexes, schedules, claims, quotas, autoscaling, scenarios.

import type { ApiClient, KubeObject, WatchEvent } from "@lenj/client";
import { relayStorage } from "@lenj/cluster/assembly";
import type { appsv1, batchv1, certificatesv1, corev1, policyv1, resourcev1 } from "@lenj/proto/k8s";
import { podMetrics } from "../environment/pod-metrics.js";
import { type ClusterBug, controllers, inClientOf, restarts } from "./cluster-bug.js";

/** Controllers see objects of one resource as `change` makes them. */
const seeing = <K extends KubeObject>(resource: string, change: (object: K) => K): NonNullable<ClusterBug["clientOf"]> =>
  inClientOf(controllers, (client) => ({
    watch: <T extends KubeObject>(...[gvr, options]: Parameters<ApiClient["watch"]>): AsyncIterable<WatchEvent<T>> => {
      const events = client.watch<T>(gvr, options);
      if (gvr.resource !== resource) return events;
      return (async function* () {
        for await (const event of events)
          yield event.type === "ADDED" || event.type === "MODIFIED"
            ? { type: event.type, object: change(event.object as KubeObject as K) as KubeObject as T }
            : event;
      })();
    },
  }));

/** The store gets objects of one resource as `change` makes them. */
const storing =
  <K extends KubeObject>(resource: string, change: (object: K) => void): NonNullable<ClusterBug["storageOf"]> =>
  (storage) => ({
    ...relayStorage(storage),
    replace: (key, value, expectedRevision, options) => {
      if (!key.includes(`/${resource}/`)) return storage.replace(key, value, expectedRevision, options);
      const object = JSON.parse(Buffer.from(value).toString("utf8")) as K;
      change(object);
      return storage.replace(key, Buffer.from(JSON.stringify(object)), expectedRevision, options);
    },
  });

const forgetfulClient = seeing<batchv1.CronJob>("cronjobs", ({ status: { lastScheduleTime: _, ...status } = {}, ...cronJob }) => ({
  ...cronJob,
  status,
}));

/** A small cluster, in which one kind of scenario has no reason to take long. */
const onlyScenario = (kind: string): NonNullable<ClusterBug["options"]> => ({
  ...restarts("delay"),
  nodes: 1,
  apiServers: 1,
  tenants: 0,
  hasScenarios: true,
  scenarios: [kind],
  chaosMs: 10_000,
  healMs: 60_000,
});

export const workloadBugs: readonly ClusterBug[] = [
  {
    name: "blind-budget",
    symptom: "a drain evicts all pods of an app at once, although a PodDisruptionBudget allows one",
    how: "an eviction does not decrement disruptionsAllowed",
    options: {
      ...restarts("drain-node"),
      kinds: ["Deployment", "StatefulSet"],
      nodes: 2,
      podsPerNode: 8,
      tenants: 1,
      thinkMs: 10_000,
      traits: { hasBudget: true, isAutoscaled: false, replicas: 4 },
    },
    storageOf: storing<policyv1.PodDisruptionBudget>("poddisruptionbudgets", ({ status }) => {
      if (Object.keys(status?.disruptedPods ?? {}).length > 0) Object.assign(status ?? {}, { disruptionsAllowed: 1 });
    }),
  },
  {
    name: "forced-deletion",
    symptom: "two pods with the same name run at once",
    how: "controllers delete pods without a grace period",
    options: { ...restarts("pause:kubelet"), kinds: ["StatefulSet"] },
    clientOf: inClientOf(controllers, (client) => ({
      delete: (gvr, key, options) => client.delete(gvr, key, gvr.resource === "pods" ? { ...options, gracePeriodSeconds: 0 } : options),
    })),
  },
  {
    name: "recounted-index",
    symptom: "an index of a Job is worked on again after it was completed",
    how: "controllers do not see which indexes a Job's status has",
    options: { ...restarts("delay"), kinds: ["Job"], traits: { isIndexed: true } },
    clientOf: seeing<batchv1.Job>("jobs", ({ status: { completedIndexes: _, ...status } = {}, ...job }) => ({ ...job, status })),
  },
  {
    name: "second-run",
    symptom: "a CronJob starts two Jobs for one time",
    how: "controllers forget when a CronJob ran last, and the names of its Jobs do not say for which time they are",
    options: { ...restarts("delay"), kinds: ["CronJob"], chaosMs: 90_000 },
    clientOf: (client, user, env) =>
      inClientOf(controllers, (seen) => ({
        create: (gvr, object, options) => {
          const name = `${object.metadata?.name}-${env.loop.random.below(1_000)}`;
          return seen.create(gvr, gvr.resource === "jobs" ? { ...object, metadata: { ...object.metadata, name } } : object, options);
        },
      }))(forgetfulClient(client, user, env), user, env),
  },
  {
    name: "lost-claim",
    symptom: "a database that is scaled down and up again has lost its data",
    how: "controllers see every StatefulSet with a PVC retention policy of Delete",
    options: { ...restarts("delay"), kinds: ["StatefulSet"], traits: { hasClaims: true } },
    clientOf: seeing<appsv1.StatefulSet>("statefulsets", ({ spec, ...set }) => ({
      ...set,
      spec: { ...spec, persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete", whenScaled: "Delete" } } as appsv1.StatefulSetSpec,
    })),
  },
  {
    name: "deaf-quota",
    symptom: "a namespace has more pods than its quota",
    how: "a quota's usage is stored as zero",
    options: {
      ...restarts("pause:kubelet"),
      nodes: 2,
      podsPerNode: 4,
      tenants: 1,
      appsPerTenant: 1,
      hasQuotas: true,
      kinds: ["Deployment"],
      thinkMs: 2_000,
      traits: { isAutoscaled: false },
    },
    storageOf: storing<corev1.ResourceQuota>("resourcequotas", ({ status }) => {
      if (status?.used !== undefined) status.used = { pods: "0" };
    }),
  },
  {
    name: "deaf-autoscaler",
    symptom: "an app is not scaled with its load",
    how: "all pods are reported as idle",
    options: { ...restarts("delay"), kinds: ["Deployment"], traits: { isAutoscaled: true } },
    clientOf: inClientOf(controllers, (client) => ({
      list: async (gvr, options) => {
        const found = await client.list(gvr, options);
        const idle = (pod: KubeObject): object => ({ ...pod, containers: [{ name: "main", usage: { cpu: "0" } }] });
        return (gvr.group === podMetrics.group ? { ...found, items: found.items.map(idle) } : found) as never;
      },
    })),
  },
  {
    name: "lost-certificate",
    symptom: "a request that was approved never gets its certificate",
    how: "a request's certificate is not stored",
    options: onlyScenario("certificate request"),
    storageOf: storing<certificatesv1.CertificateSigningRequest>("certificatesigningrequests", ({ status }) => {
      delete status?.certificate;
    }),
  },
  {
    name: "blind-taint",
    symptom: "a pod keeps a device that it may no longer use",
    how: "controllers see no taints of devices",
    options: onlyScenario("tainted device"),
    clientOf: seeing<resourcev1.ResourceSlice>("resourceslices", ({ spec, ...slice }) => ({
      ...slice,
      spec: { ...spec, devices: (spec.devices ?? []).map((device) => ({ ...device, taints: [] })) },
    })),
  },
];
