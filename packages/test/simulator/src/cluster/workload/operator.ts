// Who looks after the nodes: drains them for maintenance, taints them, and takes lost ones out of the cluster.
//
// O1. Whatever was done to a node is undone: by itself after a while, and at the latest when the run calms down.
import { delay, ignoring } from "@lenj/base";
import { isApiError, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { isGoing, ownerOf } from "../checkers/facts.js";
import type { Environment } from "../environment/environment.js";
import { storageClass } from "./manifests.js";
import { User } from "./user.js";

export const operatorName = "operator";

const taint = { key: "maintenance", effect: "NoExecute" } as const;
/** Between two attempts to evict what a budget protects. As kubectl does it. */
const askAgainMs = 5_000;
const drainsMs = 30_000;

export class Operator {
  readonly #user: User;
  #isStopped = false;
  #busy = 0;

  constructor(readonly env: Environment) {
    this.#user = new User(env, operatorName);
  }

  /** Everything is as it was, and acknowledged. */
  get isSettled(): boolean {
    return this.#isStopped && this.#busy === 0;
  }

  start(): void {
    this.#do(() => this.#user.put(resources.storageClasses, storageClass));
  }

  /** `nodes`: all there are. */
  stop(nodes: readonly string[]): void {
    this.#isStopped = true;
    for (const node of nodes) this.#do(() => this.#reopen(node));
  }

  /** Cordons a node and evicts its pods, as far as their budgets let it; then opens it again. */
  drain(node: string): void {
    this.#do(async () => {
      await this.#mark(node, { unschedulable: true });
      const endMs = this.env.loop.nowMs + drainsMs;
      while (!this.#isStopped && this.env.loop.nowMs < endMs) {
        const left = await this.#podsOn(node);
        if (left.length === 0) break;
        await Promise.all(left.map((pod) => this.#evict(pod)));
        await delay(this.#user.clock, askAgainMs);
      }
      await this.#reopen(node);
    });
  }

  /** Pods that do not tolerate it have to go. */
  taint(node: string, forMs: number): void {
    this.#do(async () => {
      await this.#mark(node, { taints: [taint] });
      await delay(this.#user.clock, forMs);
      await this.#reopen(node);
    });
  }

  /** For a node that is not coming back, as far as anybody knows. */
  forget({ metadata }: corev1.Node): void {
    const { name = "", uid } = metadata ?? {};
    this.#do(async () => {
      try {
        await this.#user.client.delete(resources.nodes, { name }, uid === undefined ? {} : { preconditions: { uid } });
      } catch (error) {
        // Not worth a second attempt: by then it may be back.
        this.env.chronicle.note(operatorName, `does not forget ${name}`, { error });
      }
    });
  }

  #do(work: () => Promise<void>): void {
    this.#busy += 1;
    void work().finally(() => {
      this.#busy -= 1;
    });
  }

  async #podsOn(node: string): Promise<corev1.Pod[]> {
    let pods: corev1.Pod[] = [];
    await this.#user.untilDone(async () => {
      pods = (await this.#user.client.list<corev1.Pod>(resources.pods, { fieldSelector: `spec.nodeName=${node}` })).items;
    });
    return pods.filter((pod) => !isGoing(pod) && ownerOf(pod)?.kind !== "DaemonSet");
  }

  async #evict({ metadata }: corev1.Pod): Promise<void> {
    const { namespace = "", name = "" } = metadata ?? {};
    const eviction: KubeObject = { apiVersion: "policy/v1", kind: "Eviction", metadata: { namespace, name } };
    await this.#user.client.create(resources.pods, eviction, { namespace, name, subresource: "eviction" }).catch(ignoring(isApiError));
  }

  #reopen(node: string): Promise<void> {
    return this.#mark(node, { unschedulable: null, taints: null });
  }

  /** Others have taints of their own on a node; `null` takes away the operator's. */
  #mark(name: string, change: { readonly unschedulable?: true | null; readonly taints?: readonly corev1.Taint[] | null }): Promise<void> {
    return this.#user.untilDone(async () => {
      try {
        const node = await this.#user.client.get<corev1.Node>(resources.nodes, { name });
        const others = (node.spec?.taints ?? []).filter(({ key }) => key !== taint.key);
        const { unschedulable = node.spec?.unschedulable } = change;
        const { unschedulable: _, ...spec } = node.spec ?? {};
        const taints = [...others, ...(change.taints ?? [])];
        const marked: corev1.Node = { ...node, spec: { ...spec, taints, ...(unschedulable === true && { unschedulable }) } };
        await this.#user.client.update(resources.nodes, marked);
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    });
  }
}
