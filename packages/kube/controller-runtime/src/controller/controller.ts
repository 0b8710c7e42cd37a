// Builds a reconcile loop from a controller definition: its watches, what it observes and what it plans.
//
// C1. Nothing is planned for a key until all caches have synced and reflect that key's last writes (WriteHorizon).
// C2. Actions run first, then the status is written, so it can report their result. A failure is then retried with backoff.
// C3. A change is mapped to keys from both its old and its new state, so an owner also reconciles when it loses an object.
// C4. A reconcile that decides something logs one line with the kind and name of its object. `lenj why` quotes that line.
import { untilWall } from "@lenj/base";
import { isNotFound, type KubeObject, referenceTo } from "@lenj/client";
import { PlanProblem } from "../loop/errors.js";
import { ReconcileLoop, type ReconcileResult } from "../loop/reconcile-loop.js";
import { ExponentialRateLimiter } from "../queue/rate-limiter.js";
import type { ControllerDefinition, ControllerPorts } from "./definition.js";
import { executeActions } from "./executor.js";
import { formatOutcome, formatStatusChange } from "./outcome.js";
import type { Plan, PlannedEvent } from "./plan.js";
import { isSameStatus } from "./same-status.js";
import { WriteHorizon } from "./write-horizon.js";

/** The requeue delay while the caches lag behind our writes, in case no event maps back to the key. */
const BEHIND_RETRY_MS = 200;
/** Node.js timers overflow after 24 days, so longer delays become a daily reconcile. */
const REQUEUE_MAX_MS = 86_400_000;

interface Attempt {
  readonly signal: AbortSignal;
  readonly causes: readonly number[];
}

/**
 * Creates a controller. It registers its event handlers at once and reconciles after `start()`. The caller starts the informers, and closes
 * the returned loop.
 */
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
    rateLimiter: new ExponentialRateLimiter(definition.retryDelay),
    retriesMax: definition.retriesMax,
    isReady: async (signal) => {
      for (const cache of caches) await cache.whenSynced(signal);
    },
    reconcile,
    objectOf: (object) => ({ kind: definition.kind, object }),
  });

  async function reconcile(key: string, signal: AbortSignal, causes: readonly number[] = []): Promise<ReconcileResult | undefined> {
    if (horizon.hasUnconfirmed(key)) await horizon.resolveUnconfirmed(key, ports.client, signal);
    if (!horizon.isReached(key))
      return { requeueAfterMs: BEHIND_RETRY_MS, keepsCauses: true, waitingFor: "its caches to show its last write" };
    const startedMs = ports.clock.monotonicMs();
    const observed = await definition.observe(key, signal);
    if (observed === undefined) return undefined;
    const plan = definition.plan(observed);
    let isSuccess = false;
    try {
      const result = await executePlan(key, observed.object, plan, { signal, causes });
      isSuccess = true;
      return result;
    } finally {
      definition.onReconciled?.(observed, {
        plan,
        isSuccess,
        seconds: (ports.clock.monotonicMs() - startedMs) / 1_000,
      });
    }
  }

  async function executePlan(
    key: string,
    object: KubeObject,
    plan: Plan,
    { signal, causes }: Attempt,
  ): Promise<ReconcileResult | undefined> {
    const own = referenceTo(object, definition);
    const record = ({ about, type, reason, message }: PlannedEvent): void =>
      recorder.event(
        about === undefined ? own : referenceTo(about.object, { apiVersion: about.apiVersion, kind: about.kind }),
        type,
        reason,
        message,
      );
    plan.events?.forEach(record);
    const written: KubeObject[] = [];
    const { failures, isNamespaceTerminating } = await executeActions(
      plan.actions ?? [],
      {
        client: ports.client,
        logger,
        causes,
        onWritten: (action, response) => {
          written.push(response);
          horizon.onWritten(key, action.resource, response);
        },
        onDeleted: (action, isFinalized) => horizon.onDeleted(key, action.resource, action.object, isFinalized),
        onUnconfirmed: (action) => horizon.onUnconfirmed(key, action.resource, action.object),
        onReport: record,
      },
      signal,
    );
    const [failure] = failures;
    if (isNamespaceTerminating) {
      const status = definition.writesStatusWhileTerminating === true ? plan.status?.(failure, written) : undefined;
      if (status !== undefined) await writeStatus(key, object, { status, annotations: {} }, { signal, causes });
      return undefined;
    }
    if (failure !== undefined) plan.failureEvents?.(failures).forEach(record);
    const status = plan.status?.(failure, written);
    const outcome = formatOutcome({ plan, failure, statusBefore: (object as { status?: unknown }).status, status });
    if (outcome !== undefined) logger.info("Decided", { kind: definition.kind, object: key, outcome });
    if (status !== undefined)
      await writeStatus(key, object, { status, annotations: failure === undefined ? plan.annotations : {} }, { signal, causes });
    if (failure !== undefined) throw failure.error;
    plan.outcomeEvents?.forEach(record);
    if (plan.problem !== undefined) throw new PlanProblem(plan.problem);
    return plan.requeueAfterMs === undefined
      ? undefined
      : {
          requeueAfterMs: untilWall(ports.clock, Math.min(plan.requeueAfterMs, REQUEUE_MAX_MS)),
          keepsCauses: definition.keepsCauses === true,
        };
  }

  async function writeStatus(
    key: string,
    object: KubeObject & { status?: unknown },
    { status, annotations = {} }: { readonly status: object; readonly annotations: Plan["annotations"] },
    { signal, causes }: Attempt,
  ): Promise<void> {
    const known = object.metadata?.annotations ?? {};
    const isAnnotated = Object.entries(annotations).every(([name, value]) => known[name] === value);
    if (isAnnotated && isSameStatus(object.status, status)) return;
    const metadata = isAnnotated ? object.metadata : { ...object.metadata, annotations: { ...known, ...annotations } };
    const next = { ...object, metadata, status } as KubeObject;
    const cause = { revisions: causes, because: formatStatusChange(object.status, status) };
    try {
      const written = await ports.client.update<KubeObject>(definition.resource, next, { subresource: "status", signal, cause });
      horizon.onWritten(key, definition.resource, written);
    } catch (error) {
      // The object was deleted in the meantime.
      if (isNotFound(error)) return;
      const reason = definition.statusFailureReason;
      if (reason !== undefined && !signal.aborted)
        recorder.event(referenceTo(object, definition), "Warning", reason, (error as Error).message);
      throw error;
    }
  }

  for (const { informer, mapFunction, predicate, batchMs = 0 } of watches) {
    if (mapFunction === undefined) continue;
    const onChange = (before: KubeObject | undefined, after: KubeObject | undefined): void => {
      if (predicate?.(before, after) === false) return;
      for (const state of [before, after])
        for (const key of state === undefined ? [] : mapFunction(state)) loop.queue.addAfter(key, batchMs);
    };
    informer.addHandler({
      onAdd: (object) => onChange(undefined, object),
      onUpdate: onChange,
      onDelete: (object) => onChange(object, undefined),
    });
  }
  return loop;
}
