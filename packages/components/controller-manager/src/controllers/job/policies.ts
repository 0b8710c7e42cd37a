// What a Job's own rules say: which failures count, and which successes are enough. Pure.
// Source: pkg/controller/job/pod_failure_policy.go, success_policy.go.
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { IndexSet } from "./indexes.js";

export interface FailureVerdict {
  /** Undefined: no rule speaks of this pod. */
  readonly action: batchv1.PodFailurePolicyAction | undefined;
  /** Towards the back-off limits. */
  readonly isCounted: boolean;
  /** Why the whole job fails. */
  readonly jobFailure?: string;
}

export function judgeFailure({ spec }: batchv1.Job, pod: corev1.Pod): FailureVerdict {
  for (const [position, rule] of (spec?.podFailurePolicy?.rules ?? []).entries()) {
    const found = findMatch(rule, pod);
    if (found === undefined) continue;
    const { action } = rule;
    if (action === "Ignore") return { action, isCounted: false };
    if (action === "FailJob") return { action, isCounted: true, jobFailure: `${found} matching ${action} rule at index ${position}` };
    return { action, isCounted: true };
  }
  return { action: undefined, isCounted: true };
}

function findMatch(rule: batchv1.PodFailurePolicyRule, { metadata, status }: corev1.Pod): string | undefined {
  const name = `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;
  if (rule.onExitCodes !== undefined) {
    const { containerName, operator, values } = rule.onExitCodes;
    const container = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].find((candidate) => {
      const code = candidate.state?.terminated?.exitCode ?? 0;
      return code !== 0 && (containerName ?? candidate.name) === candidate.name && values.includes(code) === (operator === "In");
    });
    return container && `Container ${container.name} for pod ${name} failed with exit code ${container.state?.terminated?.exitCode ?? 0}`;
  }
  const condition = status?.conditions?.find(({ type, status }) =>
    rule.onPodConditions?.some((pattern) => pattern.type === type && (pattern.status ?? "True") === status),
  );
  return condition && `Pod ${name} has condition ${condition.type}`;
}

/** The text of the success that the policy sees in these indexes. */
export function findPolicySuccess({ spec }: batchv1.Job, succeeded: IndexSet): string | undefined {
  if (succeeded.size === 0) return undefined;
  const position = (spec?.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount }) => {
    if (succeededIndexes === undefined) return succeededCount !== undefined && succeeded.size >= succeededCount;
    const wanted = IndexSet.parse(succeededIndexes, spec?.completions ?? 0);
    const common = wanted.countCommon(succeeded);
    return wanted.size > 0 && (common === wanted.size || (succeededCount !== undefined && common >= succeededCount));
  });
  return position < 0 ? undefined : `Matched rules at index ${position}`;
}
