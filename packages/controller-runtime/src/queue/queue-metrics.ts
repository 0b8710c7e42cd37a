// workqueue_* metrics under upstream's names.
import { Counter, Gauge, Histogram, type Registry } from "prom-client";

export interface QueueMetrics {
  onAdd(): void;
  onRetry(): void;
  onDepth(depth: number): void;
  /** An item left the line after waiting this long. */
  onStart(waitedMs: number): void;
  onDone(workedMs: number): void;
  /** `workingMs` tells how long each item has been in work that is in work right now. */
  onStartQueue?(workingMs: () => readonly number[]): void;
}

export const noQueueMetrics: QueueMetrics = { onAdd: () => {}, onRetry: () => {}, onDepth: () => {}, onStart: () => {}, onDone: () => {} };

const BUCKETS_SECONDS = [1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 1e-2, 1e-1, 1, 10];

/** Metrics of all queues of one process; `name` is the controller's. */
export function createQueueMetrics(registry: Registry): (name: string) => QueueMetrics {
  const labelNames = ["name"];
  const registers = [registry];
  const adds = new Counter({ name: "workqueue_adds_total", help: "Items added to the work queue", labelNames, registers });
  const retries = new Counter({ name: "workqueue_retries_total", help: "Items put back after a failure", labelNames, registers });
  const depth = new Gauge({ name: "workqueue_depth", help: "Items in line", labelNames, registers });
  const waited = new Histogram({
    name: "workqueue_queue_duration_seconds",
    help: "Time an item stays in line",
    labelNames,
    buckets: BUCKETS_SECONDS,
    registers,
  });
  const worked = new Histogram({
    name: "workqueue_work_duration_seconds",
    help: "Time the work on an item takes",
    labelNames,
    buckets: BUCKETS_SECONDS,
    registers,
  });
  const queues = new Map<string, () => readonly number[]>();
  const ofQueues = (name: string, help: string, combine: (seconds: readonly number[]) => number): void =>
    void new Gauge({
      name,
      help,
      labelNames,
      registers,
      collect() {
        for (const [queue, workingMs] of queues) this.set({ name: queue }, combine(workingMs().map((ms) => ms / 1000)));
      },
    });
  ofQueues("workqueue_unfinished_work_seconds", "Time spent so far on items that are in work, together", (seconds) =>
    seconds.reduce((sum, one) => sum + one, 0),
  );
  ofQueues("workqueue_longest_running_processor_seconds", "Time spent so far on the item that is longest in work", (seconds) =>
    Math.max(0, ...seconds),
  );
  return (name) => {
    const labels = { name };
    depth.set(labels, 0);
    return {
      onAdd: () => adds.inc(labels),
      onRetry: () => retries.inc(labels),
      onDepth: (size) => depth.set(labels, size),
      onStart: (ms) => waited.observe(labels, ms / 1000),
      onDone: (ms) => worked.observe(labels, ms / 1000),
      onStartQueue: (workingMs) => void queues.set(name, workingMs),
    };
  };
}
