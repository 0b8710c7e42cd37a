import type { autoscalingv2 } from "@lenj/proto/k8s";
import { horizontalPodAutoscaler } from "./index.js";

const metric = { name: "requests" };
const describedObject = { kind: "Service", name: "web" };
const shared = { type: "AverageValue", averageValue: "10" } as const;
const whole = { type: "Value", value: "100" } as const;

it.each<[string, autoscalingv2.MetricSpec, autoscalingv2.MetricStatus | undefined]>([
  ["7/10", { type: "Pods", pods: { metric, target: shared } }, { type: "Pods", pods: { metric, current: { averageValue: "7" } } }],
  [
    "70/100",
    { type: "Object", object: { metric, describedObject, target: whole } },
    { type: "Object", object: { metric, describedObject, current: { value: "70" } } },
  ],
  [
    "7/10 (avg)",
    { type: "External", external: { metric, target: shared } },
    { type: "External", external: { metric, current: { averageValue: "7" } } },
  ],
  ["<unknown>/100", { type: "External", external: { metric, target: whole } }, undefined],
])("the table shows a target as %s", (text, wanted, shown) => {
  const autoscaler: autoscalingv2.HorizontalPodAutoscaler = {
    spec: { scaleTargetRef: describedObject, maxReplicas: 3, metrics: [wanted] },
    status: { desiredReplicas: 1, currentMetrics: shown === undefined ? [] : [shown] },
  };
  expect(horizontalPodAutoscaler.table?.row(autoscaler as never, 0)[2]).toBe(text);
});
