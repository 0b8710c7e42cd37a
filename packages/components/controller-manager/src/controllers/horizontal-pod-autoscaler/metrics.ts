// What each metric of an autoscaler proposes, and how its status shows it. Pure.
// Source: pkg/controller/podautoscaler/horizontal.go computeReplicasForMetric.

import { Quantity } from "@lenj/apimachinery";
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { autoscalingv2 } from "@lenj/proto/k8s";
import { formatSelectorStruct } from "../../core/selector-text.js";
import {
  countedValues,
  type Measure,
  type PodsQuestion,
  replicasForPods,
  replicasForShare,
  replicasForTotal,
  requestsOf,
  type Sample,
  type Tolerance,
} from "./usage.js";

/** What was read for one metric of the spec. */
export type Reading =
  | { readonly samples: ReadonlyMap<string, Sample> }
  /** In thousandths. */
  | { readonly total: number }
  | { readonly error: string };

export interface Proposal {
  readonly replicas: number;
  /** As events and conditions call the metric. */
  readonly name: string;
  readonly status: autoscalingv2.MetricStatus;
}

export interface MetricFailure {
  readonly reason: string;
  readonly message: string;
  /** As the event FailedComputeMetricsReplicas quotes it. */
  readonly summary: string;
}

export interface MetricQuestion extends Omit<PodsQuestion, "samples" | "isCPU"> {
  readonly statusReplicas: number;
  readonly emulation: Emulation;
}

export function propose(spec: autoscalingv2.MetricSpec, reading: Reading, question: MetricQuestion): Proposal | MetricFailure {
  try {
    if (spec.object !== undefined && !isShared(spec) && (spec.object.target.type !== "Value" || spec.object.target.value === undefined))
      throw new Error("invalid object metric source: neither a value target nor an average value target was set");
    if ("error" in reading) throw new Error(reading.error);
    return proposalOf(spec, reading, question);
  } catch (error) {
    return failureOf(spec, (error as Error).message);
  }
}

/** Whether the target is for each pod. Only an object metric goes by the target's type. */
function isShared({ object, external }: autoscalingv2.MetricSpec): boolean {
  return (object ?? external)?.target.averageValue !== undefined && (object === undefined || object.target.type === "AverageValue");
}

function failureOf(spec: autoscalingv2.MetricSpec, cause: string): MetricFailure {
  const reason = `FailedGet${spec.type}Metric`;
  const failure = (subject: string, message: string): MetricFailure => ({
    reason,
    message,
    summary: `failed to get ${subject} metric value: ${message}`,
  });
  const resource = spec.resource ?? spec.containerResource;
  if (resource !== undefined) {
    const subject = spec.containerResource === undefined ? `${resource.name} resource` : `${spec.containerResource.container} container`;
    return failure(
      subject,
      `failed to get ${resource.name} ${resource.target.averageValue === undefined ? "utilization" : "usage"}: ${cause}`,
    );
  }
  if (spec.pods !== undefined) return failure("pods", cause);
  const { metric } = spec.object ?? spec.external ?? {};
  if (spec.object !== undefined)
    return { ...failure("object", isShared(spec) ? `failed to get ${metric?.name} object metric: ${cause}` : cause), message: cause };
  const asked = isShared(spec) ? `${metric?.name} external metric` : `external metric ${metric?.name}`;
  return { ...failure(`${metric?.name} external`, `failed to get ${asked}: ${cause}`), message: cause };
}

