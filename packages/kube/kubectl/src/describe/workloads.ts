import { formatHumanDuration, formatLabelSelector, formatLabels } from "@lenj/apimachinery";
import { type KubeObject, resources } from "@lenj/client";
import type { appsv1, batchv1, corev1 } from "@lenj/proto/k8s";
import { isEqual } from "../api/create-patch.js";
import { listControlled, nameOf, selectorOf, withoutTemplateHash } from "../api/workloads.js";
import type { Invocation } from "../cli/invocation.js";
import { formatValue } from "../print/json.js";
import { sortBy } from "../print/order.js";
import { ignoreForbidden } from "./events.js";
import {
  annotations,
  controlledBy,
  field,
  fields,
  heading,
  identity,
  indent,
  type Lines,
  labels,
  optional,
  section,
  table,
  timestamp,
} from "./lines.js";
import { describeTemplate } from "./pod.js";

const created = ({ metadata }: KubeObject): string => field("CreationTimestamp", timestamp(metadata?.creationTimestamp));
const selector = (object: KubeObject): string => field("Selector", selectorOf(object));

export async function describeDeployment(deployment: appsv1.Deployment, call: Invocation): Promise<Lines> {
  const { spec, status } = deployment;
  const {
    updatedReplicas: updated = 0,
    replicas: total = 0,
    availableReplicas: available = 0,
    unavailableReplicas: unavailable = 0,
  } = status ?? {};
  const rolling = spec?.strategy?.rollingUpdate;
  const owned = await listControlled<appsv1.ReplicaSet>(call, deployment, resources.replicaSets).catch(ignoreForbidden);
  const sets = sortBy(owned ?? [], ({ metadata }) => metadata?.creationTimestamp ?? "");
  const current = sets.find((set) => isEqual(withoutTemplateHash(set.spec?.template), spec?.template));
  const summary = (isCurrent: boolean): string =>
    sets
      .filter((set) => (set === current) === isCurrent)
      .map((set) => `${nameOf(set)} (${set.status?.replicas}/${set.spec?.replicas} replicas created)`)
      .join(", ") || "<none>";
  return [
    [identity(deployment), created(deployment), labels(deployment), annotations(deployment), selector(deployment)],
    field(
      "Replicas",
      `${spec?.replicas} desired | ${updated} updated | ${total} total | ${available} available | ${unavailable} unavailable`,
    ),
    fields({ StrategyType: spec?.strategy?.type, MinReadySeconds: spec?.minReadySeconds ?? 0 }),
    rolling && field("RollingUpdateStrategy", `${rolling.maxUnavailable} max unavailable, ${rolling.maxSurge} max surge`),
    describeTemplate(spec?.template),
    conditions(status?.conditions),
    sets.length > 0 && fields({ OldReplicaSets: summary(false), NewReplicaSet: summary(true) }),
  ];
}

export async function describeReplicaSet(set: appsv1.ReplicaSet, call: Invocation): Promise<Lines> {
  return [
    [identity(set), selector(set), labels(set), annotations(set), controlledBy(set)],
    field("Replicas", `${set.status?.replicas} current / ${set.spec?.replicas} desired`),
    await podCounts(set, call),
    describeTemplate(set.spec?.template),
    conditions(set.status?.conditions),
  ];
}

export async function describeStatefulSet(set: appsv1.StatefulSet, call: Invocation): Promise<Lines> {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  const claims = set.spec?.volumeClaimTemplates?.map(({ metadata, spec }) =>
    fields({
      Name: metadata?.name,
      StorageClass: spec?.storageClassName,
      Labels: formatLabels(metadata?.labels),
      Annotations: formatLabels(metadata?.annotations),
      Capacity: spec?.resources?.requests?.["storage"],
      "Access Modes": formatValue(spec?.accessModes),
    }),
  );
  return [
    [identity(set), created(set), selector(set), labels(set), annotations(set)],
    fields({ Replicas: `${set.spec?.replicas} desired | ${set.status?.replicas} total`, "Update Strategy": type }),
    indent([optional("Partition", rollingUpdate?.partition), optional("MaxUnavailable", rollingUpdate?.maxUnavailable)]),
    await podCounts(set, call),
    describeTemplate(set.spec?.template),
    section("Volume Claims", claims, "<none>"),
  ];
}

