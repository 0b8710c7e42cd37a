// The annotation that carries an autoscaler's behavior names fields as Go does, with capitals, and shows absent ones as null.
import { attempt, capitalize } from "@lenj/base";
import type { autoscalingv2 } from "@lenj/proto/k8s";

type Behavior = autoscalingv2.HorizontalPodAutoscalerBehavior;

const rulesFields = ["stabilizationWindowSeconds", "selectPolicy", "policies", "tolerance"] as const;
const policyFields = ["type", "value", "periodSeconds"] as const;

export function behaviorToText({ scaleUp, scaleDown }: Behavior): string {
  return JSON.stringify({ ScaleUp: rulesToGo(scaleUp), ScaleDown: rulesToGo(scaleDown) });
}

/** Undefined for text that is no behavior, or an empty one. */
export function behaviorFromText(text: string | undefined): Behavior | undefined {
  if (text === undefined) return undefined;
  return attempt(() => {
    const behavior = lowered(JSON.parse(text)) as Behavior;
    return typeof behavior === "object" && Object.keys(behavior).length > 0 ? behavior : undefined;
  });
}

function rulesToGo(rules: autoscalingv2.HPAScalingRules | undefined): object | null {
  if (rules === undefined) return null;
  const policies = rules.policies?.map((policy) => Object.fromEntries(policyFields.map((name) => [capitalize(name), policy[name]])));
  const all = { ...rules, policies };
  return Object.fromEntries(rulesFields.map((name) => [capitalize(name), all[name] ?? null]));
}

/** Go reads field names in any case; absent values were written as null. */
function lowered(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(lowered);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(entries.map(([name, field]) => [name.charAt(0).toLowerCase() + name.slice(1), lowered(field)]));
}
