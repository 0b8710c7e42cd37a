// A controller made of what it watches, what it observes and what it plans; everything else is here.
//
// C1. Nothing is planned before all caches are complete, nor before they show the last writes for that name (WriteHorizon).
// C2. Actions come first, then the status, which knows how they ended; then a failure leads to another try with backoff.
// C3. Changes reach a name by `watches`: an object's state before a change counts, too, so that nobody keeps what left them.
// C4. A look that decides something leaves one line of the log, under the kind and name of its object: `lenj why` quotes it.
import { type Clock, type Logger, untilWall } from "@lenj/base";
import {
  type ApiClient,
  type EventRecorder,
  type GroupVersionResource,
  type Informer,
  isNotFound,
  type KubeObject,
  objectName,
  referenceTo,
} from "@lenj/client";
import { ReconcileLoop, type ReconcileResult } from "../loop/reconcile-loop.js";
import type { QueueMetrics } from "../queue/queue-metrics.js";
import { executeActions } from "./executor.js";
import { formatOutcome } from "./outcome.js";
import type { ActionFailure, Plan, PlannedEvent } from "./plan.js";
import { isSameStatus } from "./same-status.js";
import { WriteHorizon } from "./write-horizon.js";

/** Where the caches are behind and no event of theirs leads back to the name, it is looked at again after this. */
const BEHIND_RETRY_MS = 200;
/** Timers of the machine hold 24 days: what is due later is looked at daily. */
const REQUEUE_MAX_MS = 86_400_000;

export interface ControllerPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recorder: (component: string) => EventRecorder;
  readonly queueMetrics: (name: string) => QueueMetrics;
}

export interface Watch {
  readonly informer: Informer<KubeObject>;
  /** Names to look at when an object is there, changed or gone. Absent: the cache is only read. */
  readonly namesFor?: (object: KubeObject) => readonly string[];
  /** Whether a change can make a difference; default: each does. New objects have no state before, deleted ones none after. */
  readonly matters?: (before: KubeObject | undefined, after: KubeObject | undefined) => boolean;
  /** Changes that are taken together, in milliseconds. */
  readonly batchMs?: number;
}

/** A cache that the controller reads, and which names its changes concern. */
export function watch<T extends KubeObject>(
  informer: Informer<T>,
  namesFor?: (object: T) => readonly string[],
  options: { readonly matters?: (before: T | undefined, after: T | undefined) => boolean; readonly batchMs?: number } = {},
): Watch {
  return {
    ...(options as Pick<Watch, "matters" | "batchMs">),
    informer: informer as unknown as Informer<KubeObject>,
    ...(namesFor && { namesFor: namesFor as (object: KubeObject) => readonly string[] }),
  };
}

/** The name of the object itself, or none: for watches of the controller's own resource. */
export const itself = (object: KubeObject): readonly string[] => [objectName(object)];

export interface ControllerDefinition<Observed extends { readonly object: KubeObject }> {
  /** In logs and metrics. */
  readonly name: string;
  /** As which events are signed. */
  readonly component: string;
  readonly resource: GroupVersionResource;
  readonly apiVersion: string;
  readonly kind: string;
  readonly workers?: number;
  readonly watches: readonly Watch[];
  /** Everything the plan needs to know; undefined: there is nothing to do for this name. `object` is what status and events are for. */
  readonly observe: (name: string, signal: AbortSignal) => Observed | undefined | Promise<Observed | undefined>;
  readonly plan: (observed: Observed) => Plan;
  /** Told of each look at an object once it has ended, well or not: for metrics. */
  readonly onLooked?: (observed: Observed, look: { readonly plan: Plan; readonly isSuccess: boolean; readonly seconds: number }) => void;
}

