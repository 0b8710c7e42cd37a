// Chaos Mesh's selectors and modes. Pure.
import { compileLabelSelector, escapeFieldValue, formatLabelSelector, type Labels } from "@lenj/apimachinery";
import type { Random } from "@lenj/base";
import type { Namespaced, SelectOptions } from "@lenj/client";
import { sample } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { listOf, mapOf, matching, object, oneOf, type Refuse, refine, text, type ValueOf } from "./fields.js";

export type Pod = Namespaced<corev1.Pod>;

export const objectName = matching("a name", /^[a-z0-9][a-z0-9.-]*$/);

const selectorFields = {
  namespaces: listOf(objectName),
  labelSelectors: mapOf(text),
  expressionSelectors: listOf(object({ key: text, operator: oneOf("In", "NotIn", "Exists", "DoesNotExist") }, { values: listOf(text) })),
  annotationSelectors: mapOf(text),
  fieldSelectors: mapOf(text),
  podPhaseSelectors: listOf(oneOf("Pending", "Running", "Succeeded", "Failed", "Unknown")),
  nodeSelectors: mapOf(text),
  nodes: listOf(objectName),
  pods: mapOf(listOf(objectName)),
};

const selector = refine(object({}, selectorFields), ({ labelSelectors, expressionSelectors, ...rest }, refuse) => {
  const labels = { matchLabels: labelSelectors, matchExpressions: expressionSelectors };
  try {
    compileLabelSelector(labels);
  } catch (error) {
    refuse(`has an invalid label selector: ${(error as Error).message}`);
  }
  return { ...rest, labelSelector: formatLabelSelector(labels).replace("<none>", "") };
});

export const selectionFields = { selector, mode: oneOf("one", "all", "fixed", "fixed-percent", "random-max-percent") };

export type Selector = ValueOf<typeof selector>;

export interface Selection {
  readonly selector: Selector;
  readonly mode: ValueOf<typeof selectionFields.mode>;
  readonly value?: string;
}

export function selectionOf({ selector, mode, value = "" }: Selection, refuse: Refuse): Selection {
  if (mode === "fixed" && !/^[1-9]\d*$/.test(value)) refuse("must be a number of pods for the mode fixed", "value");
  if (mode.endsWith("percent") && !/^([1-9]\d?|100)$/.test(value)) refuse(`must be from 1 to 100 for the mode ${mode}`, "value");
  return { selector, mode, value };
}

/** The lists that contain the selector's pods. `pods` overrides every other field. */
export function queriesOf({ pods = {}, namespaces = [], labelSelector, fieldSelectors = {} }: Selector, own: string): SelectOptions[] {
  if (Object.keys(pods).length > 0) return Object.keys(pods).map((namespace) => ({ namespace }));
  const fields = Object.entries(fieldSelectors).map(([field, value]) => `${field}=${escapeFieldValue(value)}`);
  return [...new Set(namespaces.length > 0 ? namespaces : [own])].map((namespace) => ({
    namespace,
    labelSelector,
    fieldSelector: fields.join(),
  }));
}

const includesAll = (actual: Labels | undefined, wanted: Labels = {}): boolean =>
  Object.entries(wanted).every(([key, value]) => actual?.[key] === value);

/** Applies what `queriesOf` cannot express. As upstream, that includes pods that are terminating or have completed. */
export function isSelected({ metadata, spec, status }: Pod, given: Selector, allNodes: readonly corev1.Node[]): boolean {
  const { pods = {}, podPhaseSelectors = [], nodes = [], nodeSelectors = {} } = given;
  if (Object.keys(pods).length > 0) return pods[metadata.namespace]?.includes(metadata.name) === true;
  const isInPhase = podPhaseSelectors.length === 0 || podPhaseSelectors.some((phase) => phase === status?.phase);
  const node = allNodes.find((one) => one.metadata?.name === spec?.nodeName);
  const byLabels = Object.keys(nodeSelectors).length > 0;
  // As upstream, a node counts if it is named or if its labels match.
  const isOnNode =
    (nodes.length === 0 && !byLabels) ||
    nodes.includes(spec?.nodeName ?? "") ||
    (byLabels && includesAll(node?.metadata?.labels, nodeSelectors));
  return isInPhase && includesAll(metadata.annotations, given.annotationSelectors) && isOnNode;
}

/** Percentages round up. The candidates keep their order. */
export function pickByMode<T>(candidates: readonly T[], { mode, value }: Omit<Selection, "selector">, random: Random): T[] {
  const percent = mode === "random-max-percent" ? 1 + random.below(Number(value)) : mode === "all" ? 100 : Number(value);
  const count = mode === "one" ? 1 : mode === "fixed" ? Number(value) : Math.ceil((candidates.length * percent) / 100);
  return sample(candidates, count, random);
}
