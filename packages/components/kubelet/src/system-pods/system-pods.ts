// The node's system pods (core/protocol.ts): tells the lab which there are, and reports what the lab observes of their components.
//
// Owns:  these pods, which have no pod worker.
// Y1. A pod that is being deleted is removed only after the lab has seen its component exit.
import { type Clock, type Logger, Notifier, type TaskGroup } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { ContainerRecord } from "../cri/core/runtime-state.js";
import { podUID } from "../pods/core/identity.js";
import { placeStaticPod, withMirrorStatus } from "../pods/core/static-pod.js";
import type { MirrorPods } from "../pods/mirror-pods.js";
import type { PodEventRecorder } from "../pods/pod-ports.js";
import type { StatusReporter } from "../pods/status-reporter.js";
import type { PodUsage } from "../stats/core/usage.js";
import type { SystemPodRequest, SystemPodResponse, SystemPodState } from "./core/protocol.js";
import { claimOf, isRunning, isSystemPod, runtimeStateOf, systemPodStatus, usageOf } from "./core/system-pod.js";

export type SyncSystemPods = (request: SystemPodRequest, signal: AbortSignal) => Promise<SystemPodResponse>;

export interface SystemPodsOptions {
  readonly sync: SyncSystemPods;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly nodeIPs: readonly string[];
  readonly reporter: StatusReporter;
  readonly mirrors: MirrorPods;
  readonly events: PodEventRecorder;
}

interface Entry {
  pod: corev1.Pod;
  state?: SystemPodState;
}

const intervalMs = 1_000;
/** For a while after a change, as long as a pod is not ready. */
const quickIntervalMs = 100;
const quickForMs = 3_000;

const isTerminating = (pod: corev1.Pod): boolean => pod.metadata?.deletionTimestamp !== undefined;

export class SystemPods {
  readonly #entries = new Map<string, Entry>();
  readonly #changed = new Notifier();
  #changedAtMs = 0;

  constructor(private readonly options: SystemPodsOptions) {}

  get pods(): corev1.Pod[] {
    return [...this.#entries.values()].map(({ pod }) => pod);
  }

  get containers(): ContainerRecord[] {
    return [...this.#entries.values()].flatMap(({ pod, state }) => (state ? runtimeStateOf(pod, state).containers : []));
  }

  get usage(): PodUsage[] {
    return [...this.#entries.values()].flatMap(({ pod, state }) => (state ? usageOf(this.options.mirrors.of(pod) ?? pod, state) : []));
  }

  /** Where port-forward reaches the pod's component. One in the node's network may listen only on loopback. */
  addressOf(uid: string): string | undefined {
    const address = this.#entries.get(uid)?.state?.address;
    return address !== undefined && this.options.nodeIPs.includes(address) ? "127.0.0.1" : address;
  }

  /** Why exec and attach cannot enter the pod. Undefined for an ordinary pod. */
  refusalOf(uid: string): string | undefined {
    const entry = this.#entries.get(uid);
    if (entry === undefined) return undefined;
    const { process = "a component", address = "its pod IP" } = entry.state ?? {};
    return `pod ${entry.pod.metadata?.name} has no container to enter: it stands for ${process}, which the lab runs itself. Use \`kubectl logs\` or \`kubectl port-forward\`, or connect to ${address} from another pod`;
  }

  /** Returns false for an ordinary pod. A pod stays what it was when the kubelet first saw it. */
  onPod(pod: corev1.Pod): boolean {
    const entry = this.#entries.get(podUID(pod));
    if (entry === undefined && !isSystemPod(pod)) return false;
    if (entry === undefined || isTerminating(pod) !== isTerminating(entry.pod)) this.#wake();
    this.#entries.set(podUID(pod), Object.assign(entry ?? {}, { pod }));
    return true;
  }

  onGone(uid: string): void {
    if (this.#entries.delete(uid)) this.#wake();
  }

  /** Call it once the pods of the api-server are known. `onSynced` is called once, when the static pods are known too. */
  start(tasks: TaskGroup, onSynced: () => void): void {
    const { clock, logger } = this.options;
    tasks.run("system pods", async (signal) => {
      for (let hasSynced = false; !signal.aborted;) {
        try {
          await this.#sync(signal);
          if (!hasSynced) onSynced();
          hasSynced = true;
        } catch (error) {
          if (!signal.aborted) logger.warn("Failed to sync the system pods with the lab", { error: (error as Error).message });
        }
        const isSettled = [...this.#entries.values()].every(
          ({ pod, state }) => state !== undefined && isRunning(state) && state.problem === undefined && !isTerminating(pod),
        );
        const isQuick = !isSettled && clock.monotonicMs() - this.#changedAtMs < quickForMs;
        await this.#changed.wait(clock, isQuick ? quickIntervalMs : intervalMs, signal);
      }
    });
  }

  #wake(): void {
    this.#changedAtMs = this.options.clock.monotonicMs();
    this.#changed.notify();
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { sync, mirrors, nodeName, clock } = this.options;
    const pods = this.pods.map((pod) => claimOf(withMirrorStatus(pod, mirrors.of(pod)), isTerminating(pod)));
    const { manifests, states } = await sync({ pods }, signal);
    for (const manifest of manifests.filter((one) => !this.#entries.has(podUID(one)))) {
      this.#entries.set(podUID(manifest), { pod: placeStaticPod(manifest, { nodeName, hash: podUID(manifest), nowMs: clock.wallMs() }) });
      mirrors.wake();
      this.#wake();
    }
    for (const { uid, isTerminating } of pods) {
      const [entry, state] = [this.#entries.get(uid), states[uid]];
      if (entry !== undefined && state !== undefined) this.#report(entry, state, isTerminating);
    }
  }

  #report(entry: Entry, state: SystemPodState, isTerminating: boolean): void {
    const { reporter, mirrors, events, clock, nodeIPs } = this.options;
    const pod = withMirrorStatus(entry.pod, mirrors.of(entry.pod));
    const [own, theirs] = [reporter.get(podUID(pod)), pod.status?.conditions ?? []];
    // The conditions of others may be readiness gates.
    const previous = own === undefined ? (pod.status ?? {}) : { ...own, conditions: [...(own.conditions ?? []), ...theirs] };
    const status = systemPodStatus({ pod, state, previous, isTerminating, hostIPs: nodeIPs, nowMs: clock.wallMs() });
    const [before, after] = [previous.containerStatuses?.[0], status.containerStatuses?.[0]];
    if (after?.containerID !== before?.containerID) this.#changedAtMs = clock.monotonicMs();
    if (before?.ready === true && state.problem !== undefined && !isTerminating)
      events.record(pod, "Warning", "Unhealthy", `Readiness probe failed: ${state.problem}`, before.name);
    entry.state = state;
    reporter.report(pod, status);
    // Y1.
    if (isTerminating && !isRunning(state)) reporter.onCleaned(pod);
  }
}