export function defineController<Observed extends { readonly object: KubeObject }>(
  ports: ControllerPorts,
  definition: ControllerDefinition<Observed>,
): ReconcileLoop {
  const { name, watches } = definition;
  const caches = watches.map(({ informer }) => informer);
  const horizon = new WriteHorizon(caches, ports.clock);
  const recorder = ports.recorder(definition.component);
  const logger = ports.logger.child({ controller: name });
  const loop = new ReconcileLoop({
    name,
    workers: definition.workers ?? 1,
    clock: ports.clock,
    logger: ports.logger,
    metrics: ports.queueMetrics(name),
    isReady: async (signal) => {
      for (const cache of caches) await cache.whenSynced(signal);
    },
    reconcile,
  });

  /** W3. */
  async function lookForUnanswered(key: string, signal: AbortSignal): Promise<void> {
    for (const { resource, namespace } of horizon.unanswered(key)) {
      const { items } = await ports.client.list(resource, { ...(namespace !== undefined && { namespace }), signal });
      for (const item of items) horizon.onWritten(key, resource, item);
    }
    horizon.onLookedFor(key);
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<ReconcileResult | undefined> {
    if (horizon.unanswered(key).length > 0) await lookForUnanswered(key, signal);
    if (!horizon.isReached(key)) return { requeueAfterMs: BEHIND_RETRY_MS };
    const startedMs = ports.clock.monotonicMs();
    const observed = await definition.observe(key, signal);
    if (observed === undefined) return undefined;
    const plan = definition.plan(observed);
    let isSuccess = false;
    try {
      const result = await carryOut(key, observed.object, plan, signal);
      isSuccess = true;
      return result;
    } finally {
      definition.onLooked?.(observed, { plan, isSuccess, seconds: (ports.clock.monotonicMs() - startedMs) / 1_000 });
    }
  }

  async function carryOut(key: string, object: KubeObject, plan: Plan, signal: AbortSignal): Promise<ReconcileResult | undefined> {
    const own = referenceTo(object, definition);
    const say = ({ about, type, reason, message }: PlannedEvent): void =>
      recorder.event(
        about === undefined ? own : referenceTo(about.object, { apiVersion: about.apiVersion, kind: about.kind }),
        type,
        reason,
        message,
      );
    plan.events?.forEach(say);
    const written: KubeObject[] = [];
    const { failure, isPointless } = await executeActions(
      plan.actions ?? [],
      {
        client: ports.client,
        logger,
        onWritten: (action, answer) => {
          written.push(answer);
          horizon.onWritten(key, action.resource, answer);
        },
        onDeleted: (action) => horizon.onDeleted(key, action.resource, action.object),
        onUnanswered: (action) => horizon.onUnanswered(key, action.resource, action.object),
        onReport: (type, reason, message) => recorder.event(own, type, reason, message),
      },
      signal,
    );
    if (isPointless) return undefined;
    const status = plan.status?.(failure, written);
    const outcome = formatOutcome({ plan, failure, statusBefore: (object as { status?: unknown }).status, status });
    if (outcome !== undefined) logger.info("Decided", { kind: definition.kind, object: key, outcome });
    if (status !== undefined)
      await writeStatus(key, object, { status, annotations: failure === undefined ? plan.annotations : {} }, signal);
    if (failure !== undefined) throw failure.error;
    plan.outcomeEvents?.forEach(say);
    if (plan.problem !== undefined) throw new Error(plan.problem);
    return plan.requeueAfterMs === undefined
      ? undefined
      : { requeueAfterMs: untilWall(ports.clock, Math.min(plan.requeueAfterMs, REQUEUE_MAX_MS)) };
  }

  async function writeStatus(
    key: string,
    object: KubeObject & { status?: unknown },
    { status, annotations = {} }: { readonly status: object; readonly annotations: Plan["annotations"] },
    signal: AbortSignal,
  ): Promise<void> {
    const known = object.metadata?.annotations ?? {};
    const isAnnotated = Object.entries(annotations).every(([name, value]) => known[name] === value);
    if (isAnnotated && isSameStatus(object.status, status)) return;
    const metadata = isAnnotated ? object.metadata : { ...object.metadata, annotations: { ...known, ...annotations } };
    const next = { ...object, metadata, status } as KubeObject;
    try {
      const written = await ports.client.update<KubeObject>(definition.resource, next, { subresource: "status", signal });
      horizon.onWritten(key, definition.resource, written);
    } catch (error) {
      // Deleted meanwhile: its status interests nobody.
      if (!isNotFound(error)) throw error;
    }
  }

  for (const { informer, namesFor, matters, batchMs = 0 } of watches) {
    if (namesFor === undefined) continue;
    const onChange = (before: KubeObject | undefined, after: KubeObject | undefined): void => {
      if (matters?.(before, after) === false) return;
      for (const state of [before, after])
        for (const concerned of state === undefined ? [] : namesFor(state)) loop.queue.addAfter(concerned, batchMs);
    };
    informer.addHandler({
      onAdd: (object) => onChange(undefined, object),
      onUpdate: onChange,
      onDelete: (object) => onChange(object, undefined),
    });
  }
  return loop;
}

export type { ActionFailure };
