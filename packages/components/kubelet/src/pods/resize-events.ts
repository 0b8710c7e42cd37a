// The Events of one pod's resizes. Upstream: pkg/kubelet/events/resize.go, pkg/kubelet/allocation.
import type { corev1 } from "@lenj/proto/k8s";
import type { ResizeProblem } from "./core/resize.js";
import type { PodEventRecorder } from "./pod-ports.js";

/** Records each step once for a generation of the pod. */
export class ResizeEvents {
  #generation: number | undefined;
  readonly #recorded = new Set<string>();
  #isInProgress = false;

  constructor(private readonly events: PodEventRecorder) {}

  /** The node has accepted the pod's new resources. */
  onStarted(pod: corev1.Pod): void {
    this.#isInProgress = true;
    this.#record(pod, "Started", "started");
  }

  onProblem(pod: corev1.Pod, { reason, message }: ResizeProblem): void {
    this.#record(pod, reason, reason === "Error" ? "error" : reason, message);
  }

  /** The containers have the resources that the pod asks for. */
  onSettled(pod: corev1.Pod): void {
    if (this.#isInProgress) this.#record(pod, "Completed", "completed");
    this.#isInProgress = false;
  }

  #record(pod: corev1.Pod, step: string, word: string, error?: string): void {
    const { generation = 0 } = pod.metadata ?? {};
    if (generation !== this.#generation) this.#recorded.clear();
    this.#generation = generation;
    if (this.#recorded.has(step)) return;
    this.#recorded.add(step);
    const summarize = (list: readonly corev1.Container[] | undefined): unknown =>
      list?.map(({ name, resources = {} }) => ({ name, resources }));
    const summary = { initContainers: summarize(pod.spec?.initContainers), containers: summarize(pod.spec?.containers), generation, error };
    this.events.record(pod, error === undefined ? "Normal" : "Warning", `Resize${step}`, `Pod resize ${word}: ${JSON.stringify(summary)}`);
  }
}
