import { ExponentialRateLimiter, ReconcileLoop, type ReconcileLoopOptions } from "@lenj/controller-runtime";
import type { ControllerContext } from "./controller-context.js";

interface WaitsForSync {
  whenSynced(signal: AbortSignal): Promise<void>;
}

/** A reconcile loop in the context's clock, logger and metrics that waits for the given caches. */
export function makeLoop(
  context: ControllerContext,
  {
    caches,
    ...options
  }: Pick<ReconcileLoopOptions, "name" | "workers" | "reconcile" | "rateLimiter" | "objectOf"> & {
    readonly caches: readonly WaitsForSync[];
  },
): ReconcileLoop {
  return new ReconcileLoop({
    ...options,
    isReady: async (signal) => {
      for (const cache of caches) await cache.whenSynced(signal);
    },
    clock: context.clock,
    logger: context.logger,
    metrics: context.queueMetrics(options.name),
  });
}

/** A loop that does one thing again and again: `work` runs when the caches are complete and `periodMs` after each success. A failure is retried sooner. */
export function makePeriodicLoop(
  context: ControllerContext,
  options: {
    readonly name: string;
    readonly periodMs: number;
    readonly caches: readonly WaitsForSync[];
    readonly work: (signal: AbortSignal) => Promise<void>;
  },
): ReconcileLoop {
  const loop = makeLoop(context, {
    name: options.name,
    caches: options.caches,
    rateLimiter: new ExponentialRateLimiter({ baseMs: 1_000, maxMs: options.periodMs }),
    objectOf: () => ({ kind: "", object: "" }),
    reconcile: async (_, signal) => {
      await options.work(signal);
      return { requeueAfterMs: options.periodMs };
    },
  });
  loop.queue.add("all");
  return loop;
}
