// Pod worker: drives one pod through its lifecycle, from admission to removal.
//
// Owns:  the pod's stage, its back-offs, its loop. One step at a time; the loop's only wait is at its end.
// Not:   what to do in the runtime (core/plan.ts), how it is done (pod-syncer.ts, pod-stopper.ts).
// K1. Stages only go forward: running → stopping → stopped.
// K2. Terminating a pod interrupts only a wait for volumes. A pull, a hook or a stop runs to its end, also if the grace period is shortened.
// K3. After `stopped` no container of the pod runs, its volumes are unmounted and its cgroup is gone.
// K4. A worker interrupted at any point leaves nothing that a new worker does not find in the runtime again.
// K5. After a failure the next try waits for its time; news of the runtime does not bring it forward, news of the pod does.
// K6. A sync is not notified of the changes that it caused. A container exit during a sync triggers the next one at once.
// K7. Why a container did not start is reported by the next sync, or at once if this one changed the runtime. So a container that waits
//     for its back-off shows its exit, and CrashLoopBackOff only after other news or a minute.
// Source: pkg/kubelet/pod_workers.go, reason_cache.go.
import { Notifier, pause } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { emptyRuntimeState, hasEndedBetween, hasOnlyLostGarbage, type PodRuntimeState } from "../cri/core/runtime-state.js";
import { attachLimitVerdict } from "../volumes/core/volume-error.js";
import { Backoff } from "./core/backoff.js";
import type { WaitingReason } from "./core/container-status.js";
import { hasDesiredStateChanged } from "./core/desired-state.js";
import { PodRejectedError } from "./core/errors.js";
import { podKey, podUID } from "./core/identity.js";
import { parseTime } from "./core/parse-time.js";
import { isTerminalPhase, podPhase } from "./core/phase.js";
import { isResized, isResizing, type ResizeProblem, type ResizeState, resourcesOf, withApplied } from "./core/resize.js";
import { appliedBefore } from "./core/resource-status.js";
import { type PodStatusInput, type PodVerdict, podStatus } from "./core/status.js";
import { activeDeadlineMs, graceSeconds } from "./core/termination.js";
import type { PodPorts } from "./pod-ports.js";
import { stopPod } from "./pod-stopper.js";
import { PodSyncer } from "./pod-syncer.js";
import { ResizeEvents } from "./resize-events.js";

type Stage =
  | { readonly name: "running" }
  | { readonly name: "stopping"; readonly verdict: PodVerdict | undefined; readonly graceSeconds: number }
  | { readonly name: "stopped"; readonly verdict: PodVerdict | undefined };

/** Made once: an error costs its stack trace. */
const toStop = new Error("The pod is terminating");
const closed = new Error("Pod worker closed");
const firstRetryMs = 500;
const maxRetryMs = 10_000;
/** Retry interval of a deferred resize. */
const deferredRetryMs = 5_000;
/** That the node has seen a deletion is worth a write of its own only where stopping takes longer. */
const quickStopMs = 1_000;

const sizeOf = ({ sandboxes, containers }: PodRuntimeState): number => sandboxes.length + containers.length;

export class PodWorker {
  readonly uid: string;
  readonly #syncer: PodSyncer;
  readonly #resizeEvents: ResizeEvents;
  readonly #backoff = new Backoff();
  readonly #applied: Map<string, corev1.ResourceRequirements>;
  readonly #close = new AbortController();
  #pod: corev1.Pod;
  /** The pod of the last sync: the node has admitted its resources. */
  #allocated: corev1.Pod;
  #stage: Stage = { name: "running" };
  #waiting: ReadonlyMap<string, WaitingReason> = new Map();
  #interrupt = new AbortController();
  #wake = new Notifier();
  #retry = new Notifier();
  /** The last error message, so that a repeated error is logged only once. */
  #failure = "";
  #retryMs = firstRetryMs;
  #isCleaned = false;
  #isSyncing = false;
  #resize: ResizeProblem | undefined;
  /** Status of a pod that was over, or refused, before this kubelet started: there is nothing to add to it. */
  #lastWord: corev1.PodStatus | undefined;
  #statusAtStop: corev1.PodStatus | undefined;
  #loop: Promise<void> | undefined;
  /** What the last status was made of. The runtime may have more: a container whose hook still runs. */
  #shown: PodRuntimeState | undefined;

