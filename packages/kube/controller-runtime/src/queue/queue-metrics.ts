// workqueue_* metrics under upstream's names.
import { Counter, Gauge, Histogram, type Registry } from "@lenj/component-base/metrics";

export interface QueueMetrics {
  onAdd(): void;
  onRetry(): void;
  onDepth(depth: number): void;
  /** A worker took an item that had been queued for this long. */
  onStart(waitedMs: number): void;
  onDone(workedMs: number): void;
  /** Called once. `workingMs` returns how long each item in progress has been processed so far. */
  onStartQueue?(workingMs: () => readonly number[]): void;
}

export const noQueueMetrics: QueueMetrics = { onAdd: () => {}, onRetry: () => {}, onDepth: () => {}, onStart: () => {}, onDone: () => {} };

const BUCKETS_SECONDS = [1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 1e-2, 1e-1, 1, 10];

/** Registers the `workqueue_*` metrics, once per registry. The result returns the metrics of the queue with a given name. */
export function createQueueMetrics(registry: Registry): (name: string) => QueueMetrics {
  const labelNames = ["name"];
  const registers = [registry];
  const adds = new Counter({ name: "workqueue_adds_total", help: "Items added to the work queue", labelNames, registers });
  const retries = new Counter({ name: "workqueue_retries_total", help: "Retries after a failure", labelNames, registers });
  const depth = new Gauge({ name: "workqueue_depth", help: "Current depth of the work queue", labelNames, registers });
  const waited = new Histogram({
    name: "workqueue_queue_duration_seconds",
    help: "Time an item waits in the queue before it is processed",
    labelNames,
    buckets: BUCKETS_SECONDS,
    registers,
  });
  const worked = new Histogram({
    name: "workqueue_work_duration_seconds",
    help: "Time taken to process an item",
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
  ofQueues("workqueue_unfinished_work_seconds", "Total time spent so far on items still being processed", (seconds) =>
    seconds.reduce((sum, one) => sum + one, 0),
  );
  ofQueues("workqueue_longest_running_processor_seconds", "Time spent so far on the longest-running item", (seconds) =>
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
