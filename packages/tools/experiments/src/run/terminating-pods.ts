// A Terminating pod keeps serving its open connections, so it can hide a broken successor, or a fault on that, from the load.
import { objectName, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { abridge } from "../judge/findings.js";
import { calmMs } from "../judge/outages.js";
import { ownerOf } from "../workloads.js";
import type { RunPorts } from "./ports.js";
import { startMsMax } from "./recovery.js";
import { retry } from "./waiting.js";

const isLingering = (pod: corev1.Pod): boolean =>
  pod.metadata?.deletionTimestamp !== undefined &&
  ownerOf(pod)?.kind !== "Job" &&
  (pod.status?.containerStatuses ?? []).some(({ state }) => state?.running !== undefined);

/** Waits for the pods that are Terminating now, as after an earlier run. A Service falls back to them when it has no Ready pod. */
export async function awaitEarlierPods(
  namespaces: ReadonlySet<string | undefined>,
  { client, clock }: Pick<RunPorts, "client" | "clock">,
  signal: AbortSignal,
  onWait: (reason: string) => void,
): Promise<void> {
  const deadlineMs = clock.wallMs() + startMsMax;
  let pods: corev1.Pod[] | undefined;
  const isAwaited = ({ metadata }: corev1.Pod): boolean =>
    pods?.some((pod) => pod.metadata?.uid === metadata?.uid) ?? namespaces.has(metadata?.namespace);
  const check = async (): Promise<void> => {
    pods = (await client.list<corev1.Pod>(resources.pods, { signal })).items.filter((pod) => isLingering(pod) && isAwaited(pod));
    const due = pods.find(({ metadata }) => Date.parse(String(metadata?.deletionTimestamp)) < deadlineMs);
    if (due !== undefined) throw new Error(`pod ${objectName(due)} is Terminating, and could still serve the load`);
  };
  await retry(clock, startMsMax, signal, check, onWait).catch((error) => (pods ? signal.throwIfAborted() : Promise.reject(error)));
}

/** The pods that were deleted during the run, and still run. */
export class TerminatingPods {
  readonly #earlier: ReadonlySet<string | undefined>;
  #names: readonly string[] = [];
  #seenMs = Number.NEGATIVE_INFINITY;

  constructor(
    before: readonly corev1.Pod[],
    readonly nowMs: () => number,
  ) {
    this.#earlier = new Set(before.filter(isLingering).map(({ metadata }) => metadata?.uid));
  }

  onListed(pods: readonly corev1.Pod[]): void {
    this.#names = pods.filter((pod) => isLingering(pod) && !this.#earlier.has(pod.metadata?.uid)).map(objectName);
    if (this.#names.length > 0) this.#seenMs = this.nowMs();
  }

  /** Until the load has run for a while without them. */
  get isWaiting(): boolean {
    return this.nowMs() < this.#seenMs + 2 * calmMs;
  }

  describe(): string[] {
    return abridge(this.#names).map(
      (name) =>
        `pod ${name} was still Terminating when the run ended, and may have served the load in its successor's place. Raise \`healedWithin\`.`,
    );
  }
}
