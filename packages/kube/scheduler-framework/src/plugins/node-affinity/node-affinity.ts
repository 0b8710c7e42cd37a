import { matchesNodeSelectorTerm, matchesRequiredAffinity, termsError } from "@lenj/api/node-selection";
import type { corev1 } from "@lenj/proto/k8s";
import { fieldsOf } from "../../config/configuration-fields.js";
import type { Hint } from "../../core/cluster-events.js";
import { type Plugin, PodRefusal } from "../../core/framework.js";

/** nodeSelector and node affinity, required and preferred. */
export const nodeAffinity = createNodeAffinity();

/** From NodeAffinityArgs of the configuration file. */
export function parseNodeAffinity(args: unknown, path: string): Plugin {
  const { addedAffinity } = fieldsOf(args, path, ["apiVersion", "kind", "addedAffinity"]);
  if (addedAffinity === undefined || addedAffinity === null) return nodeAffinity;
  const at = `${path}.addedAffinity`;
  const [required, preferred] = [
    "requiredDuringSchedulingIgnoredDuringExecution",
    "preferredDuringSchedulingIgnoredDuringExecution",
  ] as const;
  const affinity = fieldsOf(addedAffinity, at, [required, preferred]) as corev1.NodeAffinity;
  if (affinity[required] !== undefined && !Array.isArray(affinity[required].nodeSelectorTerms))
    throw new Error(`${at}.${required}.nodeSelectorTerms: must be a list`);
  if (affinity[preferred] !== undefined && !Array.isArray(affinity[preferred])) throw new Error(`${at}.${preferred}: must be a list`);
  const error =
    termsError(affinity[required]?.nodeSelectorTerms, `${at}.${required}.nodeSelectorTerms`) ??
    preferencesError(affinity, `${at}.${preferred}`);
  if (error !== undefined) throw new Error(error);
  return createNodeAffinity(affinity);
}

function preferencesError(affinity: corev1.NodeAffinity | undefined, path?: string): string | undefined {
  const terms = affinity?.preferredDuringSchedulingIgnoredDuringExecution?.map(({ weight, preference }) =>
    weight ? preference : undefined,
  );
  return termsError(terms, path);
}

/** `added`: holds for every pod of the profile, beside what the pod itself says. */
function createNodeAffinity(added: corev1.NodeAffinity = {}): Plugin {
  const enforced = { affinity: { nodeAffinity: added } };
  const isEnforcing = added.requiredDuringSchedulingIgnoredDuringExecution !== undefined;
  const preferredOf = ({ spec }: corev1.Pod): readonly corev1.PreferredSchedulingTerm[] => [
    ...(spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(added.preferredDuringSchedulingIgnoredDuringExecution ?? []),
  ];
  // As upstream, a node that the pod's own terms matched already is no news, even if it only now matches the added ones.
  const onNode: Hint<corev1.Node> = ({ spec = {} }, { before, after }) =>
    matches(enforced, after) && matches(spec, after) && !matches(spec, before);
  return {
    name: "NodeAffinity",
    weight: 2,
    isLocal: true,
    wakesOn: { NodeAdd: onNode, NodeLabel: onNode },
    nodeNames: ({ pod }) => namesOf(pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    preFilter: ({ pod: { spec } }) => {
      const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
      if (namesOf(required)?.size === 0) return new PodRefusal("pod affinity terms conflict");
      return !isEnforcing && spec?.nodeSelector === undefined && required === undefined ? "skip" : undefined;
    },
    filter: ({ pod }, node) => {
      if (isEnforcing && !matchesRequiredAffinity(enforced, node))
        return { isResolvable: false, reasons: ["node(s) didn't match scheduler-enforced node affinity"] };
      return matchesRequiredAffinity(pod.spec ?? {}, node)
        ? undefined
        : { isResolvable: false, reasons: ["node(s) didn't match Pod's node affinity/selector"] };
    },
    scoreError: ({ pod }) => preferencesError(pod.spec?.affinity?.nodeAffinity),
    preScore: ({ pod }) => (preferredOf(pod).length === 0 ? "skip" : undefined),
    score: ({ pod }, node) =>
      preferredOf(pod)
        .filter((term) => term.preference !== undefined && matchesNodeSelectorTerm(term.preference, node))
        .reduce((sum, term) => sum + (term.weight ?? 0), 0),
    normalize: "max",
  };
}

function matches(wanted: Parameters<typeof matchesRequiredAffinity>[0], node: corev1.Node | undefined): boolean {
  return node !== undefined && matchesRequiredAffinity(wanted, { name: node.metadata?.name ?? "", labels: node.metadata?.labels ?? {} });
}

/** Undefined: one of the terms does not ask for a node by name. */
function namesOf(required: corev1.NodeSelector | undefined): ReadonlySet<string> | undefined {
  const terms = required?.nodeSelectorTerms ?? [];
  if (terms.length === 0 || !terms.every(({ matchFields }) => matchFields?.some(({ operator }) => operator === "In"))) return undefined;
  return new Set(
    terms.flatMap(({ matchFields = [] }) =>
      matchFields
        .flatMap(({ operator, values = [] }) => (operator === "In" ? [values] : []))
        .reduce((names, values) => names.filter((name) => values.includes(name))),
    ),
  );
}
