// A scheduler extender: a web service that has a say in where pods go.
//
// EX1. Its answers may only narrow what the filters left; a node or a victim that they did not offer is an error.
// Source: pkg/scheduler/extender.go, k8s.io/kube-scheduler extender/v1. Its messages have no field tags in Go, so case does not matter.
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeInfo, NodeSnapshot, PreemptionPlan, Rejection } from "@lenj/scheduler-framework";
import type { ExtenderSettings } from "@lenj/scheduler-framework/config";

/** Extenders score from 0 to 10, plugins from 0 to 100. */
const SCORE_SCALE = 10;

/** Posts JSON to the extender and reads its JSON; throws what went wrong. */
export type ExtenderTransport = (verb: string, body: object) => Promise<unknown>;

export interface ExtenderFiltered {
  readonly feasible: readonly NodeInfo[];
  readonly rejections: ReadonlyMap<string, Rejection>;
}

export class Extender {
  readonly #post: ExtenderTransport;

  constructor(
    readonly settings: ExtenderSettings,
    post: ExtenderTransport,
  ) {
    this.#post = post;
  }

  /** Whether it manages something that the pod asks for. */
  isInterestedIn({ spec }: corev1.Pod): boolean {
    const { managedResources } = this.settings;
    if (managedResources.length === 0) return true;
    return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ resources }) =>
      managedResources.some((name) => resources?.requests?.[name] !== undefined || resources?.limits?.[name] !== undefined),
    );
  }

  async filter(pod: corev1.Pod, nodes: readonly NodeInfo[]): Promise<ExtenderFiltered> {
    const { filterVerb, urlPrefix, nodeCacheCapable } = this.settings;
    if (filterVerb === "") return { feasible: nodes, rejections: new Map() };
    const answer = await this.#post(filterVerb, this.#about(pod, nodes));
    const error = fieldOf(answer, "Error");
    if (typeof error === "string" && error !== "") throw new Error(error);
    const names = nodeCacheCapable ? fieldOf(answer, "NodeNames") : undefined;
    const objects = (fieldOf(fieldOf(answer, "Nodes"), "items") ?? []) as readonly corev1.Node[];
    const kept = (names ?? objects.map(({ metadata }) => metadata?.name)) as readonly string[];
    const feasible = kept.map((name) => {
      const node = nodes.find((one) => one.name === name);
      if (node === undefined)
        throw new Error(
          `extender ${JSON.stringify(urlPrefix)} claims a filtered node ${JSON.stringify(name)} which is not found in the input node list`,
        );
      return node;
    });
    const rejections = (field: string, isResolvable: boolean): [string, Rejection][] =>
      Object.entries((fieldOf(answer, field) ?? {}) as Record<string, string>).map(([node, reason]) => [
        node,
        { plugin: urlPrefix, isResolvable, reasons: [reason] },
      ]);
    return { feasible, rejections: new Map([...rejections("FailedNodes", true), ...rejections("FailedAndUnresolvableNodes", false)]) };
  }

  /** What it adds to the scores of nodes. */
  async prioritize(pod: corev1.Pod, nodes: readonly NodeInfo[]): Promise<ReadonlyMap<string, number>> {
    const { prioritizeVerb, weight } = this.settings;
    if (prioritizeVerb === "") return new Map();
    const answer = (await this.#post(prioritizeVerb, this.#about(pod, nodes))) as readonly unknown[];
    return new Map(answer.map((one) => [String(fieldOf(one, "Host")), Number(fieldOf(one, "Score")) * weight * SCORE_SCALE]));
  }

  /** The plans that it agrees to, with the victims that it wants. */
  async preempt(pod: corev1.Pod, plans: readonly PreemptionPlan[], { nodes }: NodeSnapshot): Promise<readonly PreemptionPlan[]> {
    const { preemptVerb, urlPrefix, nodeCacheCapable, ignorable } = this.settings;
    const byNode = (podOf: (victim: corev1.Pod) => object): object =>
      Object.fromEntries(plans.map(({ node, victims, violations }) => [node, { Pods: victims.map(podOf), NumPDBViolations: violations }]));
    const victims = nodeCacheCapable
      ? { NodeNameToMetaVictims: byNode(({ metadata }) => ({ UID: metadata?.uid })) }
      : { NodeNameToVictims: byNode((victim) => victim) };
    const answer = fieldOf(await this.#post(preemptVerb, { Pod: pod, ...victims }), "NodeNameToMetaVictims") ?? {};
    return Object.entries(answer as Record<string, unknown>).flatMap(([node, chosen]) => {
      const there = nodes.find(({ name }) => name === node)?.pods ?? [];
      const wanted = ((fieldOf(chosen, "Pods") ?? []) as readonly unknown[]).map((one) => {
        const uid = fieldOf(one, "UID");
        const found = there.find((placed) => placed.pod.metadata?.uid === uid);
        if (found === undefined)
          throw new Error(
            `extender: ${urlPrefix} claims to preempt pod (UID: ${String(uid)}) on node: ${node}, but the pod is not found on that node`,
          );
        return found.pod;
      });
      if (wanted.length > 0) return [{ node, victims: wanted, violations: Number(fieldOf(chosen, "NumPDBViolations") ?? 0) }];
      if (ignorable) return [];
      throw new Error(`expected at least one victim pod on node ${JSON.stringify(node)}`);
    });
  }

  async bind({ metadata, target }: corev1.Binding): Promise<void> {
    const { name: PodName, namespace: PodNamespace, uid: PodUID } = metadata ?? {};
    const error = fieldOf(await this.#post(this.settings.bindVerb, { PodName, PodNamespace, PodUID, Node: target.name }), "Error");
    if (typeof error === "string" && error !== "") throw new Error(error);
  }

  #about(pod: corev1.Pod, nodes: readonly NodeInfo[]): object {
    if (this.settings.nodeCacheCapable) return { Pod: pod, Nodes: null, NodeNames: nodes.map(({ name }) => name) };
    return { Pod: pod, Nodes: { metadata: {}, items: nodes.map(({ node }) => node) }, NodeNames: null };
  }
}

function fieldOf(value: unknown, name: string): unknown {
  if (typeof value !== "object" || value === null) return undefined;
  const found = Object.entries(value).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
  return found === null ? undefined : found;
}
