// All pods of the node: admission, one worker per pod, and cleanup of orphaned pods.
//
// Owns:  the workers; the verdict on pods that are refused.
// W1. A pod is admitted before anything of it is made. After a restart, one that already runs here must still fit, and match the node's labels and taints.
// W2. Nothing in the runtime, on disk or in the cgroups is treated as left over before all sources were read once, but what is a static pod's.
// W3. A pod that left its source ends with its own grace period, and no longer counts when others are admitted.
// W4. A static pod starts only when the one of the same name before it has ended; one whose file came back, when nothing of it is left.
// Source: pkg/kubelet/kubelet_pods.go HandlePodCleanups, kubelet.go HandlePodAdditions.
import type { corev1 } from "@lenj/proto/k8s";
import { ignoreGone } from "../cri/core/errors.js";
import { hasEndedBetween, type PodRuntimeState } from "../cri/core/runtime-state.js";
import { type AdmitInput, placementProblem, resizeProblem, resourceShortage } from "../node/core/admit.js";
import { admitOrPreempt, preempted } from "../node/core/preemption.js";
import { planGarbage } from "./core/garbage.js";
import { isStaticPod, podKey, podUID } from "./core/identity.js";
import { isTerminalPhase } from "./core/phase.js";
import { withApplied } from "./core/resize.js";
import { appliedBefore } from "./core/resource-status.js";
import { isOtherGeneration } from "./core/static-pod.js";
import { type PodVerdict, rejectedStatus } from "./core/status.js";
import { graceSeconds } from "./core/termination.js";
import type { PodPorts } from "./pod-ports.js";
import { stopPod } from "./pod-stopper.js";
import { PodWorker } from "./pod-worker.js";

/** Grace period of orphaned pods. */
const orphanGraceSeconds = 1;
const collectedAtOnceMax = 32;

export class PodWorkers {
  readonly #workers = new Map<string, PodWorker>();
  /** Refused pods: they stay refused whatever else changes. */
  readonly rejected = new Map<string, corev1.Pod>();
  /** Gone from their source, but still stopping. */
  readonly #leaving = new Set<string>();
  /** Static pods whose turn has not come (W4), oldest first. */
  readonly #queued = new Map<string, corev1.Pod>();
  /** By UID. */
  readonly #closing = new Map<string, Promise<void>>();

  constructor(
    readonly ports: PodPorts,
    readonly admission: () => Omit<AdmitInput, "pod" | "others">,
  ) {}

  get(uid: string): PodWorker | undefined {
    return this.#workers.get(uid);
  }

