import type { GroupVersionResource, KubeObject } from "@lenj/client";
import { resources } from "@lenj/client";
import type { appsv1, autoscalingv2, batchv1, corev1, policyv1, storagev1 } from "@lenj/proto/k8s";

/** The CPU that one unit of work uses. */
export const busyMilliCPU = 100;

export const appKinds = ["Deployment", "StatefulSet", "Job", "DaemonSet", "CronJob"] as const;
export type AppKind = (typeof appKinds)[number];

/** Something that runs pods, as a tenant wants it. */
export interface App {
  readonly namespace: string;
  readonly name: string;
  readonly kind: AppKind;
  /** Of a Job: its completions. A DaemonSet has one on each node. Of an autoscaled Deployment: what it has work for. */
  readonly replicas: number;
  readonly version: number;
  /** The next four are a Deployment's. */
  readonly surge: number;
  readonly unavailable: number;
  readonly minReadySeconds: number;
  readonly isAutoscaled: boolean;
  /** At most one pod less than wanted, says a disruption budget. */
  readonly hasBudget: boolean;
  /** Each pod of a StatefulSet has a volume of its own. */
  readonly hasClaims: boolean;
  /** The next three are a Job's. */
  readonly isIndexed: boolean;
  readonly retries: number;
  readonly keptSeconds: number | undefined;
  readonly concurrencyPolicy: batchv1.ConcurrencyPolicy;
}

export const resourceOf: Readonly<Record<AppKind, GroupVersionResource>> = {
  Deployment: resources.deployments,
  StatefulSet: resources.statefulSets,
  Job: resources.jobs,
  DaemonSet: resources.daemonSets,
  CronJob: resources.cronJobs,
};

export const parallelismMax = 2;
/** Pods leave a node that is lost, or tainted like one, after this time. */
const lostNodeSeconds = 10;
export const lostNodeTolerations: corev1.Toleration[] = ["not-ready", "unreachable"].map(
  (key): corev1.Toleration => ({
    key: `node.kubernetes.io/${key}`,
    operator: "Exists",
    effect: "NoExecute",
    tolerationSeconds: lostNodeSeconds,
  }),
);
export const folderClass = "folders";

export function manifestOf(app: App): KubeObject {
  const { namespace, name, kind } = app;
  const apiVersion = kind === "Job" || kind === "CronJob" ? "batch/v1" : "apps/v1";
  return { apiVersion, kind, metadata: { namespace, name }, spec: specOf(app) } as KubeObject;
}

function specOf(app: App): object {
  const { name, replicas, surge, unavailable, minReadySeconds } = app;
  const selector = { matchLabels: { app: name } };
  const template = templateOf(app);
  switch (app.kind) {
    case "Deployment":
      return {
        // What an autoscaler says is not the tenant's to say.
        ...(!app.isAutoscaled && { replicas }),
        minReadySeconds,
        selector,
        template,
        strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: surge, maxUnavailable: unavailable } },
      } satisfies appsv1.DeploymentSpec;
    case "StatefulSet":
      return {
        replicas,
        selector,
        template,
        serviceName: name,
        persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete", whenScaled: "Retain" },
        ...(app.hasClaims && { volumeClaimTemplates: [claimTemplate] }),
      } satisfies appsv1.StatefulSetSpec;
    case "DaemonSet":
      return { selector, template } satisfies appsv1.DaemonSetSpec;
    case "Job":
      return jobSpecOf(app);
    case "CronJob":
      return {
        schedule: "* * * * *",
        concurrencyPolicy: app.concurrencyPolicy,
        successfulJobsHistoryLimit: 1,
        jobTemplate: { spec: jobSpecOf({ ...app, replicas: 1, keptSeconds: undefined }) },
      } satisfies batchv1.CronJobSpec;
  }
}

function jobSpecOf(app: App): batchv1.JobSpec {
  const { replicas, isIndexed, retries, keptSeconds } = app;
  return {
    completions: replicas,
    parallelism: Math.min(parallelismMax, replicas),
    backoffLimit: retries,
    ...(isIndexed && { completionMode: "Indexed" }),
    ...(keptSeconds !== undefined && { ttlSecondsAfterFinished: keptSeconds }),
    template: templateOf(app),
  };
}

const claimTemplate: corev1.PersistentVolumeClaim = {
  metadata: { name: "data" },
  spec: { accessModes: ["ReadWriteOnce"], storageClassName: folderClass, resources: { requests: { storage: "1Gi" } } },
};

function templateOf({ name, kind, version, hasClaims }: App): corev1.PodTemplateSpec {
  const metadata = { labels: { app: name } };
  const container: corev1.Container = {
    name: "main",
    image: imageOf(version),
    // Those of a DaemonSet go to full nodes, too.
    ...(kind !== "DaemonSet" && { resources: { requests: { cpu: "1" } } }),
    ...(hasClaims && { volumeMounts: [{ name: "data", mountPath: "/data" }] }),
  };
  const tolerations = lostNodeTolerations;
  if (kind !== "Job" && kind !== "CronJob") return { metadata, spec: { containers: [container], tolerations } };
  return { metadata, spec: { restartPolicy: "Never", containers: [container], tolerations } };
}

/** What an app has beside itself, all under its name. */
export function companionsOf(app: App): [GroupVersionResource, KubeObject][] {
  const { namespace, name } = app;
  const metadata = { namespace, name };
  const selector = { matchLabels: { app: name } };
  const service: corev1.Service = {
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec: { selector: { app: name }, ports: [{ port: 80 }] },
  };
  const budget: policyv1.PodDisruptionBudget = {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata,
    spec: { selector, maxUnavailable: 1 },
  };
  return [
    [resources.services, service],
    ...(app.hasBudget ? [[resources.podDisruptionBudgets, budget] as [GroupVersionResource, KubeObject]] : []),
    ...(app.isAutoscaled ? [[resources.horizontalPodAutoscalers, autoscalerOf(app)] as [GroupVersionResource, KubeObject]] : []),
  ];
}

export const companionResources: readonly GroupVersionResource[] = [
  resources.services,
  resources.podDisruptionBudgets,
  resources.horizontalPodAutoscalers,
];

function autoscalerOf({ namespace, name }: App): autoscalingv2.HorizontalPodAutoscaler {
  return {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { namespace, name },
    spec: {
      scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name },
      minReplicas: 1,
      maxReplicas: autoscaledMax,
      metrics: [{ type: "Resource", resource: { name: "cpu", target: { type: "AverageValue", averageValue: `${busyMilliCPU}m` } } }],
      behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
    },
  };
}

const autoscaledMax = 10;

/** Where an autoscaler leaves an app that has work for `busy` pods and runs `pods`: a tenth more or less is near enough for it. */
export function autoscaledTo(busy: number, pods: number): number {
  const isNear = Math.abs(busy - pods) * 10 <= pods;
  return isNear && pods <= autoscaledMax ? pods : Math.min(busy, autoscaledMax);
}

export function quotaOf(namespace: string, pods: number): corev1.ResourceQuota {
  return { apiVersion: "v1", kind: "ResourceQuota", metadata: { namespace, name: "pods" }, spec: { hard: { pods: String(pods) } } };
}

export const storageClass: storagev1.StorageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: folderClass },
  provisioner: "lenj.dev/folder",
  reclaimPolicy: "Delete",
  volumeBindingMode: "Immediate",
};

export const imageOf = (version: number): string => `app:${version}`;
