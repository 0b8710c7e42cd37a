// Matching a pod's node selector and node affinity terms against nodes, and tolerations against taints: one rule for the scheduler,
// the kubelet that admits the pod, and the DaemonSets that choose their nodes. Upstream: component-helpers scheduling/corev1.
import { newRequirement, type RequirementOperator, Selector, SelectorError } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";

export interface SelectableNode {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

interface ParsedTerm {
  readonly selector: Selector;
  readonly problems: readonly string[];
}

const operators: Readonly<Record<corev1.NodeSelectorOperator, RequirementOperator>> = {
  In: "in",
  NotIn: "notin",
  Exists: "exists",
  DoesNotExist: "!",
  Gt: "gt",
  Lt: "lt",
};

const parsedTerms = new WeakMap<object, ParsedTerm>();

/** The API server accepts expressions that do not parse, such as `Gt 1.5`. A term with one selects nothing. */
function parse(expressions: readonly corev1.NodeSelectorRequirement[]): ParsedTerm {
  return getOrInsert(parsedTerms, expressions, () => {
    const problems: string[] = [];
    const requirements = expressions.flatMap(({ key = "", operator, values = [] }, position) => {
      try {
        if (!operators[operator]) throw new SelectorError("OPERATOR", `operator: Unsupported value: "${operator}"`);
        return newRequirement(key, operators[operator], values);
      } catch (error) {
        problems.push(...[(error as SelectorError).problems].flat().map((problem) => `matchExpressions[${position}].${problem}`));
        return [];
      }
    });
    return { problems, selector: problems.length > 0 ? Selector.nothing : Selector.of(requirements) };
  });
}

/** Why some of the terms in the list at `path` do not parse. Undefined: all do. */
export function termsError(terms: readonly (corev1.NodeSelectorTerm | undefined)[] = [], path = ""): string | undefined {
  const problems = terms.flatMap((term, position) =>
    term?.matchExpressions ? parse(term.matchExpressions).problems.map((problem) => `${path}[${position}].${problem}`) : [],
  );
  return problems.length > 0 ? new SelectorError("PARSE", problems).message : undefined;
}

export function matchesNodeSelectorTerm({ matchExpressions, matchFields = [] }: corev1.NodeSelectorTerm, node: SelectableNode): boolean {
  // An empty term selects nothing.
  return (
    (matchExpressions?.length ? parse(matchExpressions).selector.matches(node.labels) : matchFields.length > 0) &&
    matchFields.every(
      ({ key, operator, values = [] }) => key === "metadata.name" && operator === (values.includes(node.name) ? "In" : "NotIn"),
    )
  );
}

/** Whether the nodeSelector and the required node affinity admit the node. */
export function matchesRequiredAffinity(spec: Pick<corev1.PodSpec, "nodeSelector" | "affinity">, node: SelectableNode): boolean {
  if (!Object.entries(spec.nodeSelector ?? {}).every(([key, value]) => node.labels[key] === value)) return false;
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return required === undefined || (required.nodeSelectorTerms ?? []).some((term) => matchesNodeSelectorTerm(term, node));
}

/** An empty key or effect matches every taint. Lt and Gt never match: their feature gate is off. Source: Toleration.ToleratesTaint. */
export function tolerates(
  toleration: corev1.Toleration | resourcev1.DeviceToleration,
  taint: corev1.Taint | resourcev1.DeviceTaint,
): boolean {
  if (toleration.effect && toleration.effect !== taint.effect) return false;
  if (toleration.key && toleration.key !== taint.key) return false;
  const operator = toleration.operator || "Equal";
  return operator === "Exists" || (operator === "Equal" && (toleration.value ?? "") === (taint.value ?? ""));
}

/** The first taint of the given effects that nothing tolerates. */
export function findUntolerated(
  taints: readonly corev1.Taint[],
  tolerations: readonly corev1.Toleration[],
  effects: readonly string[],
): corev1.Taint | undefined {
  return taints.find((taint) => effects.includes(taint.effect ?? "") && !tolerations.some((toleration) => tolerates(toleration, taint)));
}
