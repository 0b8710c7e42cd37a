// What the author of a controller provides: watches, an observe function and a plan function.
import type { Clock, Logger } from "@lenj/base";
import { type ApiClient, type EventRecorder, type GroupVersionResource, type Informer, type KubeObject, objectName } from "@lenj/client";
import type { QueueMetrics } from "../queue/queue-metrics.js";
import type { Plan } from "./plan.js";

/** The dependencies that all controllers of a process share. */
export interface ControllerPorts {
  /** Sends the planned writes. Use a `LeadersClient` if the process runs with leader election. */
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the recorder for events whose source is `component`. */
  readonly recorder: (component: string) => EventRecorder;
  /** Returns the metrics for a controller's work queue: see `createQueueMetrics` and `noQueueMetrics`. */
  readonly queueMetrics: (name: string) => QueueMetrics;
}

/**
 * Maps an object to the keys ("namespace/name", or "name" if cluster-scoped) to reconcile when it changes. For an update it is called with
 * both the old and the new object. It runs inside the informer's event handler, so it must be fast and must not modify the object.
 */
export type MapFunction<T> = (object: T) => readonly string[];

/** Filters events before they are mapped: false drops the event. `before` is undefined for an add, and `after` for a delete. */
export type Predicate<T> = (before: T | undefined, after: T | undefined) => boolean;

/** How the events of a watch are filtered and coalesced. */
export interface WatchSettings<T> {
  /** Default: every event is mapped. */
  readonly predicate?: Predicate<T>;
  /**
   * How long to wait, in milliseconds, between an event and the reconcile of its keys. Further events for a key during that time do not
   * extend the wait and share the one reconcile. Default: 0, which enqueues the keys immediately.
   */
  readonly batchMs?: number;
}

/** A cache that a controller reads, and how its events trigger reconciles. Create one with {@link watch}. */
export interface Watch extends WatchSettings<KubeObject> {
  readonly informer: Informer<KubeObject>;
  /** Without one, the controller waits for the cache to sync and to reflect its writes, but events trigger nothing. */
  readonly mapFunction?: MapFunction<KubeObject>;
}

/**
 * Declares that a controller reads `informer`, and which keys to reconcile when one of its objects is added, updated or deleted.
 *
 * @example
 * watch(services, itself);
 * watch(pods, (pod) => servicesSelecting(pod), { batchMs: 100 });
 */
export function watch<T extends KubeObject>(informer: Informer<T>, mapFunction?: MapFunction<T>, settings: WatchSettings<T> = {}): Watch {
  return { ...settings, informer, ...(mapFunction && { mapFunction }) } as unknown as Watch;
}

/** The map function for a controller's own resource: it reconciles the object that changed. */
export const itself = (object: KubeObject): readonly string[] => [objectName(object)];

/** How one reconcile went. */
export interface ReconcileReport {
  readonly plan: Plan;
  /** False if an action or the status update failed, or if the plan has a `problem`. */
  readonly isSuccess: boolean;
  /** The time from the start of `observe` to the end of the last write. */
  readonly seconds: number;
}

/** A controller. Each reconcile calls `observe`, passes the result to `plan`, and executes the returned {@link Plan}. */
export interface ControllerDefinition<Observed extends { readonly object: KubeObject }> {
  /** The `controller` field of log lines and the `name` label of the work queue's metrics. */
  readonly name: string;
  /** The source of the controller's events, such as "deployment-controller". */
  readonly component: string;
  /** The resource that is reconciled. A planned status is written to its `status` subresource. */
  readonly resource: GroupVersionResource;
  /** With `kind`, identifies the reconciled object in events. */
  readonly apiVersion: string;
  readonly kind: string;
  /** The maximum number of concurrent reconciles. One key is never reconciled concurrently. Default: 1. */
  readonly workers?: number;
  /** The delay before a failed key is retried starts at `baseMs` and doubles up to `maxMs`. Default: from 5 ms to 1000 s. */
  readonly retryDelay?: { readonly baseMs: number; readonly maxMs: number };
  /** A key that has been retried this often in a row waits for its next event. Default: no limit. */
  readonly retriesMax?: number;
  /** A plan's `requeueAfterMs` only postpones its writes, which therefore keep their causes. Default: false. */
  readonly keepsCauses?: boolean;
  /** Write the status also if a terminating namespace refuses a create. Needed where finalizers wait for the status. Default: false. */
  readonly writesStatusWhileTerminating?: boolean;
  /** The reason of a Warning event that reports a failed status update. Default: no event. */
  readonly statusFailureReason?: string;
  /** Every cache that `observe` reads. No reconcile starts before all of them have synced. */
  readonly watches: readonly Watch[];
  /**
   * Gathers the current state for a key. `object` in the result receives the status and the events.
   * Return undefined if there is nothing to do, usually because the object is gone. If it throws, the key is retried with backoff, unless
   * the error is a `TerminalError`. `signal` is aborted when the controller closes.
   */
  readonly observe: (name: string, signal: AbortSignal) => Observed | undefined | Promise<Observed | undefined>;
  /** Decides what to do. It should be pure, and must not modify cached objects. Errors are handled like those of `observe`. */
  readonly plan: (observed: Observed) => Plan;
  /** Called after each reconcile that produced a plan, whether it succeeded or not. Intended for metrics. */
  readonly onReconciled?: (observed: Observed, report: ReconcileReport) => void;
}