  all(): PodWorker[] {
    return [...this.#workers.values()];
  }

  /** Pods that count against the node's capacity. One that is reported as finished does not, because the scheduler reuses its resources. */
  active(): corev1.Pod[] {
    const { reporter } = this.ports;
    return this.all()
      .filter(({ stage, uid }) => stage !== "stopped" && !this.#leaving.has(uid) && !isTerminalPhase(reporter.get(uid)?.phase))
      .map((worker) => worker.granted);
  }

  /** UIDs of pods that have containers in the runtime, but that no pod source has reported yet. */
  unmet(): string[] {
    return this.ports.observer.all().flatMap(({ uid, containers }) => (containers.length > 0 && !this.#workers.has(uid) ? uid : []));
  }

  /** A static pod of that "namespace/name" left its source and still stops. */
  isEnding(key: string): boolean {
    return [...this.#leaving].some((uid) => {
      const pod = this.#workers.get(uid)?.pod;
      return pod !== undefined && isStaticPod(pod) && podKey(pod) === key;
    });
  }

  /** A pod was added or updated. */
  onPod(pod: corev1.Pod): void {
    const uid = podUID(pod);
    const known = this.#workers.get(uid);
    if (known !== undefined) {
      known.update(pod);
      return;
    }
    if (this.rejected.has(uid)) return;
    if (this.#mustWait(pod)) {
      this.#queued.set(uid, pod);
      return;
    }
    this.#queued.delete(uid);
    const verdict = this.#admit(pod);
    if (verdict !== undefined) {
      this.#reject(pod, verdict);
      return;
    }
    const worker = new PodWorker(this.ports, pod, (wanted, before) => {
      const others = this.active().filter((other) => podUID(other) !== uid);
      const { memoryCapacityBytes: memoryBytes, swapBytes = 0 } = this.ports.settings;
      return resizeProblem({ ...this.admission(), pod: wanted, others, swap: { memoryBytes, swapBytes } }, before);
    });
    this.#workers.set(uid, worker);
    worker.start();
  }

  /** A static pod has come to its source, maybe for the second time. */
  onStaticPod(pod: corev1.Pod): void {
    if (this.#leaving.has(podUID(pod))) this.#queued.set(podUID(pod), pod);
    else this.onPod(pod);
  }

  /** A pod was removed from its source. */
  onGone(uid: string): void {
    this.#queued.delete(uid);
    const worker = this.#workers.get(uid);
    if (worker === undefined) {
      this.rejected.delete(uid);
      this.ports.reporter.forget(uid);
      return;
    }
    if (worker.stage === "stopped" && !isStaticPod(worker.pod)) {
      this.#remove(worker);
      return;
    }
    // Deleted without a word: it still has its whole period (W3), and is collected when it has stopped.
    this.#leaving.add(uid);
    worker.stop({ graceSeconds: graceSeconds(worker.pod, undefined) });
  }

  onRuntimeChanged(uid: string): void {
    this.#workers.get(uid)?.onRuntimeChanged();
  }

  /** Removes dead containers, and everything of pods that are gone. `knowsAll`: W2. */
  async housekeep(knowsAll: boolean, signal: AbortSignal): Promise<void> {
    const ended = [...this.#leaving].filter((uid) => (this.#workers.get(uid)?.stage ?? "stopped") === "stopped");
    for (const uid of ended) {
      const worker = this.#workers.get(uid);
      this.#leaving.delete(uid);
      if (worker !== undefined) this.#remove(worker);
    }
    const { observer, logger } = this.ports;
    const awaited = new Set([...this.#queued.values()].map(podKey));
    const isKnown = ({ uid, namespace, name }: PodRuntimeState): boolean =>
      knowsAll || this.#workers.has(uid) || ended.includes(uid) || awaited.has(`${namespace}/${name}`);
    const warn = ({ namespace, name }: PodRuntimeState, error: unknown): void => {
      if (!signal.aborted)
        logger.warn("Removing leftovers of a pod failed", { pod: `${namespace}/${name}`, error: (error as Error).message });
    };
    // Several at a time share their writes and listings.
    const states = observer.all().filter(isKnown);
    while (states.length > 0 && !signal.aborted)
      await Promise.all(
        states.splice(0, collectedAtOnceMax).map((state) => this.#collect(state, signal).catch((error: unknown) => warn(state, error))),
      );
    if (signal.aborted) return;
    this.#startQueued();
    if (knowsAll) await this.#removeOrphans(signal);
  }

  async #removeOrphans(signal: AbortSignal): Promise<void> {
    const { observer, volumes, devices, files, cgroups, logger } = this.ports;
    const isOrphan = (uid: string): boolean =>
      !this.#workers.has(uid) && (observer.get(uid)?.containers ?? []).every((container) => container.state !== "running");
    for (const uid of (await volumes.present()).filter(isOrphan)) {
      await Promise.resolve(devices?.release(uid, signal))
        .then(() => volumes.remove(uid))
        .catch((error: unknown) => logger.warn("Failed to remove an orphaned pod directory", { uid, error: (error as Error).message }));
    }
    try {
      files.removeOrphanedLogs?.(isOrphan);
    } catch (error) {
      logger.warn("Failed to remove an orphaned pod log directory", { error: (error as Error).message });
    }
    if (cgroups === undefined) return;
    for (const uid of [...(await cgroups.pods())].filter(isOrphan)) {
      await cgroups
        .removePod(uid)
        .catch((error: unknown) => logger.debug("Removing an orphaned cgroup failed", { uid, error: (error as Error).message }));
    }
    await cgroups.updateQOS(
      this.all()
        .filter((worker) => worker.stage !== "stopped")
        .map((worker) => worker.granted),
    );
  }

  /** Stops all workers. Containers keep running. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.all().map((worker) => worker.close()), ...this.#closing.values()]);
  }

  // W4. One that a killed kubelet left stopping counts, too: the runtime still has it.
  #mustWait(pod: corev1.Pod): boolean {
    if (!isStaticPod(pod)) return false;
    const uid = podUID(pod);
    const isAhead = (other: corev1.Pod): boolean => isOtherGeneration(pod, other);
    const queue = [...this.#queued.values()];
    const place = queue.findIndex((other) => podUID(other) === uid);
    return (
      this.#leaving.has(uid) ||
      this.#closing.has(uid) ||
      this.all().some((worker) => isAhead(worker.pod)) ||
      queue.slice(0, place === -1 ? queue.length : place).some(isAhead) ||
      this.ports.observer
        .all()
        .some(
          (state) =>
            state.uid !== uid &&
            `${state.namespace}/${state.name}` === podKey(pod) &&
            state.containers.some((container) => container.state === "running"),
        )
    );
  }

  #startQueued(): void {
    for (const pod of [...this.#queued.values()]) if (!this.#mustWait(pod)) this.onPod(pod);
  }

  #admit(pod: corev1.Pod): PodVerdict | undefined {
    if (isTerminalPhase(pod.status?.phase) || pod.metadata?.deletionTimestamp !== undefined) return undefined;
    const input = { ...this.admission(), pod, others: this.active() };
    // W1. A static pod may come before the Node is known.
    if ((this.ports.observer.get(podUID(pod))?.containers.length ?? 0) > 0) {
      const running = { ...input, pod: withApplied(pod, appliedBefore(pod)) };
      return isStaticPod(pod) ? undefined : (resourceShortage(running) ?? placementProblem(running));
    }
    const { verdict, victims } = admitOrPreempt(input);
    for (const victim of victims) {
      this.ports.events.record(victim, "Warning", preempted.reason, preempted.message);
      this.#workers.get(podUID(victim))?.stop({ verdict: preempted, graceSeconds: graceSeconds(victim, undefined) });
    }
    return verdict;
  }

  #reject(pod: corev1.Pod, verdict: PodVerdict): void {
    const { events, reporter, clock, logger } = this.ports;
    this.rejected.set(podUID(pod), pod);
    logger.info("Pod was rejected", { pod: podKey(pod), reason: verdict.reason });
    events.record(pod, "Warning", verdict.reason, verdict.message);
    reporter.report(pod, rejectedStatus(pod, verdict, clock.wallMs()));
    reporter.onCleaned(pod);
  }

  #remove(worker: PodWorker): void {
    this.#workers.delete(worker.uid);
    this.ports.reporter.forget(worker.uid);
    const closing = worker.close().finally(() => this.#closing.delete(worker.uid));
    this.#closing.set(worker.uid, closing);
  }

  async #collect(runtime: PodRuntimeState, signal: AbortSignal): Promise<void> {
    const { cri, observer, files, reporter, logger } = this.ports;
    const worker = this.#workers.get(runtime.uid);
    // What an evicted pod has written may be why it had to go. A deleted pod loses its containers also while a finalizer holds it.
    const isSpent =
      worker?.isEvicted || reporter.get(runtime.uid)?.reason === "Evicted" || worker?.pod.metadata?.deletionTimestamp !== undefined;
    const wanted = worker !== undefined && !(worker.stage === "stopped" && isSpent);
    if (
      !wanted &&
      (runtime.containers.some((container) => container.state === "running") || runtime.sandboxes.some((sandbox) => sandbox.ready))
    ) {
      logger.info("Stopping an orphaned pod", { pod: `${runtime.namespace}/${runtime.name}`, uid: runtime.uid });
      await stopPod(this.ports, { pod: undefined, runtime, graceSeconds: orphanGraceSeconds, signal });
      await observer.observe(runtime.uid, signal);
    }
    const state = observer.get(runtime.uid) ?? runtime;
    const garbage = planGarbage(state, wanted);
    for (const container of state.containers.filter(({ id }) => garbage.containerIDs.includes(id))) {
      // The log goes first: after the container is removed, nothing refers to it.
      await files.removeLog(runtime, container);
      await cri.removeContainer(container.id, { signal }).catch(ignoreGone);
    }
    for (const id of garbage.sandboxIDs) await cri.removePodSandbox(id, { signal }).catch(ignoreGone);
    if (!wanted) await files.removeLogs(runtime);
    if (garbage.containerIDs.length + garbage.sandboxIDs.length === 0) return;
    // observe() sends no change notification, so the worker must be notified here.
    if (hasEndedBetween(state, await observer.observe(runtime.uid, signal))) worker?.onRuntimeChanged();
  }
}
