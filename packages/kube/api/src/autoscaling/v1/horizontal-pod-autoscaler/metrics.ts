// Metrics of an autoscaler in the two forms: v1 names the value by the kind of metric, v2 has one form for all.
// v1 shows these only inside annotations. Source: pkg/apis/autoscaling/v1/conversion.go.
import type { autoscalingv1, autoscalingv2 } from "@lenj/proto/k8s";

/** A quantity that v1 cannot leave out. */
const zero = "0";

export function metricToV1(metric: autoscalingv2.MetricSpec): autoscalingv1.MetricSpec {
  const { type, object, pods, resource, containerResource, external } = metric;
  return given<autoscalingv1.MetricSpec>({
    type: type as autoscalingv1.MetricSourceType,
    object:
      object &&
      given({
        target: object.describedObject,
        metricName: object.metric.name,
        targetValue: object.target.value ?? zero,
        selector: object.metric.selector,
        averageValue: object.target.averageValue,
      }),
    pods:
      pods && given({ metricName: pods.metric.name, targetAverageValue: pods.target.averageValue ?? zero, selector: pods.metric.selector }),
    resource: resource && given({ name: resource.name, ...targetToV1(resource.target) }),
    containerResource:
      containerResource &&
      given({ name: containerResource.name, ...targetToV1(containerResource.target), container: containerResource.container }),
    external:
      external &&
      given({
        metricName: external.metric.name,
        metricSelector: external.metric.selector,
        targetValue: external.target.value,
        targetAverageValue: external.target.averageValue,
      }),
  });
}

export function metricToV2(metric: autoscalingv1.MetricSpec): autoscalingv2.MetricSpec {
  const { type, object, pods, resource, containerResource, external } = metric;
  return given<autoscalingv2.MetricSpec>({
    type,
    object: object && {
      describedObject: object.target ?? { kind: "", name: "" },
      target: given({
        type: object.averageValue === undefined ? "Value" : "AverageValue",
        // v1 always shows a value; beside an average its zero means none.
        value: object.averageValue !== undefined && (object.targetValue ?? zero) === zero ? undefined : (object.targetValue ?? zero),
        averageValue: object.averageValue,
      }),
      metric: given({ name: object.metricName, selector: object.selector }),
    },
    pods: pods && {
      metric: given({ name: pods.metricName, selector: pods.selector }),
      target: { type: "AverageValue", averageValue: pods.targetAverageValue ?? zero },
    },
    resource: resource && { name: resource.name ?? "", target: targetToV2(resource) },
    containerResource: containerResource && {
      name: containerResource.name ?? "",
      target: targetToV2(containerResource),
      container: containerResource.container ?? "",
    },
    external: external && {
      metric: given({ name: external.metricName, selector: external.metricSelector }),
      target: given({
        type: external.targetValue === undefined ? "AverageValue" : "Value",
        value: external.targetValue,
        averageValue: external.targetAverageValue,
      }),
    },
  });
}

export function metricStatusToV1(metric: autoscalingv2.MetricStatus): autoscalingv1.MetricStatus {
  const { type, object, pods, resource, containerResource, external } = metric;
  return given<autoscalingv1.MetricStatus>({
    type: type as autoscalingv1.MetricSourceType,
    object:
      object &&
      given({
        target: object.describedObject,
        metricName: object.metric.name,
        currentValue: object.current.value ?? zero,
        selector: object.metric.selector,
        averageValue: object.current.averageValue,
      }),
    pods:
      pods &&
      given({ metricName: pods.metric.name, currentAverageValue: pods.current.averageValue ?? zero, selector: pods.metric.selector }),
    resource: resource && given({ name: resource.name, ...currentToV1(resource.current) }),
    containerResource:
      containerResource &&
      given({ name: containerResource.name, ...currentToV1(containerResource.current), container: containerResource.container }),
    external:
      external &&
      given({
        metricName: external.metric.name,
        metricSelector: external.metric.selector,
        currentValue: external.current.value ?? zero,
        currentAverageValue: external.current.averageValue,
      }),
  });
}

export function metricStatusToV2(metric: autoscalingv1.MetricStatus): autoscalingv2.MetricStatus {
  const { type, object, pods, resource, containerResource, external } = metric;
  return given<autoscalingv2.MetricStatus>({
    type,
    object: object && {
      metric: given({ name: object.metricName, selector: object.selector }),
      current: given({ value: object.currentValue ?? zero, averageValue: object.averageValue }),
      describedObject: object.target ?? { kind: "", name: "" },
    },
    pods: pods && {
      metric: given({ name: pods.metricName, selector: pods.selector }),
      current: { averageValue: pods.currentAverageValue ?? zero },
    },
    resource: resource && { name: resource.name ?? "", current: currentToV2(resource) },
    containerResource: containerResource && {
      name: containerResource.name ?? "",
      current: currentToV2(containerResource),
      container: containerResource.container ?? "",
    },
    external: external && {
      metric: given({ name: external.metricName, selector: external.metricSelector }),
      current: given({ value: external.currentValue ?? zero, averageValue: external.currentAverageValue }),
    },
  });
}

type TargetV1 = Pick<autoscalingv1.ResourceMetricSource, "targetAverageUtilization" | "targetAverageValue">;
type CurrentV1 = Pick<autoscalingv1.ResourceMetricStatus, "currentAverageUtilization" | "currentAverageValue">;

function targetToV1({ averageUtilization, averageValue }: autoscalingv2.MetricTarget): TargetV1 {
  return given<TargetV1>({ targetAverageUtilization: averageUtilization, targetAverageValue: averageValue });
}

function targetToV2({ targetAverageUtilization, targetAverageValue }: TargetV1): autoscalingv2.MetricTarget {
  const type = targetAverageUtilization === undefined ? "AverageValue" : "Utilization";
  return given<autoscalingv2.MetricTarget>({ type, averageValue: targetAverageValue, averageUtilization: targetAverageUtilization });
}

function currentToV1({ averageUtilization, averageValue }: autoscalingv2.MetricValueStatus): CurrentV1 {
  return given<CurrentV1>({ currentAverageUtilization: averageUtilization, currentAverageValue: averageValue ?? zero });
}

function currentToV2({ currentAverageUtilization, currentAverageValue }: CurrentV1): autoscalingv2.MetricValueStatus {
  return given<autoscalingv2.MetricValueStatus>({
    averageValue: currentAverageValue ?? zero,
    averageUtilization: currentAverageUtilization,
  });
}

/** Without the fields that are undefined. */
export function given<T extends object>(fields: { readonly [K in keyof T]: T[K] | undefined }): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}
