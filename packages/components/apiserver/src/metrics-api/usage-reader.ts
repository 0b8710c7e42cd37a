// Answers for metrics.k8s.io: asks the kubelets that it takes, and keeps what they said for a moment.
//
// Owns:  the last answer of each node.
// MA1. However many ask, a kubelet is asked once in its time; one that does not answer is left out, and nobody waits long for it.
import type { KubernetesObject } from "@lenj/apimachinery";
import { type Clock, startDeadline } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../auth/ports.js";
import type { ComputedSource } from "../handlers/handler-context.js";
import { nodeMetricsOf, podMetricsOf, type UsageSummary } from "./usage.js";

/** Asks the kubelet of a node. */
export type AskKubelet = (nodeName: string, signal: AbortSignal) => Promise<UsageSummary>;

const AGE_MAX_MS = 5_000;
const ANSWER_MAX_MS = 5_000;

export class UsageReader {
  readonly #answers = new Map<string, { readonly atMs: number; readonly summary: Promise<UsageSummary | undefined> }>();

  constructor(
    readonly reader: ObjectReader,
    readonly ask: AskKubelet,
    readonly clock: Clock,
  ) {}

  readonly nodes: ComputedSource = async ({ name }) => {
    const nodes = this.reader.list<corev1.Node>({ group: "", resource: "nodes" }, undefined);
    return this.#collect(
      nodes.filter(({ metadata }) => name === "" || metadata?.name === name),
      (node) => node.metadata?.name,
      nodeMetricsOf,
    );
  };

  readonly pods: ComputedSource = async ({ namespace, name }) => {
    const pods = this.reader.list<corev1.Pod>({ group: "", resource: "pods" }, namespace === "" ? undefined : namespace);
    return this.#collect(
      pods.filter(({ metadata, status }) => status?.phase === "Running" && (name === "" || metadata?.name === name)),
      (pod) => pod.spec?.nodeName,
      podMetricsOf,
    );
  };

  async #collect<T>(
    objects: readonly T[],
    nodeOf: (object: T) => string | undefined,
    metricsOf: (object: T, summary: UsageSummary) => object | undefined,
  ): Promise<KubernetesObject[]> {
    const found = await Promise.all(
      objects.map(async (object) => {
        const summary = await this.#summaryOf(nodeOf(object) ?? "");
        return summary === undefined ? undefined : metricsOf(object, summary);
      }),
    );
    return found.filter((metrics) => metrics !== undefined) as KubernetesObject[];
  }

  #summaryOf(nodeName: string): Promise<UsageSummary | undefined> {
    const nowMs = this.clock.monotonicMs();
    const known = this.#answers.get(nodeName);
    if (known !== undefined && nowMs - known.atMs < AGE_MAX_MS) return known.summary;
    for (const [name, { atMs }] of this.#answers) if (nowMs - atMs >= AGE_MAX_MS) this.#answers.delete(name);
    const deadline = startDeadline(this.clock, ANSWER_MAX_MS);
    const summary = this.ask(nodeName, deadline.signal)
      .catch(() => {
        // The next one to ask may have more luck.
        this.#answers.delete(nodeName);
        return undefined;
      })
      .finally(() => deadline.cancel());
    this.#answers.set(nodeName, { atMs: nowMs, summary });
    return summary;
  }
}
