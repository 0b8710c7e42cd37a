// Hands the pods of the API server and the static pods to their workers, and has what they left behind removed.
//
// Owns:  its handler at the view of pods, which may outlive the kubelet.
import { compareStrings, delay, Notifier, pause, type TaskGroup } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeletPorts } from "../kubelet-ports.js";
import type { SystemPods } from "../system-pods/system-pods.js";
import { isMirrorPod, podUID } from "./core/identity.js";
import { withSource } from "./core/pod-source.js";
import { isMirrorOf, withMirrorStatus } from "./core/static-pod.js";
import type { MirrorPods } from "./mirror-pods.js";
import type { PodWorkers } from "./pod-workers.js";
import type { StatusReporter } from "./status-reporter.js";

interface IntakeParts {
  readonly workers: PodWorkers;
  readonly mirrors: MirrorPods;
  readonly reporter: StatusReporter;
  readonly systemPods: SystemPods | undefined;
  /** Between two searches for leftovers when nothing happens; undefined: never. */
  readonly leftoversMs: number | undefined;
}

/** Between news of the pods and looking for what they left. */
const tidyAfterMs = 2_000;
/** How long static pods wait for the status in their mirror pods. It must be short: the api-server may itself be a static pod. */
const mirrorsAwaitedMs = 2_000;

export class PodIntake {
  readonly #changed = new Notifier();
  #detach: (() => void) | undefined;

  constructor(
    readonly ports: KubeletPorts,
    readonly parts: IntakeParts,
  ) {}

  /** A pod may have left something behind. */
  wake(): void {
    this.#changed.notify();
  }

  close(): void {
    this.#detach?.();
  }

  async run(tasks: TaskGroup, signal: AbortSignal): Promise<void> {
    const { view, observer, staticPods, clock, logger } = this.ports;
    const { workers, mirrors, systemPods } = this.parts;
    // What runs here must be known before pods are judged (admission, leftovers).
    while (observer.lastListMs === undefined) await delay(clock, 100, signal);
    this.ports.cpus?.start(tasks);
    let hasPods = false;
    const answered = new Notifier();
    tasks.run("pods of the api-server", async () => {
      await view.whenSynced(signal);
      // If not all pods fit, the oldest stay.
      const createdAt = (pod: corev1.Pod): string => pod.metadata?.creationTimestamp ?? "";
      for (const pod of [...view.pods.list()].sort((a, b) => compareStrings(createdAt(a), createdAt(b)))) this.#onPod(pod);
      this.#detach = view.pods.addHandler({
        onAdd: (pod) => this.#onPod(pod),
        onUpdate: (_, pod) => this.#onPod(pod),
        onDelete: (pod) => this.#onPodGone(pod),
      });
      // The mirror of a static pod that is not known yet would be deleted.
      if (systemPods === undefined) mirrors.start(tasks);
      else systemPods.start(tasks, () => mirrors.start(tasks));
      hasPods = true;
      answered.notify();
      this.#changed.notify();
    });
    await answered.wait(clock, mirrorsAwaitedMs, signal);
    signal.throwIfAborted();
    staticPods.start(tasks, {
      onPod: (pod) => {
        mirrors.wake();
        workers.onStaticPod(withMirrorStatus(pod, mirrors.of(pod)));
      },
      onGone: (uid) => {
        mirrors.wake();
        workers.onGone(uid);
        this.#changed.notify();
      },
    });
    while (!signal.aborted) {
      if (staticPods.hasSynced)
        await workers
          .housekeep(hasPods, signal)
          .catch((error: unknown) => logger.warn("Housekeeping failed", { error: (error as Error).message }));
      await this.#changed.wait(clock, this.parts.leftoversMs, signal);
      await pause(clock, tidyAfterMs, signal);
    }
  }

  #onPod(pod: corev1.Pod): void {
    const { workers, reporter, systemPods } = this.parts;
    if (isMirrorPod(pod)) {
      this.#onMirror(pod);
      return;
    }
    reporter.onPod(pod);
    const known = workers.get(podUID(pod));
    if (known !== undefined || systemPods?.onPod(pod) !== true)
      workers.onPod(withSource(pod, "api", this.ports.clock.wallMs(), known?.pod));
  }

  #onPodGone(pod: corev1.Pod): void {
    const { workers, mirrors, systemPods } = this.parts;
    if (isMirrorPod(pod)) mirrors.onGone(pod);
    else workers.onGone(podUID(pod));
    systemPods?.onGone(podUID(pod));
    this.#changed.notify();
  }

  #onMirror(mirror: corev1.Pod): void {
    const { workers, mirrors, reporter, systemPods } = this.parts;
    mirrors.onMirror(mirror);
    const system = systemPods?.pods.find((own) => isMirrorOf(mirror, own));
    if (system !== undefined) reporter.onPod(mirror, podUID(system));
    // One that still stops has left its file; one that was refused has no worker.
    const pod = [...workers.all().map((worker) => worker.pod), ...this.ports.staticPods.all()].find((own) => isMirrorOf(mirror, own));
    if (pod === undefined) return;
    reporter.onPod(mirror, podUID(pod));
    workers.onPod(withMirrorStatus(pod, mirror));
  }
}
