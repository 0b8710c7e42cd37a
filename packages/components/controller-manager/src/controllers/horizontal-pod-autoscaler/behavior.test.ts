import type { autoscalingv2 } from "@lenj/proto/k8s";
import { type History, normalize, type Wish } from "./behavior.js";

const nowMs = Date.parse("2026-01-01T12:00:00Z");
const noHistory: History = { recommendations: [], rescales: [] };

describe("normalize()", () => {
  const wish = (over: Partial<Wish>): Wish => ({
    current: 10,
    wanted: 10,
    min: 1,
    max: 100,
    behavior: undefined,
    history: noHistory,
    downscaleStabilizationMs: 300_000,
    nowMs,
    ...over,
  });
  const rules = (over: autoscalingv2.HPAScalingRules): autoscalingv2.HPAScalingRules => ({ selectPolicy: "Max", ...over });
  const asked = (replicas: number, secondsBefore: number) => ({ replicas, atMs: nowMs - secondsBefore * 1000 });

  it.each<[string, Partial<Wish>, number, string]>([
    ["goes straight to what is wanted", { wanted: 14 }, 14, "DesiredWithinRange"],
    ["at most doubles", { wanted: 50 }, 20, "ScaleUpLimit"],
    ["keeps to the maximum", { wanted: 50, max: 12 }, 12, "TooManyReplicas"],
    ["keeps to the minimum", { wanted: 1, min: 3 }, 3, "TooFewReplicas"],
    [
      "keeps the highest number of the last five minutes",
      { wanted: 2, history: { recommendations: [asked(9, 400), asked(7, 200)], rescales: [] } },
      7,
      "DesiredWithinRange",
    ],
    [
      "adds as many pods a minute as the rules let it",
      {
        wanted: 50,
        behavior: { scaleUp: rules({ policies: [{ type: "Pods", value: 4, periodSeconds: 60 }] }), scaleDown: rules({}) },
        history: { recommendations: [], rescales: [{ change: 3, atMs: nowMs - 30_000 }] },
      },
      11,
      "ScaleUpLimit",
    ],
    [
      "takes the smaller step of two",
      {
        wanted: 1,
        behavior: {
          scaleDown: rules({
            selectPolicy: "Min",
            stabilizationWindowSeconds: 0,
            policies: [
              { type: "Percent", value: 50, periodSeconds: 60 },
              { type: "Pods", value: 2, periodSeconds: 60 },
            ],
          }),
        },
      },
      8,
      "ScaleDownLimit",
    ],
    [
      "never shrinks where that is switched off",
      { wanted: 1, behavior: { scaleDown: rules({ selectPolicy: "Disabled", stabilizationWindowSeconds: 0 }) } },
      10,
      "ScaleDownLimit",
    ],
    [
      "grows only by what was wanted all the time",
      {
        wanted: 30,
        behavior: { scaleUp: rules({ stabilizationWindowSeconds: 60 }) },
        history: { recommendations: [asked(12, 30)], rescales: [] },
      },
      12,
      "DesiredWithinRange",
    ],
  ])("%s", (_rule, over, replicas, reason) => {
    const { replicas: actual, limit } = normalize(wish(over));
    expect([actual, limit.reason]).toEqual([replicas, reason]);
  });
});
