// From what metrics ask for to what is done now: windows, rates and limits. Pure.
// Source: pkg/controller/podautoscaler/horizontal.go normalizeDesiredReplicas and what it calls.
import type { autoscalingv2 } from "@lenj/proto/k8s";

export interface Recommendation {
  readonly replicas: number;
  readonly atMs: number;
}

/** Positive: pods that were added. */
export interface Rescale {
  readonly change: number;
  readonly atMs: number;
}

export interface History {
  readonly recommendations: readonly Recommendation[];
  readonly rescales: readonly Rescale[];
}

export interface Reason {
  readonly isLimited: boolean;
  readonly reason: string;
  readonly message: string;
}

export interface Normalized {
  readonly replicas: number;
  readonly ability: Omit<Reason, "isLimited">;
  readonly limit: Reason;
}

export interface Wish {
  readonly current: number;
  readonly wanted: number;
  readonly min: number;
  readonly max: number;
  readonly behavior: autoscalingv2.HorizontalPodAutoscalerBehavior | undefined;
  readonly history: History;
  /** For scaling down where no behaviour says another. */
  readonly downscaleStabilizationMs: number;
  readonly nowMs: number;
}

export function normalize(wish: Wish): Normalized {
  const stabilized = wish.behavior === undefined ? stabilizeDown(wish) : stabilize(wish);
  const isHeld = stabilized !== wish.wanted;
  const isGrowing = wish.behavior !== undefined && wish.wanted >= wish.current;
  const ability = !isHeld
    ? { reason: "ReadyForNewScale", message: "recommended size matches current size" }
    : isGrowing
      ? {
          reason: "ScaleUpStabilized",
          message: "recent recommendations were lower than current one, applying the lowest recent recommendation",
        }
      : {
          reason: "ScaleDownStabilized",
          message: "recent recommendations were higher than current one, applying the highest recent recommendation",
        };
  return { ability, ...limit({ ...wish, wanted: stabilized }) };
}

function stabilizeDown({ wanted, history, downscaleStabilizationMs, nowMs }: Wish): number {
  const recent = history.recommendations.filter(({ atMs }) => atMs >= nowMs - downscaleStabilizationMs);
  return Math.max(wanted, ...recent.map(({ replicas }) => replicas));
}

function stabilize({ current, wanted, behavior, history, downscaleStabilizationMs, nowMs }: Wish): number {
  const within = (windowMs: number): number[] =>
    history.recommendations.filter(({ atMs }) => atMs > nowMs - windowMs).map(({ replicas }) => replicas);
  const upMs = (behavior?.scaleUp?.stabilizationWindowSeconds ?? 0) * 1000;
  const downMs = (behavior?.scaleDown?.stabilizationWindowSeconds ?? downscaleStabilizationMs / 1000) * 1000;
  const lowest = Math.min(wanted, ...within(upMs));
  const highest = Math.max(wanted, ...within(downMs));
  return Math.min(Math.max(current, lowest), highest);
}

const texts = {
  ScaleUpLimit: "the desired replica count is increasing faster than the maximum scale rate",
  ScaleDownLimit: "the desired replica count is decreasing faster than the maximum scale rate",
  TooManyReplicas: "the desired replica count is more than the maximum replica count",
  TooFewReplicas: "the desired replica count is less than the minimum replica count",
} as const;

function limit(wish: Wish): { readonly replicas: number; readonly limit: Reason } {
  const { current, wanted, min, max, behavior } = wish;
  const limited = (replicas: number, reason: keyof typeof texts) => ({
    replicas,
    limit: { isLimited: true, reason, message: texts[reason] },
  });
  const fastest = behavior === undefined ? Math.max(2 * current, 4) : Math.max(current, rateLimit(wish, behavior.scaleUp, 1));
  const isUp = behavior === undefined || wanted > current;
  if (isUp && wanted > Math.min(max, fastest)) return max > fastest ? limited(fastest, "ScaleUpLimit") : limited(max, "TooManyReplicas");
  const slowest = behavior === undefined || wanted >= current ? min : Math.min(current, rateLimit(wish, behavior.scaleDown, -1));
  if (wanted < Math.max(min, slowest)) return min < slowest ? limited(slowest, "ScaleDownLimit") : limited(min, "TooFewReplicas");
  const message = "the desired count is within the acceptable range";
  return { replicas: wanted, limit: { isLimited: false, reason: "DesiredWithinRange", message } };
}

/** How far the rules let the number go in one direction. */
function rateLimit({ current, history, nowMs }: Wish, rules: autoscalingv2.HPAScalingRules | undefined, sign: 1 | -1): number {
  if (rules?.selectPolicy === "Disabled") return current;
  const proposals = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const recent = history.rescales.filter(({ atMs }) => atMs > nowMs - periodSeconds * 1000);
    const before = current - recent.reduce((sum, { change }) => sum + change, 0);
    if (type === "Pods") return before + sign * value;
    // Rounded up, or a small target would never grow.
    return sign > 0 ? Math.ceil(before * (1 + value / 100)) : Math.floor(before * (1 - value / 100));
  });
  if (proposals.length === 0) return sign > 0 ? Number.MAX_SAFE_INTEGER : 0;
  const isWide = rules?.selectPolicy !== "Min";
  return isWide === sign > 0 ? Math.max(...proposals) : Math.min(...proposals);
}
