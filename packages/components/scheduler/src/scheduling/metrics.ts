// What the scheduler tells Prometheus, under kube-scheduler's names.

import { Counter, exponentialBuckets, Gauge, Histogram, type Registry } from "@lenj/component-base/metrics";
import type { QueuedPod, SchedulingQueue } from "@lenj/scheduler-framework";

/** Where time is measured. Binding includes what has to be ready before it; what is needed before filtering and scoring belongs to these. */
export type ExtensionPoint = "Filter" | "Score" | "PostFilter" | "Bind";

type Result = "scheduled" | "unschedulable" | "error";

const fast = exponentialBuckets(0.001, 2, 15);
const finest = exponentialBuckets(0.0001, 2, 12);
const slow = exponentialBuckets(0.01, 2, 20);

export class SchedulerMetrics {
  readonly #attempts: Counter;
  readonly #attemptSeconds: Histogram;
  readonly #algorithmSeconds: Histogram;
  readonly #podAttempts: Histogram;
  readonly #podSeconds: Histogram;
  readonly #preemptions: Counter;
  readonly #victims: Histogram;
  readonly #extensionPointSeconds: Histogram;
  readonly #incoming: Counter;

  constructor(registry: Registry, queue: Pick<SchedulingQueue, "counts" | "rejections">) {
    const registers = [registry];
    const labelNames = ["result", "profile"];
    this.#attempts = new Counter({
      name: "scheduler_schedule_attempts_total",
      labelNames,
      registers,
      help: "Number of attempts to schedule pods, by the result.",
    });
    this.#attemptSeconds = new Histogram({
      name: "scheduler_scheduling_attempt_duration_seconds",
      labelNames,
      registers,
      buckets: fast,
      help: "Scheduling attempt latency in seconds (scheduling algorithm + binding)",
    });
    this.#algorithmSeconds = new Histogram({
      name: "scheduler_scheduling_algorithm_duration_seconds",
      registers,
      buckets: fast,
      help: "Scheduling algorithm latency in seconds",
    });
    this.#podAttempts = new Histogram({
      name: "scheduler_pod_scheduling_attempts",
      registers,
      buckets: [1, 2, 4, 8, 16],
      help: "Number of attempts to successfully schedule a pod.",
    });
    this.#podSeconds = new Histogram({
      name: "scheduler_pod_scheduling_sli_duration_seconds",
      labelNames: ["attempts"],
      registers,
      buckets: slow,
      help: "E2e latency for a pod being scheduled, from the time the pod enters the scheduling queue.",
    });
    this.#preemptions = new Counter({
      name: "scheduler_preemption_attempts_total",
      registers,
      help: "Total preemption attempts in the cluster till now",
    });
    this.#victims = new Histogram({
      name: "scheduler_preemption_victims",
      registers,
      buckets: [1, 2, 4, 8, 16, 32, 64],
      help: "Number of selected preemption victims",
    });
    this.#extensionPointSeconds = new Histogram({
      name: "scheduler_framework_extension_point_duration_seconds",
      registers,
      buckets: finest,
      labelNames: ["extension_point", "status", "profile"],
      help: "Latency for running all plugins of a specific extension point.",
    });
    this.#incoming = new Counter({
      name: "scheduler_queue_incoming_pods_total",
      labelNames: ["queue", "event"],
      registers,
      help: "Number of pods added to scheduling queues by event and queue type.",
    });
    new Gauge({
      name: "scheduler_pending_pods",
      labelNames: ["queue"],
      registers,
      help: "Number of pending pods, by the queue type.",
      collect() {
        const { inFlight: _, ...queues } = queue.counts();
        for (const [place, count] of Object.entries(queues)) this.set({ queue: place }, count);
      },
    });
    new Gauge({
      name: "scheduler_unschedulable_pods",
      labelNames: ["plugin"],
      registers,
      help: "The number of unschedulable pods broken down by plugin name. A pod counts for every plugin that rejected it.",
      collect() {
        this.reset();
        for (const [plugin, count] of queue.rejections()) this.set({ plugin }, count);
      },
    });
  }

  onDecision(result: Result, profile: string, seconds: number): void {
    this.#attempts.inc({ result, profile });
    this.#algorithmSeconds.observe(seconds);
    if (result !== "scheduled") this.#attemptSeconds.observe({ result, profile }, seconds);
  }

  /** `seconds`: of the attempt, the binding included. */
  onBound(
    { attempts, queuedAtMs }: QueuedPod,
    profile: string,
    { seconds, nowMs }: { readonly seconds: number; readonly nowMs: number },
  ): void {
    this.#attemptSeconds.observe({ result: "scheduled", profile }, seconds);
    this.#podAttempts.observe(attempts);
    this.#podSeconds.observe({ attempts: attempts >= 15 ? "15+" : String(attempts) }, (nowMs - queuedAtMs) / 1_000);
  }

  onExtensionPoint(
    point: ExtensionPoint,
    profile: string,
    seconds: number,
    status: "Success" | "Unschedulable" | "Error" = "Success",
  ): void {
    this.#extensionPointSeconds.observe({ extension_point: point, status, profile }, seconds);
  }

  onIncoming(queue: string, event: string): void {
    this.#incoming.inc({ queue, event });
  }

  onPreemption(victims: number): void {
    this.#preemptions.inc();
    this.#victims.observe(victims);
  }
}