export async function describeDaemonSet(set: appsv1.DaemonSet, call: Invocation): Promise<Lines> {
  const { spec, status } = set;
  return [
    [identity(set), selector(set), field("Node-Selector", formatLabels(spec?.template.spec?.nodeSelector)), labels(set), annotations(set)],
    `Desired Number of Nodes Scheduled: ${status?.desiredNumberScheduled}`,
    `Current Number of Nodes Scheduled: ${status?.currentNumberScheduled}`,
    `Number of Nodes Scheduled with Up-to-date Pods: ${status?.updatedNumberScheduled ?? 0}`,
    `Number of Nodes Scheduled with Available Pods: ${status?.numberAvailable ?? 0}`,
    `Number of Nodes Misscheduled: ${status?.numberMisscheduled}`,
    await podCounts(set, call),
    describeTemplate(spec?.template),
  ];
}

export function describeJob(job: batchv1.Job): Lines {
  const { spec } = job;
  const { startTime, completionTime, active = 0, ready, succeeded = 0, failed = 0, completedIndexes } = job.status ?? {};
  return [
    [identity(job), selector(job), labels(job), annotations(job), controlledBy(job)],
    fields({ Parallelism: spec?.parallelism, Completions: spec?.completions ?? "<unset>", "Completion Mode": spec?.completionMode }),
    fields({ Suspend: spec?.suspend, "Backoff Limit": spec?.backoffLimit }),
    optional("TTL Seconds After Finished", spec?.ttlSecondsAfterFinished),
    startTime && field("Start Time", timestamp(startTime)),
    completionTime && field("Completed At", timestamp(completionTime)),
    startTime && completionTime && field("Duration", formatHumanDuration(Date.parse(completionTime) - Date.parse(startTime))),
    optional("Active Deadline Seconds", seconds(spec?.activeDeadlineSeconds)),
    field("Pods Statuses", `${active} Active${ready === undefined ? "" : ` (${ready} Ready)`} / ${succeeded} Succeeded / ${failed} Failed`),
    spec?.completionMode === "Indexed" && field("Completed Indexes", completedIndexes ?? "<none>"),
    describeTemplate(spec?.template),
  ];
}

export function describeCronJob(cronJob: batchv1.CronJob): Lines {
  const { spec, status } = cronJob;
  const job = spec?.jobTemplate.spec;
  return [
    heading(cronJob),
    fields({
      Schedule: spec?.schedule,
      "Concurrency Policy": spec?.concurrencyPolicy,
      Suspend: spec?.suspend ? "True" : "False",
      "Successful Job History Limit": spec?.successfulJobsHistoryLimit,
      "Failed Job History Limit": spec?.failedJobsHistoryLimit,
      "Starting Deadline Seconds": seconds(spec?.startingDeadlineSeconds) ?? "<unset>",
      Selector: job?.selector ? formatLabelSelector(job.selector) : "<unset>",
      Parallelism: job?.parallelism ?? "<unset>",
      Completions: job?.completions ?? "<unset>",
    }),
    optional("Active Deadline Seconds", seconds(job?.activeDeadlineSeconds)),
    describeTemplate(job?.template),
    field("Last Schedule Time", status?.lastScheduleTime ? timestamp(status.lastScheduleTime) : "<unset>"),
    field("Active Jobs", status?.active?.map(({ name }) => name).join(", ") ?? "<none>"),
  ];
}

function seconds(count: number | undefined): string | undefined {
  return count === undefined ? undefined : `${count}s`;
}

function conditions(list: readonly (appsv1.DeploymentCondition | appsv1.ReplicaSetCondition)[] = []): Lines {
  return section(
    "Conditions",
    table(
      ["Type", "Status", "Reason"],
      list.map(({ type, status, reason }) => [`${type} `, status, reason]),
    ),
  );
}

async function podCounts(owner: KubeObject, call: Invocation): Promise<string> {
  const pods = await listControlled<corev1.Pod>(call, owner, resources.pods);
  const count = (phase: string): number => pods.filter(({ status }) => status?.phase === phase).length;
  return field(
    "Pods Status",
    `${count("Running")} Running / ${count("Pending")} Waiting / ${count("Succeeded")} Succeeded / ${count("Failed")} Failed`,
  );
}
