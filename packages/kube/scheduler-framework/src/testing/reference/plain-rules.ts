// The scheduler's filters a second time, written down as the documentation tells them: node by node, pod by pod, from the raw
// objects, with nothing computed ahead. Slow, and shares no code with what it judges.
import type { corev1 } from "@lenj/proto/k8s";
import type { RawCluster } from "./random-cluster.js";

type Labels = Readonly<Record<string, string>>;
interface Selector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly { readonly key: string; readonly operator: string; readonly values?: readonly string[] }[];
}

/** The pods on each node, by its name. */
export interface Situation {
  readonly cluster: RawCluster;
  podsOn(node: string): readonly corev1.Pod[];
}

export function situationOf(cluster: RawCluster, placed: readonly corev1.Pod[] = []): Situation {
  const all = [...cluster.pods, ...placed];
  return { cluster, podsOn: (node) => all.filter(({ spec }) => spec?.nodeName === node) };
}

const units: Readonly<Record<string, number>> = { "": 1, m: 0.001, Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30 };

export function amount(text: string | number | undefined): number {
  const [, digits = "0", unit = ""] = /^(\d+)(\D*)$/.exec(String(text ?? "0")) ?? [];
  return unit === "m" ? Number(digits) / 1000 : Number(digits) * (units[unit] as number);
}

export function holds(operator: string, value: string | undefined, values: readonly string[] = []): boolean {
  if (operator === "Exists") return value !== undefined;
  if (operator === "DoesNotExist") return value === undefined;
  if (operator === "In") return value !== undefined && values.includes(value);
  if (operator === "NotIn") return value === undefined || !values.includes(value);
  if (value === undefined) return false;
  return operator === "Gt" ? Number(value) > Number(values[0]) : Number(value) < Number(values[0]);
}

/** No selector selects nothing, an empty one everything. */
export function selects(selector: Selector | undefined, labels: Labels = {}): boolean {
  if (selector === undefined) return false;
  const all = Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value);
  return all && (selector.matchExpressions ?? []).every(({ key, operator, values }) => holds(operator, labels[key], values));
}

export function admitsNode(term: corev1.NodeSelectorTerm, { metadata }: corev1.Node): boolean {
  const [expressions, fields] = [term.matchExpressions ?? [], term.matchFields ?? []];
  if (expressions.length + fields.length === 0) return false;
  return (
    expressions.every(({ key, operator, values }) => holds(operator ?? "", metadata?.labels?.[key ?? ""], values)) &&
    fields.every(({ operator, values }) => holds(operator ?? "", metadata?.name, values))
  );
}

export function isWantedNode({ spec }: corev1.Pod, node: corev1.Node): boolean {
  const bySelector = Object.entries(spec?.nodeSelector ?? {}).every(([key, value]) => node.metadata?.labels?.[key] === value);
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return bySelector && (terms === undefined || terms.some((term) => admitsNode(term, node)));
}

export function isTolerated(pod: corev1.Pod, taint: corev1.Taint): boolean {
  return (pod.spec?.tolerations ?? []).some(({ key, operator, value, effect }) => {
    if (effect && effect !== taint.effect) return false;
    if (!key) return operator === "Exists";
    return key === taint.key && (operator === "Exists" || (value ?? "") === (taint.value ?? ""));
  });
}

export const hardTaints = ({ spec }: corev1.Node): corev1.Taint[] =>
  (spec?.taints ?? []).filter(({ effect }) => effect !== "PreferNoSchedule");

/** The pod's need of one resource; `missing` stands for containers that do not say. */
export function need(pod: corev1.Pod, resource: string, missing = 0): number {
  const of = ({ resources }: corev1.Container): number => {
    const asked = resources?.requests?.[resource];
    return asked === undefined ? missing : amount(asked);
  };
  const starts = pod.spec?.initContainers ?? [];
  const sidecars = starts.filter(({ restartPolicy }) => restartPolicy === "Always");
  const running = [...(pod.spec?.containers ?? []), ...sidecars].reduce((sum, container) => sum + of(container), 0);
  const starting = starts.map((container, position) => {
    const before = starts.slice(0, position).filter(({ restartPolicy }) => restartPolicy === "Always");
    return of(container) + before.reduce((sum, sidecar) => sum + of(sidecar), 0);
  });
  return Math.max(running, ...starting) + amount(pod.spec?.overhead?.[resource]);
}