function proposalOf(spec: autoscalingv2.MetricSpec, reading: Exclude<Reading, { error: string }>, question: MetricQuestion): Proposal {
  const resource = spec.resource ?? spec.containerResource;
  if (resource !== undefined) {
    const container = spec.containerResource?.container;
    const { replicas, current } = proposeForResource(resource, container, samplesOf(reading), question);
    const source = { name: resource.name, current, ...(container !== undefined && { container }) };
    const key = container === undefined ? "resource" : "containerResource";
    const status = { type: spec.type, [key]: source } as autoscalingv2.MetricStatus;
    const of = container === undefined || current.averageUtilization === undefined ? "" : "container ";
    return {
      replicas,
      status,
      name: `${resource.name} ${of}resource${current.averageUtilization === undefined ? "" : " utilization (percentage of request)"}`,
    };
  }
  if (spec.pods !== undefined) {
    const { metric, target } = spec.pods;
    const wanted = milliOf(target.averageValue);
    const pods: PodsQuestion = { ...question, samples: samplesOf(reading), isCPU: false };
    const replicas = replicasForPods(pods, averageMeasure(wanted));
    const current = { averageValue: textOf(averageOf(countedValues(pods))) };
    return { replicas, name: `pods metric ${metric.name}`, status: { type: spec.type, pods: { metric, current } } };
  }
  const { metric, target } = spec.object ?? spec.external ?? { metric: { name: "" }, target: { type: "" } };
  const total = "total" in reading ? reading.total : 0;
  const replicas = isShared(spec)
    ? replicasForShare(total, milliOf(target.averageValue), question.statusReplicas, question.tolerance)
    : replicasForTotal(total / milliOf(target.value), question);
  const current = isShared(spec)
    ? { averageValue: textOf(Math.ceil(total / Math.max(1, question.statusReplicas))) }
    : { value: textOf(total) };
  const external = `external metric ${metric.name}(${formatSelectorStruct("selector" in metric ? metric.selector : undefined)})`;
  if (spec.object !== undefined) {
    const { describedObject } = spec.object;
    // Upstream calls an object's average an external metric.
    const name = isShared(spec) ? external : `${describedObject.kind} metric ${metric.name}`;
    return { replicas, name, status: { type: spec.type, object: { metric, describedObject, current } } };
  }
  return { replicas, name: external, status: { type: spec.type, external: { metric, current } } };
}

function proposeForResource(
  { name, target }: autoscalingv2.ResourceMetricSource,
  container: string | undefined,
  samples: ReadonlyMap<string, Sample>,
  question: MetricQuestion,
): { readonly replicas: number; readonly current: autoscalingv2.MetricValueStatus } {
  const pods: PodsQuestion = { ...question, samples, isCPU: name === "cpu" };
  const counted = countedValues(pods);
  const format = name === "memory" && hasChange("autoscalerReportsBinaryMemory", question.emulation) ? "BinarySI" : "DecimalSI";
  const shown = (values: ReadonlyMap<string, number>): string => textOf(averageOf(values), format);
  if (target.averageValue !== undefined)
    return { replicas: replicasForPods(pods, averageMeasure(milliOf(target.averageValue))), current: { averageValue: shown(counted) } };
  const percentage = target.averageUtilization;
  if (percentage === undefined)
    throw new Error("invalid resource metric source: neither an average utilization target nor an average value (usage) target was set");
  const requests = requestsOf(question.pods, name, container, question.emulation);
  const ofKnownPods = (values: ReadonlyMap<string, number>): Map<string, number> =>
    new Map([...values].filter(([pod]) => requests.has(pod)));
  const utilization = (values: ReadonlyMap<string, number>): number => {
    const requested = [...values.keys()].reduce((sum, pod) => sum + (requests.get(pod) ?? 0), 0);
    if (requested === 0) throw new Error("no metrics returned matched known pods");
    return Math.floor((sumOf(ofKnownPods(values).values()) * 100) / requested);
  };
  const replicas = replicasForPods(pods, {
    ratioOf: (values) => utilization(values) / percentage,
    missingOnScaleDown: (pod) => Math.floor(((requests.get(pod) ?? 0) * Math.max(100, percentage)) / 100),
  });
  return { replicas, current: { averageUtilization: utilization(counted), averageValue: shown(ofKnownPods(counted)) } };
}

function samplesOf(reading: Exclude<Reading, { error: string }>): ReadonlyMap<string, Sample> {
  return "samples" in reading ? reading.samples : new Map();
}

function averageMeasure(target: number): Measure {
  return { ratioOf: (values) => averageOf(values) / target, missingOnScaleDown: () => target };
}

function averageOf(values: ReadonlyMap<string, number>): number {
  return Math.trunc(sumOf(values.values()) / values.size);
}

function sumOf(values: Iterable<number>): number {
  return [...values].reduce((sum, value) => sum + value, 0);
}

export function milliOf(text: string | undefined): number {
  return Quantity.parse(text ?? "0").milliValue();
}

function textOf(milli: number, format: "DecimalSI" | "BinarySI" = "DecimalSI"): string {
  return Quantity.ofMilli(Math.round(milli), format).toString();
}

/** The controller's own, unless the behaviour names another. */
export function toleranceOf(behavior: autoscalingv2.HorizontalPodAutoscalerBehavior | undefined, byDefault: number): Tolerance {
  const read = (rules: autoscalingv2.HPAScalingRules | undefined): number =>
    rules?.tolerance === undefined ? byDefault : Quantity.parse(rules.tolerance).toNumber();
  return { up: read(behavior?.scaleUp), down: read(behavior?.scaleDown) };
}
