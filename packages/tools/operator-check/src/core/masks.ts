// What Kubernetes itself makes differ between two correct runs. Only exact kinds and paths are listed; the rest is learned.
import type { KubeObject } from "@lenj/client";

/** Such as "Deployment.apps", or "Pod". */
const typeOf = ({ apiVersion = "", kind }: KubeObject): string => [kind, ...apiVersion.split("/").slice(0, -1)].join(".");

const noiseTypes: ReadonlySet<string> = new Set([
  "Event",
  "Event.events.k8s.io",
  "Lease.coordination.k8s.io",
  "CSINode.storage.k8s.io",
  "IPAddress.networking.k8s.io",
  "ControllerRevision.apps",
]);

const ofEveryKind = ["metadata.resourceVersion", "metadata.generation", "metadata.managedFields"];
const history = ["status.collisionCount"];
const maskedPaths: Readonly<Record<string, readonly string[]>> = {
  Node: ["status"],
  Pod: [
    "metadata.labels.pod-template-hash",
    "metadata.labels.controller-revision-hash",
    "metadata.labels.pod-template-generation",
    "metadata.labels.topology.kubernetes.io/zone",
    "spec.nodeName",
    "status.hostIP",
    "status.hostIPs",
    "status.*ontainerStatuses[*].containerID",
    "status.*ontainerStatuses[*].*tate.terminated.containerID",
  ],
  PersistentVolumeClaim: ["metadata.annotations.volume.kubernetes.io/selected-node"],
  "CronJob.batch": ["status"],
  "Deployment.apps": ["metadata.annotations.deployment.kubernetes.io/revision", ...history],
  "DaemonSet.apps": ["metadata.annotations.deprecated.daemonset.template.generation", ...history],
  "StatefulSet.apps": ["status.currentRevision", "status.currentReplicas", "status.updateRevision", ...history],
};

const compile = (paths: readonly string[]): RegExp =>
  new RegExp(`^(${[...ofEveryKind, ...paths].map((path) => path.replace(/[.[\]]/g, "\\$&").replaceAll("*", "[\\w-]*")).join("|")})$`);
const masks = new Map(Object.entries(maskedPaths).map(([type, paths]) => [type, compile(paths)]));
const defaultMask = compile([]);

/** Matches the paths that are not compared. */
export const maskOf = (object: KubeObject): RegExp => masks.get(typeOf(object)) ?? defaultMask;

/** The paths in which Kubernetes records states that an object has had. */
const historyPaths: Readonly<Record<string, RegExp>> = {
  Pod: /^status\.\w*ontainerStatuses\[[^\]]*\]\.(restartCount|lastState)/,
  ResourceQuota: /^status\.used\./,
  "HorizontalPodAutoscaler.autoscaling": /^status\.(lastScaleTime|conditions)/,
  "Job.batch": /^status\.startTime$/,
};

export const recordsHistory = (object: KubeObject, path: string): boolean => historyPaths[typeOf(object)]?.test(path) === true;

/** By Kubernetes' API conventions, these lists are sets, so their order records only which item came first. */
export const unorderedLists = /^(metadata\.(finalizers|ownerReferences)|status\.conditions)$/;

/** By the same conventions, these fields repeat metadata.generation. */
export const observedGenerations = /^status\.(conditions\[[^\]]*\]\.)?observedGeneration$/;

export const isBuiltInFinalizer = (name: string): boolean => /^(kubernetes\.io\/|foregroundDeletion$|orphan$)/.test(name);

/** It is used for leader election. */
export const isLock = (object: KubeObject): boolean =>
  /^(Lease\.coordination\.k8s\.io|(Cluster)?KopfPeering\.(kopf\.dev|zalando\.org))$/.test(typeOf(object)) ||
  object.metadata?.annotations?.["control-plane.alpha.kubernetes.io/leader"] !== undefined;

/** Its changes say nothing about the operator's progress. */
export const isNoise = (object: KubeObject): boolean => noiseTypes.has(typeOf(object)) || isLock(object);

/** A built-in workload controller manages it. */
export const isDerived = ({ metadata }: KubeObject): boolean =>
  metadata?.ownerReferences?.some(({ apiVersion }) => /^(apps|batch)\//.test(apiVersion ?? "")) === true;

/** A change of its pod template replaces its pods. */
export const rollsOut = (object: KubeObject): boolean => /^(Deployment|StatefulSet|DaemonSet)\.apps$/.test(typeOf(object));

/** Its work is done, so its removal undoes nothing. */
export const isFinishedJob = (object: KubeObject & { status?: { conditions?: { type: string; status: string }[] } }): boolean =>
  typeOf(object) === "Job.batch" &&
  object.status?.conditions?.some(({ type, status }) => /^(Complete|Failed)$/.test(type) && status === "True") === true;

/** Whether it still exists depends only on how much time has passed. */
export const isExpiringJob = (object: KubeObject & { spec?: { ttlSecondsAfterFinished?: number } }): boolean =>
  isFinishedJob(object) && object.spec?.ttlSecondsAfterFinished !== undefined && !isScheduledJob(object);

export const isCronJob = (object: KubeObject): boolean => typeOf(object) === "CronJob.batch";

/** Whether a run has it depends on the time of day. */
export const isScheduledJob = (object: KubeObject): boolean =>
  typeOf(object) === "Job.batch" && object.metadata?.annotations?.["batch.kubernetes.io/cronjob-scheduled-timestamp"] !== undefined;

/** Bookkeeping of built-in controllers, which follows from objects that are compared. */
export function isBookkeeping(object: KubeObject): boolean {
  const { labels = {}, annotations = {} } = object.metadata ?? {};
  switch (typeOf(object)) {
    case "ReplicaSet.apps":
      return isDerived(object);
    case "Job.batch":
      return isScheduledJob(object);
    case "PersistentVolume":
      return "pv.kubernetes.io/provisioned-by" in annotations;
    case "EndpointSlice.discovery.k8s.io":
      return labels["endpointslice.kubernetes.io/managed-by"]?.endsWith(".k8s.io") === true;
    default:
      return typeOf(object) === "Endpoints" && labels["endpoints.kubernetes.io/managed-by"] === "endpoint-controller";
  }
}

/** The values that the cluster has assigned to the object, and what they are. */
export function identitiesOf(object: KubeObject): [value: string, what: string][] {
  const { spec, status } = object as {
    spec?: { clusterIPs?: string[] };
    status?: { podIPs?: { ip: string }[]; loadBalancer?: { ingress?: { ip?: string }[] } };
  };
  const addresses = typeOf(object) === "Service" ? spec?.clusterIPs : typeOf(object) === "Pod" ? status?.podIPs?.map(({ ip }) => ip) : [];
  // The Service may have asked for its external address.
  const external = (typeOf(object) === "Service" ? (status?.loadBalancer?.ingress ?? []) : [])
    .flatMap(({ ip }) => ip ?? [])
    .filter((ip) => !JSON.stringify([spec, object.metadata?.annotations]).includes(ip));
  const as = (what: string, values: readonly string[] = []): [string, string][] => values.map((value) => [value, what]);
  return [[object.metadata?.uid ?? "", "UID"], ...as("address", addresses), ...as("external address", external)];
}