  constructor(
    readonly ports: PodPorts,
    pod: corev1.Pod,
    /** Why this node cannot give the running pod the resources it asks for now; undefined: it can. */
    readonly resizeProblem: (pod: corev1.Pod, before: corev1.Pod) => ResizeProblem | undefined,
  ) {
    this.#applied = appliedBefore(pod);
    this.#allocated = withApplied(pod, this.#applied);
    this.#pod = pod;
    this.uid = podUID(pod);
    this.#syncer = new PodSyncer(ports);
    this.#resizeEvents = new ResizeEvents(ports.events);
    if (pod.metadata?.deletionTimestamp !== undefined || isTerminalPhase(pod.status?.phase))
      this.#stage = { name: "stopping", verdict: undefined, graceSeconds: graceSeconds(pod, undefined) };
  }

  get pod(): corev1.Pod {
    return this.#pod;
  }

  get stage(): Stage["name"] {
    return this.#stage.name;
  }

  /** The pod with the resources that the node has set aside for it. */
  get granted(): corev1.Pod {
    const isWaiting = this.#resize?.reason === "Deferred" || this.#resize?.reason === "Infeasible";
    return isWaiting ? withApplied(this.#pod, this.#applied) : this.#pod;
  }

  /** It has stopped, and its volumes are gone. */
  get isCleaned(): boolean {
    return this.#isCleaned;
  }

  /** Its status says so only if it has failed. */
  get isEvicted(): boolean {
    return this.#stage.name !== "running" && this.#stage.verdict?.reason === "Evicted";
  }

  start(): void {
    this.#loop ??= this.#run();
  }

  /** A new version of the pod. */
  update(pod: corev1.Pod): void {
    const isNews = hasDesiredStateChanged(this.#pod, pod);
    this.#pod = pod;
    // A phase that others write is no order to stop: the status reporter restores ours.
    if (pod.metadata?.deletionTimestamp !== undefined) this.stop({ graceSeconds: graceSeconds(pod, undefined) });
    if (isNews) this.retry();
  }

  /** The runtime has changed. The removal of what had ended is no news. */
  onRuntimeChanged(): void {
    if (!this.#isSyncing && !hasOnlyLostGarbage(this.#shown, this.ports.observer.get(this.uid))) this.#onNews();
  }

  #onNews(): void {
    this.#wake.notify();
    // The loop may then wait minutes for containers to exit, so their readiness is reported from here.
    const runtime = this.#stage.name === "stopping" ? this.ports.observer.get(this.uid) : undefined;
    if (runtime?.containers.some(({ state }) => state === "running") === true && !this.#close.signal.aborted) this.#report(runtime);
  }

  /** A probe result has changed. It is reported at once, because the loop may be waiting for a hook, a pull or a container's exit. */
  onVerdict(): void {
    if (this.#stage.name === "running" && this.#shown !== undefined && !this.#close.signal.aborted) this.#report(this.#shown);
    this.#onNews();
  }

  /** What made the last step fail may be gone (K5). */
  retry(): void {
    this.#retry.notify();
    this.#wake.notify();
  }

  /** Ends the pod (K1, K2). While it stops already, a shorter period counts only for the next attempt. */
  stop(options: { readonly verdict?: PodVerdict; readonly graceSeconds: number }): void {
    const stage = this.#stage;
    if (stage.name === "stopped" || (stage.name === "stopping" && options.graceSeconds >= stage.graceSeconds)) return;
    this.#stage = {
      name: "stopping",
      verdict: stage.name === "stopping" ? stage.verdict : options.verdict,
      graceSeconds: options.graceSeconds,
    };
    this.#interrupt.abort(toStop);
    this.retry();
  }

  /** Ends the worker and leaves the pod's containers as they are (K4). */
  async close(): Promise<void> {
    this.#close.abort(closed);
    this.#interrupt.abort(closed);
    this.retry();
    await this.#loop;
  }

  async #run(): Promise<void> {
    const { clock } = this.ports;
    while (!this.#close.signal.aborted) {
      // Only news from now on count.
      this.#wake = new Notifier();
      this.#retry = new Notifier();
      if (this.#interrupt.signal.aborted) this.#interrupt = new AbortController();
      try {
        const waitMs = await this.#step(this.#interrupt.signal);
        this.#retryMs = firstRetryMs;
        this.#failure = "";
        await this.#wake.wait(clock, waitMs, this.#close.signal);
      } catch (error) {
        if (this.#close.signal.aborted) return;
        this.#failIfRejected(error);
        if (this.#interrupt.signal.aborted) continue;
        this.#logFailure((error as Error).message);
        await this.#retry.wait(clock, this.#retryMs, this.#close.signal);
        this.#retryMs = Math.min(this.#retryMs * 2, maxRetryMs);
      }
    }
  }

  #failIfRejected(error: unknown): void {
    const verdict = error instanceof PodRejectedError ? { reason: error.reason, message: error.message } : attachLimitVerdict(error);
    if (verdict === undefined || this.#stage.name !== "running") return;
    this.ports.events.record(this.#pod, "Warning", verdict.reason, verdict.message);
    this.stop({
      verdict: { ...verdict, message: `Pod was rejected: ${verdict.message}` },
      graceSeconds: graceSeconds(this.#pod, undefined),
    });
  }

  #logFailure(error: string): void {
    const { logger } = this.ports;
    const fields = { pod: podKey(this.#pod), error, stage: this.#stage.name };
    if (error === this.#failure) logger.debug("Error syncing pod again, will retry", fields);
    else logger.warn("Error syncing pod, will retry", fields);
    this.#failure = error;
  }

  /** Milliseconds until the next step is due by itself. */
  async #step(signal: AbortSignal): Promise<number> {
    const { clock, onSynced } = this.ports;
    const startedMs = clock.monotonicMs();
    const tell = (operation: "sync" | "kill"): void => onSynced?.(operation, (clock.monotonicMs() - startedMs) / 1000);
    switch (this.#stage.name) {
      case "running":
        return this.#syncRunning(signal).finally(() => tell("sync"));
      case "stopping":
        await this.#syncStopping(this.#stage, this.#close.signal).finally(() => tell("kill"));
        return 0;
      case "stopped":
        // Reported again after each update: the pod may have been marked for deletion since.
        this.ports.reporter.onCleaned(this.#pod);
        return this.#syncInterval();
    }
  }

  async #syncRunning(signal: AbortSignal): Promise<number> {
    const { observer, clock, probes } = this.ports;
    const runtime = await observer.observe(this.uid, signal);
    probes.addPod(this.uid, this.#pod);
    probes.poke(this.uid, true);
    const target = this.#target();
    this.#allocated = target;
    const status = this.#report(runtime);
    if (this.#isOver(status)) {
      this.stop({ graceSeconds: graceSeconds(this.#pod, undefined) });
      return 0;
    }
    const deadlineMs = activeDeadlineMs(this.#pod, parseTime(status.startTime ?? ""));
    if (deadlineMs !== undefined && clock.wallMs() >= deadlineMs) {
      this.ports.events.record(this.#pod, "Normal", "DeadlineExceeded", "Pod was active on the node longer than the specified deadline");
      this.stop({
        verdict: { reason: "DeadlineExceeded", message: "Pod was active on the node longer than the specified deadline" },
        graceSeconds: graceSeconds(this.#pod, undefined),
      });
      return 0;
    }
    this.#isSyncing = true;
    const outcome = await this.#syncer
      .sync({
        pod: target,
        runtime,
        findings: this.findings,
        backoff: this.#backoff,
        previous: status,
        applied: this.#applied,
        signal: this.#close.signal,
        interrupt: signal,
        onProgress: (waiting, seen) => {
          this.#waiting = new Map([...this.#waiting, ...waiting]);
          this.#report(seen ?? observer.get(this.uid) ?? runtime);
        },
      })
      .finally(() => (this.#isSyncing = false));
    if (target === this.#pod) this.#resize = outcome.resize;
    const latest = observer.get(this.uid) ?? emptyRuntimeState(this.uid, "", "");
    const hasChanged = hasEndedBetween(runtime, latest) || sizeOf(runtime) !== sizeOf(latest);
    if (hasChanged) this.#waiting = outcome.waiting;
    const after = this.#report(latest);
    this.#waiting = outcome.waiting;
    if (this.#resize !== undefined) this.#resizeEvents.onProblem(this.#pod, this.#resize);
    else if (!isResizing(this.#pod, latest, this.#applied)) this.#resizeEvents.onSettled(this.#pod);
    probes.poke(this.uid);
    // K6.
    if (this.#isOver(after) || hasEndedBetween(runtime, latest) || (hasChanged && outcome.waiting.size > 0)) return 0;
    const nowMs = clock.wallMs();
    const resizeRetryMs = this.#resize?.reason === "Deferred" ? nowMs + deferredRetryMs : undefined;
    const dueMs = [outcome.retryAtMs, deadlineMs, resizeRetryMs]
      .filter((time): time is number => time !== undefined)
      .map((time) => Math.max(time - nowMs, 0));
    return Math.min(this.#syncInterval(), ...dueMs);
  }

  /** Its phase says so only when its sidecars have ended, too. */
  #isOver({ phase, initContainerStatuses = [], containerStatuses = [] }: corev1.PodStatus): boolean {
    return isTerminalPhase(phase) || isTerminalPhase(podPhase(this.#pod, initContainerStatuses, containerStatuses, false));
  }

  /** The pod to run now: while a resize does not fit, it has its current resources. */
  #target(): corev1.Pod {
    this.#resize = undefined;
    if (!isResized(this.#pod, this.#applied)) return this.#pod;
    const before = withApplied(this.#pod, this.#applied);
    this.#resize = this.resizeProblem(this.#pod, before);
    if (this.#resize === undefined) this.#resizeEvents.onStarted(this.#pod);
    return this.#resize === undefined ? this.#pod : before;
  }

  /** Part of every status, so that clients can tell whether the reported resources precede a resize. */
  #resizeState(runtime: PodRuntimeState): ResizeState | undefined {
    return this.#resize ?? (isResizing(this.#pod, runtime, this.#applied) ? { reason: "InProgress" } : undefined);
  }

  async #syncStopping(stage: Extract<Stage, { name: "stopping" }>, signal: AbortSignal): Promise<void> {
    const { observer, probes, volumes, devices, cgroups, tokens, images } = this.ports;
    this.#waiting = new Map([...this.#waiting].filter(([, { isCertain }]) => isCertain !== true));
    this.#statusAtStop ??= this.ports.reporter.get(this.uid);
    const before = await observer.observe(this.uid, signal);
    const isNews = stage.verdict !== undefined || this.#shown === undefined || hasEndedBetween(this.#shown, before);
    if (isNews) this.#report(before);
    const late = isNews ? undefined : this.ports.clock.after(quickStopMs, () => this.#report(observer.get(this.uid) ?? before));
    const { graceSeconds } = stage;
    await stopPod(this.ports, { pod: this.#pod, runtime: before, graceSeconds, signal }).finally(() => late?.cancel());
    const after = await observer.observe(this.uid, signal);
    if (after.containers.some((container) => container.state === "running"))
      throw new Error("Detected running containers after a successful stop");
    probes.removePod(this.uid);
    await cgroups?.removePod(this.uid);
    // K1: from here on the status is the last one.
    this.#stage = { name: "stopped", verdict: stage.verdict };
    this.#report(after);
    tokens.forget(this.uid);
    images.forget(this.uid);
    await this.#removeVolumes(async () => {
      await devices?.release(this.uid, this.#close.signal);
      await volumes.remove(this.uid);
      this.#isCleaned = true;
    });
  }

  // The directory must go before the pod may (K3); the worker stays on it without taking a stopped pod back to stopping.
  async #removeVolumes(remove: () => Promise<void>): Promise<void> {
    for (let retryMs = firstRetryMs; !this.#close.signal.aborted; retryMs = Math.min(retryMs * 2, maxRetryMs)) {
      try {
        await remove();
        return;
      } catch (error) {
        this.ports.logger.warn("Removing the volumes of a pod failed, will retry", {
          pod: podKey(this.#pod),
          error: (error as Error).message,
        });
        await pause(this.ports.clock, retryMs, this.#close.signal);
      }
    }
  }

  get findings(): PodStatusInput["findings"] {
    const { probes, observer } = this.ports;
    const nameOf = (containerID: string): string =>
      observer.get(this.uid)?.containers.find((container) => container.id === containerID)?.name ?? "";
    return {
      liveness: (containerID) => probes.verdict(this.uid, nameOf(containerID), "liveness", containerID),
      startup: (containerID) => probes.verdict(this.uid, nameOf(containerID), "startup", containerID),
      readiness: (containerID) => probes.verdict(this.uid, nameOf(containerID), "readiness", containerID),
    };
  }

  #report(runtime: PodRuntimeState): corev1.PodStatus {
    const { reporter, settings, clock, runtimeName, runtimeFeatures, runtimeHandler } = this.ports;
    this.#shown = runtime;
    const own = reporter.get(this.uid);
    const theirs = this.#pod.status ?? {};
    if (own === undefined && isTerminalPhase(theirs.phase) && runtime.containers.length === 0) this.#lastWord = theirs;
    if (this.#lastWord !== undefined) {
      reporter.report(this.#pod, this.#lastWord);
      return this.#lastWord;
    }
    // What was computed here is newer than what the api-server shows, except for conditions of others.
    const mine = own?.conditions ?? [];
    const others = (theirs.conditions ?? []).filter((condition) => !mine.some(({ type }) => type === condition.type));
    const previous = own === undefined ? theirs : { ...own, conditions: [...mine, ...others] };
    const plain = podStatus({
      pod: this.#pod,
      runtime,
      runtimeName: runtimeName(),
      findings: this.findings,
      waiting: this.#waiting,
      previous,
      hostIPs: settings.nodeIPs,
      nowMs: clock.wallMs(),
      stage: this.#stage.name,
      statusAtStop: this.#statusAtStop,
      applied: this.#applied,
      allocated: withApplied(this.#pod, resourcesOf(this.#allocated)),
      cgroup: this.ports.cgroups?.readSettings(this.#pod),
      hasRecursiveReadOnly: runtimeFeatures(runtimeHandler(this.#pod.spec?.runtimeClassName)).recursiveReadOnlyMounts === true,
      resize: this.#stage.name === "running" ? this.#resizeState(runtime) : undefined,
      verdict: this.#stage.name === "running" ? undefined : this.#stage.verdict,
    });
    const status = this.ports.devices?.withHealth(this.#pod, plain) ?? plain;
    reporter.report(this.#pod, status);
    return status;
  }

  #syncInterval(): number {
    // Spread over a fifth of the period, so that pods that started together do not sync together.
    return this.ports.settings.syncIntervalMs * (0.9 + 0.2 * this.ports.random.next());
  }
}
