// Injects and recovers the faults of one chaos kind.
//
// Owns:  the IDs of the faults that this process injected, and the latest records, of which a status may be an outdated copy.
// C1. The lab clears the faults when this process dies. The next process injects them again, into the pods that the status names.
// C2. Nothing is injected before the finalizer and the selection are stored. Recovery does not wait for the API server.
// C3. A record has all of its faults or none.
// C4. A record is Injected only while the lab has its faults. One that has ended early stays so, until the resource is paused and resumed.

import { semanticEqual } from "@lenj/apimachinery";
import type { Random } from "@lenj/base";
import { getOrInsert } from "@lenj/base";
import { type EventType, type Informer, objectName, referenceTo } from "@lenj/client";
import { type ControllerPorts, ExponentialRateLimiter, ReconcileLoop } from "@lenj/controller-runtime";
import { combineCaveats, durationMsMax, type Fault, type FaultCaveats } from "@lenj/faults";
import { formatProblem } from "./core/fields.js";
import { apiVersion, type ChaosKind, finalizer } from "./core/kinds.js";
import { type Chaos, readChaos } from "./core/read.js";
import {
  type ChaosObject,
  type ChaosRecord,
  newRecord,
  type Operation,
  remainingMs,
  type Stage,
  stageOf,
  stages,
  statusOf,
  withEarlyEnd,
  withOutcome,
} from "./core/status.js";
import { resolveTarget, selectTargets } from "./resolve.js";

/** A session of the lab API. */
export interface FaultInjector {
  inject(fault: Fault, options: { readonly durationMs?: number; readonly dryRun?: boolean }): Promise<{ readonly id?: string }>;
  /** Accepts the IDs of faults that have already ended. */
  clear(ids: readonly string[]): Promise<void>;
  /** Includes those that have ended. */
  observe(ids: readonly string[]): Promise<readonly ObservedFault[]>;
}

interface ObservedFault extends FaultCaveats {
  readonly id: string;
  readonly hits?: number;
  readonly endedAtMs?: number;
  readonly endReason?: string;
  readonly endMessage?: string;
}

export interface ChaosPorts extends ControllerPorts {
  readonly random: Random;
  readonly injector: FaultInjector;
}

/** After a failed selection, injection or recovery. */
const retryMs = 3_000;
const observeEveryMs = 2_000;

export function createChaosController(kind: ChaosKind, informer: Informer<ChaosObject>, ports: ChaosPorts): ReconcileLoop {
  const runs = new Map<string, ChaosRun>();
  const loop: ReconcileLoop = new ReconcileLoop({
    name: informer.resource.resource,
    workers: 4,
    clock: ports.clock,
    logger: ports.logger,
    rateLimiter: new ExponentialRateLimiter({ baseMs: 50, maxMs: retryMs }),
    isReady: (signal) => informer.whenSynced(signal),
    reconcile: async (key, signal) => {
      const object = informer.lister.getByKey(key);
      if (runs.get(key)?.uid !== object?.metadata.uid) {
        // Someone may have removed the finalizer.
        await runs.get(key)?.close();
        runs.delete(key);
      }
      if (object === undefined) return {};
      const run = getOrInsert(runs, key, () => new ChaosRun(kind, object, informer, ports));
      const afterMs = await run.reconcile(object, signal);
      return Number.isFinite(afterMs) ? { requeueAfterMs: Math.min(afterMs, durationMsMax) } : {};
    },
  });
  const enqueue = (object: ChaosObject): void => loop.queue.add(objectName(object));
  informer.addHandler({ onAdd: enqueue, onUpdate: enqueue, onDelete: enqueue });
  return loop;
}

/** One resource, from its creation to its deletion. */
class ChaosRun {
  readonly uid: string;
  /** Undefined for an invalid resource that bypassed the webhook. */
  readonly #chaos: Chaos | undefined;
  readonly #faultIDs = new Map<number, string[]>();
  /** The positions of records. */
  readonly #endedEarly = new Set<number>();
  #observedMs = 0;
  #object: ChaosObject;
  #records: readonly ChaosRecord[];
  #stage: Stage | undefined;
  #hasFailed = false;

  constructor(
    readonly kind: ChaosKind,
    object: ChaosObject,
    readonly informer: Informer<ChaosObject>,
    readonly ports: ChaosPorts,
  ) {
    this.uid = object.metadata.uid;
    this.#object = object;
    const { resource, problems } = readChaos({ ...object, apiVersion, kind });
    if (problems !== undefined) this.#event("Warning", "Failed", problems.map(formatProblem).join("; "));
    this.#chaos = resource as Chaos | undefined;
    const hasEnded = ({ phase }: ChaosRecord): boolean => phase === "Injected" && !this.#chaos?.isOneShot; // C1
    const stored = object.status?.experiment?.containerRecords ?? [];
    this.#records = stored.map((record) => (hasEnded(record) ? withOutcome(record, "Recover", undefined, ports.clock.wallMs()) : record));
  }

