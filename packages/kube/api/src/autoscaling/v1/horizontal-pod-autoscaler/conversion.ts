// autoscaling/v1 shows of an autoscaler the target for CPU; everything else that v2 knows travels in annotations, so that a client of
// v1 that writes back what it read loses nothing.
// Source: pkg/apis/autoscaling/v1/conversion.go, pkg/apis/autoscaling/annotations.go.

import type { KubernetesObject, StorageConversion } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { autoscalingv1, autoscalingv2 } from "@lenj/proto/k8s";
import { behaviorFromText, behaviorToText } from "./behavior.js";
import { given, metricStatusToV1, metricStatusToV2, metricToV1, metricToV2 } from "./metrics.js";

type V1 = autoscalingv1.HorizontalPodAutoscaler;
type V2 = autoscalingv2.HorizontalPodAutoscaler;

const prefix = "autoscaling.alpha.kubernetes.io/";
const annotation = {
  metrics: `${prefix}metrics`,
  currentMetrics: `${prefix}current-metrics`,
  conditions: `${prefix}conditions`,
  behavior: `${prefix}behavior`,
} as const;
export const travelling: readonly string[] = [...Object.values(annotation), `${prefix}scale-down-tolerance`, `${prefix}scale-up-tolerance`];
const defaultUtilization = 80;
/** The annotation shows an absent raw value as "0". Only a client that writes the annotation back stores that, so a status carries its origin. */
const origin: unique symbol = Symbol("current metrics in v2");
type V1Status = autoscalingv1.HorizontalPodAutoscalerStatus & { [origin]?: autoscalingv2.MetricStatus[] };

export const autoscalerConversion: StorageConversion = {
  fromStorage: (object) => toV1(object as V2) as KubernetesObject,
  toStorage: (object) => toV2(object as V1) as KubernetesObject,
};

function toV1({ metadata, spec, status }: V2): V1 {
  const metrics = spec?.metrics ?? [];
  const others = metrics.filter((metric) => !isCPUTarget(metric));
  const currentMetrics = status?.currentMetrics ?? [];
  const conditions = status?.conditions ?? [];
  const texts = given<Record<string, string>>({
    [annotation.metrics]: others.length === 0 ? undefined : JSON.stringify(others.map(metricToV1)),
    // Also that of the CPU, for its raw value.
    [annotation.currentMetrics]: currentMetrics.length === 0 ? undefined : JSON.stringify(currentMetrics.map(metricStatusToV1)),
    [annotation.behavior]: spec?.behavior === undefined ? undefined : behaviorToText(spec.behavior),
    [annotation.conditions]: conditions.length === 0 ? undefined : JSON.stringify(conditions),
  });
  return given<V1>({
    kind: "HorizontalPodAutoscaler",
    apiVersion: "autoscaling/v1",
    metadata: withAnnotations(metadata, texts),
    spec:
      spec &&
      given<autoscalingv1.HorizontalPodAutoscalerSpec>({
        scaleTargetRef: spec.scaleTargetRef,
        minReplicas: spec.minReplicas,
        maxReplicas: spec.maxReplicas,
        targetCPUUtilizationPercentage: metrics.find(isCPUTarget)?.resource?.target.averageUtilization,
      }),
    status: Object.assign(
      given<autoscalingv1.HorizontalPodAutoscalerStatus>({
        observedGeneration: status?.observedGeneration,
        lastScaleTime: status?.lastScaleTime,
        currentReplicas: status?.currentReplicas ?? 0,
        desiredReplicas: status?.desiredReplicas ?? 0,
        currentCPUUtilizationPercentage: currentMetrics.findLast(
          ({ type, resource }) => type === "Resource" && resource?.name === "cpu" && resource.current.averageUtilization !== undefined,
        )?.resource?.current.averageUtilization,
      }),
      currentMetrics.some(({ resource }) => resource && resource.current.averageValue === undefined) && { [origin]: currentMetrics },
    ),
  });
}

function toV2({ metadata, spec, status }: V1): V2 {
  const texts = metadata?.annotations ?? {};
  const ownMetrics = spec?.targetCPUUtilizationPercentage === undefined ? [] : [cpuTarget(spec.targetCPUUtilizationPercentage)];
  const metrics = [...(listIn<autoscalingv1.MetricSpec>(texts[annotation.metrics]) ?? []).map(metricToV2), ...ownMetrics];
  const currentMetrics =
    (status as V1Status | undefined)?.[origin] ??
    listIn<autoscalingv1.MetricStatus>(texts[annotation.currentMetrics])?.map(metricStatusToV2) ??
    (status?.currentCPUUtilizationPercentage === undefined ? [] : [currentCPU(status.currentCPUUtilizationPercentage)]);
  const conditions = listIn<autoscalingv2.HorizontalPodAutoscalerCondition>(texts[annotation.conditions]);
  const hasStatus = status !== undefined || currentMetrics.length > 0 || conditions !== undefined;
  return given<V2>({
    kind: "HorizontalPodAutoscaler",
    apiVersion: "autoscaling/v2",
    metadata: withAnnotations(metadata, {}),
    spec:
      spec &&
      given<autoscalingv2.HorizontalPodAutoscalerSpec>({
        scaleTargetRef: spec.scaleTargetRef,
        minReplicas: spec.minReplicas,
        maxReplicas: spec.maxReplicas,
        metrics: metrics.length > 0 ? metrics : [cpuTarget(defaultUtilization)],
        behavior: behaviorFromText(texts[annotation.behavior]),
      }),
    status: hasStatus
      ? given<autoscalingv2.HorizontalPodAutoscalerStatus>({
          observedGeneration: status?.observedGeneration,
          lastScaleTime: status?.lastScaleTime,
          currentReplicas: status?.currentReplicas,
          desiredReplicas: status?.desiredReplicas ?? 0,
          // Shown as null where there are none.
          currentMetrics: currentMetrics.length === 0 ? (null as never) : currentMetrics,
          conditions,
        })
      : undefined,
  });
}

function isCPUTarget({ type, resource }: autoscalingv2.MetricSpec): boolean {
  return type === "Resource" && resource?.name === "cpu" && resource.target.averageUtilization !== undefined;
}

function cpuTarget(averageUtilization: number): autoscalingv2.MetricSpec {
  return { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization } } };
}

function currentCPU(averageUtilization: number): autoscalingv2.MetricStatus {
  return { type: "Resource", resource: { name: "cpu", current: { averageUtilization } } };
}

/** The metadata with these of the annotations that carry fields, and no others of them. */
function withAnnotations(metadata: V1["metadata"], texts: Readonly<Record<string, string>>): V1["metadata"] {
  const { annotations = {}, ...rest } = metadata ?? {};
  const own = Object.entries(annotations).filter(([name]) => !travelling.includes(name));
  const all = { ...Object.fromEntries(own), ...texts };
  return Object.keys(all).length === 0 ? rest : { ...rest, annotations: all };
}

/** What cannot be read is left out, as upstream does: the annotation may be anybody's text. */
function listIn<T>(text: string | undefined): T[] | undefined {
  if (text === undefined) return undefined;
  return attempt(() => {
    const value = JSON.parse(text) as unknown;
    return Array.isArray(value) ? (value as T[]) : undefined;
  });
}
