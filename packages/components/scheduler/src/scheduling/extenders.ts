// The extenders of a scheduler, asked one after the other.
//
// One that fails is left out where it is ignorable; otherwise the pod is tried again later. Scores are never worth a failure.
import type { Logger } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { Filtered, NodeInfo, NodeSnapshot, PreemptionPlan } from "@lenj/scheduler-framework";
import type { Extender } from "./extender.js";

export class Extenders {
  constructor(
    readonly all: readonly Extender[],
    readonly logger: Logger,
  ) {}

  /** Those that have a say about the pod. */
  about(pod: corev1.Pod): readonly Extender[] {
    return this.all.filter((extender) => extender.isInterestedIn(pod));
  }

  async filter(pod: corev1.Pod, filtered: Filtered): Promise<Filtered> {
    const rejections = new Map(filtered.rejections);
    let { feasible } = filtered;
    for (const extender of this.about(pod)) {
      if (feasible.length === 0) break;
      const answer = await this.#ask(extender, () => extender.filter(pod, feasible));
      if (answer === undefined) continue;
      feasible = answer.feasible;
      for (const [node, rejection] of answer.rejections) rejections.set(node, rejection);
    }
    return { ...filtered, feasible, rejections };
  }

  async prioritize(pod: corev1.Pod, nodes: readonly NodeInfo[]): Promise<ReadonlyMap<string, number>> {
    const total = new Map<string, number>();
    const answers = await Promise.all(
      this.about(pod).map((extender) =>
        extender.prioritize(pod, nodes).catch((error: unknown) => {
          this.logger.debug("Extender returned no scores", { extender: extender.settings.urlPrefix, error });
          return new Map<string, number>();
        }),
      ),
    );
    for (const scores of answers) for (const [node, score] of scores) total.set(node, (total.get(node) ?? 0) + score);
    return total;
  }

  async preempt(pod: corev1.Pod, plans: readonly PreemptionPlan[], snapshot: NodeSnapshot): Promise<readonly PreemptionPlan[]> {
    let left = plans;
    for (const extender of this.about(pod)) {
      if (left.length === 0) break;
      if (extender.settings.preemptVerb !== "") left = (await this.#ask(extender, () => extender.preempt(pod, left, snapshot))) ?? left;
    }
    return left;
  }

  /** False: no extender binds the pod. */
  async bind(pod: corev1.Pod, binding: corev1.Binding): Promise<boolean> {
    for (const extender of this.about(pod))
      if (extender.settings.bindVerb !== "" && (await this.#ask(extender, () => extender.bind(binding).then(() => true)))) return true;
    return false;
  }

  /** Undefined: it failed, and is ignorable. */
  async #ask<T>(extender: Extender, ask: () => Promise<T>): Promise<T | undefined> {
    try {
      return await ask();
    } catch (error) {
      if (!extender.settings.ignorable) throw error;
      this.logger.info("Skipping extender as it returned error and has ignorable flag set", {
        extender: extender.settings.urlPrefix,
        error,
      });
      return undefined;
    }
  }
}