  /** Returns when to reconcile again. */
  async reconcile(object: ChaosObject, signal: AbortSignal): Promise<number> {
    const { clock } = this.ports;
    const chaos = this.#chaos;
    this.#object = object;
    this.#hasFailed = false;
    if (chaos === undefined) return await this.#setFinalizer(false, signal).then(() => Number.POSITIVE_INFINITY);
    const stage = stageOf(object, chaos, clock.wallMs());
    if (stage !== this.#stage) this.#event("Normal", stage, stages[stage]);
    this.#stage = stage;
    // Each status write causes another reconcile.
    if (stage !== "Started" || clock.monotonicMs() - this.#observedMs >= observeEveryMs / 2) await this.#observe();
    if (stage === "Started") await this.#start(chaos, signal);
    else {
      this.#endedEarly.clear();
      await this.#forEachRecord("Recover", (_, position) => this.#clear(position));
    }
    await this.#writeStatus(stage, signal);
    if (stage === "Deleted" && !this.#hasFailed) await this.#setFinalizer(false, signal);
    const endMs = stage === "Started" || stage === "Paused" ? remainingMs(object, chaos, clock.wallMs()) : Number.POSITIVE_INFINITY;
    if (this.#hasFailed) return Math.min(retryMs, endMs);
    return [...this.#faultIDs.values()].flat().length > 0 ? Math.min(observeEveryMs, endMs) : endMs;
  }

  /** C4 */
  async #observe(): Promise<void> {
    this.#observedMs = this.ports.clock.monotonicMs();
    const observed = await this.ports.injector.observe([...this.#faultIDs.values()].flat());
    const update = async (record: ChaosRecord, position: number): Promise<ChaosRecord> => {
      const own = observed.filter(({ id }) => this.#faultIDs.get(position)?.includes(id));
      const counts = own.flatMap(({ hits }) => hits ?? []);
      const counted = {
        ...record,
        ...combineCaveats(own),
        ...(counts.length > 0 && { hits: counts.reduce((sum, hits) => sum + hits) }),
      };
      const { endedAtMs, endMessage = "" } = own.find(({ endReason = "Completed" }) => endReason !== "Completed") ?? {};
      if (endedAtMs === undefined) return counted;
      await this.#clear(position);
      this.#endedEarly.add(position);
      this.#event("Warning", "Interrupted", `The chaos for ${record.id} ended early: ${endMessage}`);
      return withEarlyEnd(counted, endMessage, endedAtMs);
    };
    this.#records = await Promise.all(this.#records.map(update));
  }

  close(): Promise<void> {
    return this.ports.injector.clear([...this.#faultIDs.values()].flat());
  }

  async #start(chaos: Chaos, signal: AbortSignal): Promise<void> {
    const { clock, injector } = this.ports;
    const options = { ...this.ports, signal, onUnmatched: (part: string) => this.#event("Warning", "Unmatched", `Cannot select ${part}`) };
    await this.#setFinalizer(true, signal);
    try {
      if (this.#records.length === 0) this.#records = (await selectTargets(chaos, options)).map(newRecord);
    } catch (error) {
      this.#fail("select pods", error);
    }
    await this.#writeStatus("Started", signal);
    await this.#forEachRecord("Apply", async (record, position) => {
      const ids: string[] = [];
      this.#faultIDs.set(position, ids);
      try {
        for (const fault of await resolveTarget(chaos, record, this.#records, options)) {
          // The lab ends the fault on time even if this process hangs.
          const durationMs = Math.max(1, remainingMs(this.#object, chaos, clock.wallMs()));
          const { id } = await injector.inject(fault, durationMs <= durationMsMax ? { durationMs } : {});
          if (id !== undefined) ids.push(id);
        }
      } catch (error) {
        await this.#clear(position);
        throw error;
      }
    });
  }

  async #clear(position: number): Promise<void> {
    await this.ports.injector.clear(this.#faultIDs.get(position) ?? []);
    this.#faultIDs.delete(position);
  }

  /** Executes the operation for the records that need it, and notes its outcome. */
  async #forEachRecord(operation: Operation, execute: (record: ChaosRecord, position: number) => Promise<void>): Promise<void> {
    const done = operation === "Apply" ? "Applied" : "Recovered";
    const advance = async (record: ChaosRecord, position: number): Promise<ChaosRecord> => {
      if ((record.phase === "Injected") === (operation === "Apply") || this.#endedEarly.has(position)) return record;
      const failure = await execute(record, position).then(
        () => void this.#event("Normal", done, `${done} chaos for ${record.id}`),
        (error: unknown) => this.#fail(`${operation.toLowerCase()} chaos for ${record.id}`, error),
      );
      return withOutcome(record, operation, failure, this.ports.clock.wallMs());
    };
    this.#records = await Promise.all(this.#records.map(advance));
  }

  async #writeStatus(stage: Stage, signal: AbortSignal): Promise<void> {
    const status = statusOf(this.#object, stage, this.#records);
    if (!semanticEqual(status, this.#object.status))
      await this.#patch({ metadata: { uid: this.uid }, status }, { subresource: "status", signal });
  }

  async #setFinalizer(isWanted: boolean, signal: AbortSignal): Promise<void> {
    const { finalizers: present = [], resourceVersion } = this.#object.metadata;
    const finalizers = isWanted ? [...present, finalizer] : present.filter((name) => name !== finalizer);
    if (present.includes(finalizer) !== isWanted) await this.#patch({ metadata: { resourceVersion, finalizers } }, { signal });
  }

  async #patch(body: object, options: { subresource?: string; signal: AbortSignal }): Promise<void> {
    const { namespace, name } = this.#object.metadata;
    this.#object = await this.ports.client.patch<ChaosObject>(
      this.informer.resource,
      { namespace, name },
      { type: "merge", body },
      options,
    );
  }

  #fail(activity: string, error: unknown): string {
    const { message } = error as Error;
    this.#hasFailed = true;
    this.#event("Warning", "Failed", `Cannot ${activity}, retrying: ${message}`);
    return message;
  }

  #event(type: EventType, reason: string, message: string): void {
    this.ports.recorder("chaos-mesh").event(referenceTo(this.#object, { apiVersion, kind: this.kind }), type, reason, message);
  }
}