/** Whether `other` is one that `owner`'s term speaks of. */
export function isMeant(term: corev1.PodAffinityTerm, owner: corev1.Pod, other: corev1.Pod, { namespaces }: RawCluster): boolean {
  const named = term.namespaces ?? [];
  const home = other.metadata?.namespace ?? "";
  const isInScope =
    named.length === 0 && term.namespaceSelector === undefined
      ? home === owner.metadata?.namespace
      : named.includes(home) || selects(term.namespaceSelector as Selector | undefined, namespaces[home]);
  return isInScope && selects(term.labelSelector as Selector | undefined, other.metadata?.labels);
}

export const required = (rules: corev1.PodAffinity | corev1.PodAntiAffinity | undefined): readonly corev1.PodAffinityTerm[] =>
  rules?.requiredDuringSchedulingIgnoredDuringExecution ?? [];

const inSameDomain = (a: corev1.Node, b: corev1.Node, key: string): boolean =>
  a.metadata?.labels?.[key] !== undefined && a.metadata.labels[key] === b.metadata?.labels?.[key];

/** Whether the node counts for the constraint at all. */
export function countsForSpread(pod: corev1.Pod, constraint: corev1.TopologySpreadConstraint, node: corev1.Node): boolean {
  if (constraint.nodeAffinityPolicy !== "Ignore" && !isWantedNode(pod, node)) return false;
  return constraint.nodeTaintsPolicy !== "Honor" || hardTaints(node).every((taint) => isTolerated(pod, taint));
}

/** Pods of the constraint's selection on a node. A selector that asks for nothing counts nobody. */
export function spreadCount(pod: corev1.Pod, constraint: corev1.TopologySpreadConstraint, node: corev1.Node, now: Situation): number {
  const selector = constraint.labelSelector as Selector | undefined;
  if (Object.keys(selector?.matchLabels ?? {}).length + (selector?.matchExpressions?.length ?? 0) === 0) return 0;
  return now
    .podsOn(node.metadata?.name ?? "")
    .filter(({ metadata }) => metadata?.namespace === pod.metadata?.namespace && selects(selector, metadata?.labels)).length;
}

const spreadOf = (pod: corev1.Pod, when: string): corev1.TopologySpreadConstraint[] =>
  (pod.spec?.topologySpreadConstraints ?? []).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === when);

type Rule = (pod: corev1.Pod, node: corev1.Node, now: Situation) => readonly string[];

