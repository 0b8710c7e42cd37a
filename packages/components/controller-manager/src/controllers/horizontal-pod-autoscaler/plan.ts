// What a HorizontalPodAutoscaler does next: the number of pods its target should have, and why. Pure.
// Source: pkg/controller/podautoscaler/horizontal.go reconcileAutoscaler.

import { formatTime } from "@lenj/apimachinery";
import type { GroupVersionResource } from "@lenj/client";
import { type Emulation, hasChange, isGateOn } from "@lenj/component-base/emulation";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { autoscalingv1, autoscalingv2, corev1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";
import { type History, normalize } from "./behavior.js";
import { type MetricFailure, type Proposal, propose, type Reading, toleranceOf } from "./metrics.js";

export interface AutoscalerSettings {
  readonly syncPeriodMs: number;
  readonly tolerance: number;
  readonly downscaleStabilizationMs: number;
  readonly cpuInitializationMs: number;
  readonly initialReadinessMs: number;
  readonly emulation: Emulation;
}

export type ScaleTarget = { readonly error: string } | { readonly scale: autoscalingv1.Scale; readonly resource: GroupVersionResource };

export interface ObservedAutoscaler {
  readonly object: autoscalingv2.HorizontalPodAutoscaler;
  readonly target: ScaleTarget;
  /** Why the target's selector cannot be parsed. */
  readonly selectorError?: string | undefined;
  /** Of the target. */
  readonly pods: readonly corev1.Pod[];
  /** Names of other autoscalers that count the same pods. */
  readonly rivals: readonly string[];
  /** One for each metric of the spec. */
  readonly readings: readonly Reading[];
  readonly history: History;
  readonly settings: AutoscalerSettings;
  readonly nowMs: number;
}

export interface AutoscalerPlan extends Plan {
  /** What metrics ask for, to be remembered. */
  readonly recommendation?: number;
  /** Pods added (or taken away), once the plan is through. */
  readonly rescale?: number;
}

type Status = autoscalingv2.HorizontalPodAutoscalerStatus;
type Condition = Pick<autoscalingv2.HorizontalPodAutoscalerCondition, "type" | "status" | "reason" | "message">;

interface Choice {
  readonly replicas: number;
  readonly why: string;
  readonly conditions: readonly Condition[];
  readonly metrics: readonly autoscalingv2.MetricStatus[];
  readonly events: readonly PlannedEvent[];
  readonly recommendation?: number;
  /** The metrics gave no number: `desiredReplicas` stays as it is. */
  readonly isUndecided?: boolean;
}

export function planAutoscaler(observed: ObservedAutoscaler): AutoscalerPlan {
  const { object, target, settings, nowMs } = observed;
  const again = { requeueAfterMs: settings.syncPeriodMs };
  const known = object.status?.conditions ?? [];
  const statusWith = (conditions: readonly Condition[], next: Partial<Status> = {}, kept = known): Status => ({
    ...object.status,
    desiredReplicas: object.status?.desiredReplicas ?? 0,
    ...next,
    conditions: mergeConditions(kept, conditions, nowMs),
  });
  if ("error" in target) {
    const message = `the HPA controller was unable to get the target's current scale: ${target.error}`;
    return {
      ...again,
      events: [warning("FailedGetScale", target.error)],
      status: () => statusWith([{ type: "AbleToScale", status: "False", reason: "FailedGetScale", message }]),
    };
  }
  const current = target.scale.spec?.replicas ?? 0;
  const choice = chooseFixed(observed, current) ?? chooseByMetrics(observed, current);
  const able = ableToScale("SucceededGetScale", "the HPA controller was able to get the target's current scale");
  const change = choice.replicas - current;
  const actions = change === 0 ? [] : [rescaling(target.scale, target.resource, choice)];
  return {
    ...again,
    actions,
    events: choice.events,
    ...(choice.recommendation !== undefined && { recommendation: choice.recommendation }),
    ...(change !== 0 && { rescale: change }),
    status: (failure) => {
      // An autoscaler has a generation only with the gate HPAGeneration.
      const common = { currentReplicas: current, currentMetrics: [...choice.metrics], observedGeneration: object.metadata?.generation };
      if (failure !== undefined) {
        const message = `the HPA controller was unable to update the target scale: ${failure.error.message}`;
        const unable = { type: "AbleToScale", status: "False", reason: "FailedUpdateScale", message } as const;
        return statusWith([able, ...choice.conditions, unable], common);
      }
      const done = ableToScale("SucceededRescale", `the HPA controller was able to update the target scale to ${choice.replicas}`);
      const forgetsZero = (change !== 0 || current === 0) && !isGateOn("HPAScaleToZero", settings.emulation);
      const kept = known.filter(({ type }) => !forgetsZero || type !== "ScaledToZero");
      return statusWith(
        [able, ...choice.conditions, ...(change === 0 ? [] : [done, ...scaledToZero(observed, choice.replicas)])],
        {
          ...common,
          ...(choice.isUndecided !== true && { desiredReplicas: choice.replicas }),
          ...(change !== 0 && { lastScaleTime: formatTime(nowMs) }),
        },
        kept,
      );
    },
  };
}

const hasMetricWithoutPods = ({ spec }: autoscalingv2.HorizontalPodAutoscaler): boolean =>
  (spec?.metrics ?? []).some(({ type }) => type === "Object" || type === "External");

/** This condition tells the autoscaler's own zero from one that a user set to pause it. */
function scaledToZero({ settings: { emulation } }: ObservedAutoscaler, replicas: number): Condition[] {
  if (!isGateOn("HPAScaleToZero", emulation) || !hasChange("autoscalerMarksItsOwnZero", emulation)) return [];
  const [status, reason, did] =
    replicas === 0 ? (["True", "ScaledToZero", "scaled"] as const) : (["False", "NotScaledToZero", "did not scale"] as const);
  return [{ type: "ScaledToZero", status, reason, message: `the HPA controller ${did} the workload to zero` }];
}

type Configured = Pick<ObservedAutoscaler, "object" | "settings">;

function mayLeaveZero({ object, settings: { emulation } }: Configured, min: number): boolean {
  if (!hasChange("autoscalerMarksItsOwnZero", emulation)) return min === 0;
  const isOwnZero = (object.status?.conditions ?? []).some(({ type, status }) => type === "ScaledToZero" && status === "True");
  return isGateOn("HPAScaleToZero", emulation) && isOwnZero && (min !== 0 || hasMetricWithoutPods(object));
}

export const needsMetrics = (observed: Configured, current: number): boolean => chooseFixed(observed, current) === undefined;

/** For a target that is switched off or out of bounds. */
function chooseFixed(observed: Configured, current: number): Choice | undefined {
  const { spec } = observed.object;
  const [min, max] = [spec?.minReplicas ?? 1, spec?.maxReplicas ?? 1];
  const fixed = (replicas: number, why: string, conditions: readonly Condition[] = []): Choice => ({
    replicas,
    why,
    conditions,
    events: [],
    metrics: [],
  });
  if (current === 0 && !mayLeaveZero(observed, min)) {
    const message = "scaling is disabled since the replica count of the target is zero";
    return fixed(0, "", [{ type: "ScalingActive", status: "False", reason: "ScalingDisabled", message }]);
  }
  if (current > max) return fixed(max, "Current number of replicas above Spec.MaxReplicas");
  if (current > 0 && current < min) return fixed(min, "Current number of replicas below Spec.MinReplicas");
  return undefined;
}

function chooseByMetrics(observed: ObservedAutoscaler, current: number): Choice {
  const { object, target, pods, rivals, readings, history, settings, nowMs } = observed;
  const { metrics = [], behavior, minReplicas: min = 1, maxReplicas: max = 1 } = object.spec ?? {};
  const scale = "scale" in target ? target.scale : undefined;
  const inactive = (reason: string, message: string, events: readonly PlannedEvent[], statuses: Choice["metrics"] = []): Choice => ({
    replicas: current,
    why: "",
    isUndecided: true,
    conditions: [{ type: "ScalingActive", status: "False", reason, message }],
    metrics: statuses,
    events,
  });
  if (!scale?.status?.selector)
    return inactive("InvalidSelector", "the HPA target's scale is missing a selector", [
      warning("SelectorRequired", "selector is required"),
      warning("FailedComputeMetricsReplicas", "selector is required"),
    ]);
  const refused = (reason: string, message: string): Choice =>
    inactive(reason, message, [warning(reason, message), warning("FailedComputeMetricsReplicas", message)]);
  if (observed.selectorError !== undefined)
    return refused("InvalidSelector", `couldn't convert selector into a corresponding internal selector object: ${observed.selectorError}`);
  if (rivals.length > 0) {
    const owners = hasChange("autoscalerMessagesAreReworded", settings.emulation)
      ? `more than one HPA (e.g. [${rivals.slice(0, 2).join(" ")}])`
      : `multiple HPAs: [${rivals.join(" ")}]`;
    return refused("AmbiguousSelector", `pods by selector ${scale.status.selector} are controlled by ${owners}`);
  }
  const answers = metrics.map((metric, position) =>
    propose(metric, readings[position] ?? { error: "no metrics returned" }, {
      pods,
      currentReplicas: current,
      statusReplicas: scale.status?.replicas ?? current,
      emulation: settings.emulation,
      tolerance: toleranceOf(behavior, settings.tolerance),
      initializationMs: settings.cpuInitializationMs,
      initialReadinessMs: settings.initialReadinessMs,
      nowMs,
    }),
  );
  const proposals = answers.filter((answer): answer is Proposal => "replicas" in answer);
  const failures = answers.filter((answer): answer is MetricFailure => !("replicas" in answer));
  const best = proposals.reduce<Proposal | undefined>(
    (most, next) => (!most?.replicas || next.replicas > most.replicas ? next : most),
    undefined,
  );
  // kubectl pairs them with the spec by position: one that failed leaves an empty place.
  const statuses = answers.map((answer) => ("status" in answer ? answer.status : ({ type: "" } as unknown as autoscalingv2.MetricStatus)));
  const events = failures.map(({ reason, message }) => warning(reason, message));
  const [failure] = failures;
  // Part of the metrics is enough to grow by, not to shrink by.
  if (failure !== undefined && (best === undefined || best.replicas < current)) {
    const summary = `invalid metrics (${failures.length} invalid out of ${metrics.length}), first error is: ${failure.summary}`;
    return inactive(
      failure.reason,
      `the HPA was unable to compute the replica count: ${failure.message}`,
      [...events, warning("FailedComputeMetricsReplicas", summary)],
      statuses,
    );
  }
  const wanted = best?.replicas ?? current;
  const { replicas, ability, limit } = normalize({
    current,
    wanted,
    min,
    max,
    behavior,
    history,
    nowMs,
    downscaleStabilizationMs: settings.downscaleStabilizationMs,
  });
  const message = `the HPA was able to successfully calculate a replica count from ${best?.name ?? ""}`;
  const held = replicas < min ? "Current number of replicas below Spec.MinReplicas" : "";
  return {
    replicas: Math.max(replicas, min),
    why: wanted > current ? `${best?.name ?? ""} above target` : wanted < current ? "All metrics below target" : held,
    conditions: [
      ableToScale(ability.reason, ability.message),
      { type: "ScalingActive", status: "True", reason: "ValidMetricFound", message },
      { type: "ScalingLimited", status: limit.isLimited ? "True" : "False", reason: limit.reason, message: limit.message },
    ],
    metrics: statuses,
    events,
    recommendation: wanted,
  };
}

function rescaling(scale: autoscalingv1.Scale, resource: GroupVersionResource, { replicas, why }: Choice): Action {
  const text = `New size: ${replicas}; reason: ${why}`;
  return {
    verb: "update",
    resource,
    subresource: "scale",
    // Without a version, as upstream repeats the update after each conflict.
    object: changed(scale, { metadata: { resourceVersion: null }, spec: { replicas } }),
    because: why || "recent recommendations differ from the current size",
    report: { done: { reason: "SuccessfulRescale", message: text }, failed: { reason: "FailedRescale", text: `${text}; error: ` } },
  };
}

const warning = (reason: string, message: string): PlannedEvent => ({ type: "Warning", reason, message });
const ableToScale = (reason: string, message: string): Condition => ({ type: "AbleToScale", status: "True", reason, message });

/** Later ones win; a time changes only with the status. */
function mergeConditions(
  known: readonly autoscalingv2.HorizontalPodAutoscalerCondition[],
  next: readonly Condition[],
  nowMs: number,
): autoscalingv2.HorizontalPodAutoscalerCondition[] {
  const merged = new Map(known.map((condition) => [condition.type, condition]));
  for (const condition of next) {
    const before = merged.get(condition.type);
    const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : formatTime(nowMs);
    merged.set(condition.type, { ...condition, lastTransitionTime });
  }
  return [...merged.values()];
}
