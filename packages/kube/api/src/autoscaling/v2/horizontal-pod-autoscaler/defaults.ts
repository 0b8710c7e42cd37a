import type { autoscalingv2 } from "@lenj/proto/k8s";
import { dropAnnotations } from "../../../validation/json-annotation.js";

type Rules = autoscalingv2.HPAScalingRules;

const percentEachPeriod = { type: "Percent", value: 100, periodSeconds: 15 } as const;
const scaleUpRules: Rules = {
  stabilizationWindowSeconds: 0,
  selectPolicy: "Max",
  policies: [{ type: "Pods", value: 4, periodSeconds: 15 }, percentEachPeriod],
};
/** Without a window of its own it waits as long as the controller is told to. */
const scaleDownRules: Rules = { selectPolicy: "Max", policies: [percentEachPeriod] };

/** The annotations in which v1 carries the fields that it lacks. */
const fieldsOfV1 = /^autoscaling\.alpha\.kubernetes\.io\/(metrics|current-metrics|conditions|behavior|scale-(up|down)-tolerance)$/;

/** Source: pkg/apis/autoscaling/v2/defaults.go. */
export function setDefaults({ metadata, spec }: autoscalingv2.HorizontalPodAutoscaler): void {
  dropAnnotations(metadata, fieldsOfV1);
  if (spec === undefined) return;
  spec.minReplicas ??= 1;
  if ((spec.metrics ?? []).length === 0)
    spec.metrics = [{ type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 80 } } }];
  if (spec.behavior !== undefined)
    spec.behavior = {
      scaleUp: completed(spec.behavior.scaleUp, scaleUpRules),
      scaleDown: completed(spec.behavior.scaleDown, scaleDownRules),
    };
}

function completed(rules: Rules | undefined, defaults: Rules): Rules {
  const all = { ...defaults, ...rules };
  return { ...all, ...(all.policies && { policies: all.policies.map((policy) => ({ ...policy })) }) };
}