const rules: Readonly<Record<string, Rule>> = {
  NodeUnschedulable: (pod, { spec }) =>
    spec?.unschedulable && !isTolerated(pod, { key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" })
      ? ["node(s) were unschedulable"]
      : [],
  TaintToleration: (pod, node) => (hardTaints(node).every((taint) => isTolerated(pod, taint)) ? [] : ["node(s) had untolerated taint(s)"]),
  NodeAffinity: (pod, node) => (isWantedNode(pod, node) ? [] : ["node(s) didn't match Pod's node affinity/selector"]),
  NodePorts: (pod, node, now) => {
    const taken = now.podsOn(node.metadata?.name ?? "").flatMap(portsOf);
    const collides = portsOf(pod).some((wanted) =>
      taken.some(
        (other) =>
          wanted.hostPort === other.hostPort &&
          wanted.protocol === other.protocol &&
          (!wanted.hostIP || !other.hostIP || wanted.hostIP === other.hostIP),
      ),
    );
    return collides ? ["node(s) didn't have free ports for the requested pod ports"] : [];
  },
  NodeResourcesFit: (pod, node, now) => {
    const there = now.podsOn(node.metadata?.name ?? "");
    const offer = node.status?.allocatable ?? {};
    const short = ["cpu", "memory", "ephemeral-storage", "example.com/gpu"].filter((resource) => {
      const wanted = need(pod, resource);
      return wanted > 0 && there.reduce((sum, other) => sum + need(other, resource), wanted) > amount(offer[resource]) + 1e-9;
    });
    return [...(there.length + 1 > amount(offer["pods"]) ? ["Too many pods"] : []), ...short.map((resource) => `Insufficient ${resource}`)];
  },
  PodTopologySpread: (pod, node, now) => {
    const constraints = spreadOf(pod, "DoNotSchedule");
    const complete = now.cluster.nodes.filter(({ metadata }) =>
      constraints.every(({ topologyKey }) => metadata?.labels?.[topologyKey ?? ""] !== undefined),
    );
    for (const constraint of constraints) {
      const key = constraint.topologyKey ?? "";
      const value = node.metadata?.labels?.[key];
      if (value === undefined) return ["node(s) didn't match pod topology spread constraints (missing required label)"];
      const counts = new Map<string, number>();
      for (const other of complete.filter((candidate) => countsForSpread(pod, constraint, candidate))) {
        const domain = other.metadata?.labels?.[key] as string;
        counts.set(domain, (counts.get(domain) ?? 0) + spreadCount(pod, constraint, other, now));
      }
      const self = selects(constraint.labelSelector as Selector | undefined, pod.metadata?.labels) ? 1 : 0;
      const least = counts.size < (constraint.minDomains ?? 1) ? 0 : Math.min(...counts.values());
      if ((counts.get(value) ?? 0) + self - least > (constraint.maxSkew ?? 1))
        return ["node(s) didn't match pod topology spread constraints"];
    }
    return [];
  },
  InterPodAffinity: (pod, node, now) => {
    const { cluster } = now;
    const near = required(pod.spec?.affinity?.podAffinity);
    const isLiked = (other: corev1.Pod): boolean => near.every((term) => isMeant(term, pod, other, cluster));
    const everywhere = cluster.nodes.flatMap((there) => now.podsOn(there.metadata?.name ?? "").map((other) => ({ there, other })));
    const liked = near.length === 0 ? [] : everywhere.filter(({ other }) => isLiked(other));
    const hasKeys = near.every(({ topologyKey = "" }) => node.metadata?.labels?.[topologyKey] !== undefined);
    const hasCompany = near.every(({ topologyKey = "" }) => liked.some(({ there }) => inSameDomain(node, there, topologyKey)));
    const isFirst =
      isLiked(pod) && !liked.some(({ there }) => near.some(({ topologyKey = "" }) => there.metadata?.labels?.[topologyKey] !== undefined));
    if (!hasKeys || !(hasCompany || isFirst)) return ["node(s) didn't match pod affinity rules"];
    const far = required(pod.spec?.affinity?.podAntiAffinity);
    const meets = ({ there, other }: (typeof everywhere)[number], terms: typeof far, owner: corev1.Pod, about: corev1.Pod): boolean =>
      terms.some(
        (term) => isMeant(term, owner, about, cluster) && inSameDomain(node, there, term.topologyKey ?? "") && other !== undefined,
      );
    if (everywhere.some((one) => meets(one, far, pod, one.other))) return ["node(s) didn't match pod anti-affinity rules"];
    return everywhere.some((one) => meets(one, required(one.other.spec?.affinity?.podAntiAffinity), one.other, pod))
      ? ["node(s) didn't satisfy existing pods anti-affinity rules"]
      : [];
  },
};

const portsOf = ({ spec }: corev1.Pod): corev1.ContainerPort[] =>
  [...(spec?.containers ?? []), ...(spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always")]
    .flatMap(({ ports }) => ports ?? [])
    .filter(({ hostPort }) => hostPort !== undefined);

/** What each plugin has against each node; those without objections are left out. */
export function refusals(pod: corev1.Pod, node: corev1.Node, now: Situation): Record<string, readonly string[]> {
  const all = Object.entries(rules).map(([name, rule]) => [name, rule(pod, node, now)] as const);
  return Object.fromEntries(all.filter(([, reasons]) => reasons.length > 0));
}
