// Configuration and policy objects.
import { formatLabelSelector } from "@lenj/apimachinery";
import { decodeBase64 } from "@lenj/base/bytes";
import { resources } from "@lenj/client";
import type { autoscalingv2, corev1, policyv1 } from "@lenj/proto/k8s";
import { nameOf } from "../api/workloads.js";
import type { Invocation } from "../cli/invocation.js";
import { sortedEntries } from "../print/order.js";
import { describeFields } from "./generic.js";
import { field, fields, heading, identity, indent, type Lines, optional, section, table, timestamp } from "./lines.js";

export function describeConfigMap(configMap: corev1.ConfigMap): Lines {
  const binary = sortedEntries(configMap.binaryData).map(([key, value]) => `${key}: ${decodeBase64(value).length} bytes\n`);
  return [
    heading(configMap),
    "\nData\n====",
    sortedEntries(configMap.data).map(([key, value]) => `${key}:\n----\n${value}\n`),
    `\nBinaryData\n====\n${binary.join("")}`,
  ];
}

export function describeSecret(secret: corev1.Secret): Lines {
  const sizes = sortedEntries(secret.data).map(([key, value]) => field(key, `${decodeBase64(value).length} bytes`));
  return [heading(secret), field("\nType", secret.type), "\nData\n====", sizes];
}

export async function describeNamespace(object: corev1.Namespace, { api }: Invocation): Promise<Lines> {
  const namespace = nameOf(object);
  const quotas = await api.list<corev1.ResourceQuota>({ type: resources.resourceQuotas, namespace });
  const ranges = await api.list<corev1.LimitRange>({ type: resources.limitRanges, namespace });
  const conditions = object.status?.conditions?.map((one) => [
    one.type,
    one.status,
    timestamp(one.lastTransitionTime),
    one.reason,
    one.message,
  ]);
  return [
    heading(object),
    field("Status", object.status?.phase),
    section("Conditions", table(["Type", "Status", "LastTransitionTime", "Reason", "Message"], conditions)),
    quotas.length === 0
      ? "\nNo resource quota."
      : ["\nResource Quotas", indent(quotas.map((quota) => [field("Name", nameOf(quota)), quotaUsage(quota, "---")]))],
    ranges.length === 0 ? "\nNo LimitRange resource." : ["\nResource Limits", indent(limitTable(ranges), " ")],
  ];
}

export const describeQuota = (quota: corev1.ResourceQuota): Lines => [identity(quota), quotaUsage(quota, "----")];
export const describeLimitRange = (range: corev1.LimitRange): Lines => [identity(range), limitTable([range])];

function quotaUsage({ spec, status }: corev1.ResourceQuota, rule: string): Lines {
  const rows = sortedEntries(status?.hard).map(([name, hard]) => `${name}\t${status?.used?.[name] ?? 0}\t${hard}`);
  return [optional("Scopes", spec?.scopes?.join(", ")), "Resource\tUsed\tHard", `--------\t${rule}\t${rule}`, rows];
}

function limitTable(ranges: readonly corev1.LimitRange[]): Lines {
  const rows = ranges
    .flatMap(({ spec }) => spec?.limits ?? [])
    .flatMap((limit) => {
      const columns = [limit.min, limit.max, limit.defaultRequest, limit.default, limit.maxLimitRequestRatio];
      const names = new Set(columns.flatMap((column) => Object.keys(column ?? {})));
      return [...names].sort().map((name) => [limit.type, name, ...columns.map((column) => column?.[name] ?? "-")]);
    });
  return table(["Type", "Resource", "Min", "Max", "Default Request", "Default Limit", "Max Limit/Request Ratio"], rows);
}

export function describeDisruptionBudget(budget: policyv1.PodDisruptionBudget): Lines {
  const { spec, status } = budget;
  const counts = {
    "Allowed disruptions": status?.disruptionsAllowed,
    Current: status?.currentHealthy,
    Desired: status?.desiredHealthy,
    Total: status?.expectedPods,
  };
  return [
    [identity(budget), optional("Min available", spec?.minAvailable), optional("Max unavailable", spec?.maxUnavailable)],
    field("Selector", spec?.selector ? formatLabelSelector(spec.selector) : "<unset>"),
    section("Status", indent(fields(counts))),
  ];
}

export function describeAutoscaler(autoscaler: autoscalingv2.HorizontalPodAutoscaler): Lines {
  const { metadata, spec, status } = autoscaler;
  const { kind, name } = spec?.scaleTargetRef ?? {};
  const conditions = status?.conditions?.map((one) => [one.type, one.status, one.reason, one.message]);
  return [
    heading(autoscaler),
    fields({ CreationTimestamp: timestamp(metadata?.creationTimestamp), Reference: `${kind}/${name}`, Metrics: "( current / target )" }),
    indent(spec?.metrics?.map((metric, index) => describeMetric(metric, status?.currentMetrics?.[index]))),
    fields({ "Min replicas": spec?.minReplicas, "Max replicas": spec?.maxReplicas }),
    section("Behavior", [describeScaling("Scale Up", spec?.behavior?.scaleUp), describeScaling("Scale Down", spec?.behavior?.scaleDown)]),
    field(`${kind} pods`, `${status?.currentReplicas ?? 0} current / ${status?.desiredReplicas} desired`),
    section("Conditions", table(["Type", "Status", "Reason", "Message"], conditions)),
  ];
}

function describeMetric(metric: autoscalingv2.MetricSpec, status: autoscalingv2.MetricStatus | undefined): Lines {
  if (metric.resource === undefined) return describeFields({ ...metric, status });
  const { name, target } = metric.resource;
  const { averageValue = "<unknown>", averageUtilization } = status?.resource?.current ?? {};
  if (target.averageValue !== undefined) return field(`resource ${name} on pods`, `${averageValue} / ${target.averageValue}`);
  const current = averageUtilization === undefined ? "<unknown>" : `${averageUtilization}% (${averageValue})`;
  return field(`resource ${name} on pods  (as a percentage of request)`, `${current} / ${target.averageUtilization}%`);
}

function describeScaling(title: string, { stabilizationWindowSeconds, selectPolicy, policies }: autoscalingv2.HPAScalingRules = {}): Lines {
  return section(title, [
    stabilizationWindowSeconds !== undefined && `Stabilization Window: ${stabilizationWindowSeconds} seconds`,
    selectPolicy && `Select Policy: ${selectPolicy}`,
    section(
      "Policies",
      policies?.map(({ type, value, periodSeconds }) => `- Type: ${type}\tValue: ${value}\tPeriod: ${periodSeconds} seconds`),
    ),
  ]);
}
