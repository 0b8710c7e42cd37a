// Carries out one plan during a run.
//
// J1. A plan injects its fault at most once, and the fault is over before a state is judged.
import type { Names } from "../core/names.js";
import { type Plan, writeID } from "../core/plan.js";
import type { Reference } from "../core/reference.js";
import type { Write } from "../core/trace.js";
import type { Operator, Replica, WriteDecision } from "./operator.js";
import type { Call } from "./proxy.js";
import { type Quiescence, UnsettledError } from "./quiescence.js";

/** The silence that shows that an operator has reacted. client-go polls for synced caches every 100 ms. */
const reactionMs = 300;
/** A skip lasts at least a second, but serves only one of those polls. */
const skippedReactionMs = 5_000;
/** client-go waits up to 1.6 s before it lists again. */
const reconnectMsMin = 2_000;
/** If the clock can skip, a cache lags for long enough that a usual requeue happens meanwhile, and a watch has time to reconnect. */
const skipMs = { lag: 31_000, reconnect: 65_000 };

export class Injector {
  isTriggered = false;
  /** Ends a fault that lasts. */
  #undo: (() => void | Promise<void>) | undefined;
  #hasStepBegun = false;
  #isCancelled = false;

  constructor(
    readonly plan: Plan,
    readonly reference: Reference,
    /** Those that the plan was derived with. */
    readonly names: Names,
    readonly operator: Operator,
    readonly quiescence: Quiescence,
  ) {
    operator.onWrite = (write, call, replica) => this.#onWrite(write, call, replica);
    operator.onRead = (read) => {
      if (plan.read === undefined || this.isTriggered || !this.#hasStepBegun || writeID(read, operator.reads, names) !== plan.read)
        return undefined;
      this.#trigger();
      return 500;
    };
  }

  /** The fault, which has not been triggered, never will be. */
  cancel(): void {
    [this.#isCancelled, this.#hasStepBegun] = [true, false];
  }

  get isActive(): boolean {
    return this.#undo !== undefined;
  }

  /** The moment that a stale cache shows, once it has passed. */
  get #staleRevision(): number | undefined {
    const { plan, operator, names } = this;
    if (plan.kind !== "stale-restart") return undefined;
    if (plan.write === undefined) return operator.stepRevisions.get(plan.step);
    return operator.recorder.writes.find((write, index, all) => writeID(write, all.slice(0, index), names) === plan.write)?.revisionBefore;
  }

  /** The planned request is due in this stage, and may come after the state already matches. */
  get awaitsRequest(): boolean {
    return (
      this.#hasStepBegun && (this.plan.write ?? this.plan.read) !== undefined && !this.isTriggered && this.#staleRevision === undefined
    );
  }

  async beforeStep(step: number): Promise<void> {
    const { plan, operator, quiescence } = this;
    this.#hasStepBegun = step === plan.step && !this.#isCancelled;
    if (!this.#hasStepBegun) return;
    if (plan.isEarly || (plan.kind === "expired-watch" && plan.resource === undefined)) this.#holdWatches();
    if (plan.kind !== "missed-states") return;
    // An operator that watches stays up without events, because the steps may need its webhooks.
    operator.leader?.proxy.watches.hold();
    quiescence.isDown = true;
    if (this.reference.initialWatches.length === 0) await operator.kill();
    this.#trigger(async () => {
      await operator.kill();
      quiescence.isDown = false;
    });
  }

  /** Called when a stage has settled. Returns whether the stage must settle again. */
  async afterStage(step: number): Promise<boolean> {
    const { plan, operator } = this;
    if (step !== plan.lastStep || this.#isCancelled || this.#staleRevision === undefined) return false;
    await operator.kill();
    await this.quiescence.start((proxy) => {
      proxy.staleRevision = this.#staleRevision || operator.recorder.initialRevision;
      proxy.watches.hold(plan.resource);
      this.#trigger(() => {
        operator.recorder.tell("fault", "The cache catches up");
        proxy.watches.release();
      });
    });
    return true;
  }

  /** Lets the fault have its effect. An operator may loop for as long as its cache is wrong. */
  async endure(): Promise<void> {
    try {
      await this.awaitReaction();
      const isLag = this.plan.kind === "lagging-watch" || this.plan.kind === "stale-restart";
      await this.quiescence.settle({ quietMs: 0, skipMs: isLag ? skipMs.lag : 0, skips: "coarse", isTotal: true });
    } catch (error) {
      if (!(error instanceof UnsettledError)) throw error;
    }
  }

  async end(): Promise<void> {
    const undo = this.#undo;
    this.#undo = undefined;
    await undo?.();
  }

  /** Waits until the operator has its watches, and has been silent for a moment. */
  async awaitReaction(resources: readonly string[] = this.reference.initialWatches, needsSilence: boolean = true): Promise<void> {
    const { operator } = this;
    const silenceMsMin = (): number =>
      operator.clock.problem === undefined ? skippedReactionMs : Math.min(reactionMs, operator.check.quietMs);
    await this.quiescence.settle({
      quietMs: Math.max(operator.check.quietMs, reconnectMsMin),
      skipMs: skipMs.reconnect,
      isBrief: true,
      isDone: (silenceMs) =>
        (!needsSilence || silenceMs >= silenceMsMin()) &&
        resources.every((resource) => operator.leader?.proxy.watches.resources.includes(resource) ?? true),
    });
  }

  #trigger(undo?: () => void | Promise<void>): void {
    this.isTriggered = true;
    this.#undo = undo;
    this.operator.recorder.progress++;
    this.operator.recorder.tell("fault", this.plan.description);
  }

  #holdWatches(): void {
    const { plan, operator } = this;
    const watches = operator.leader?.proxy.watches;
    if (watches === undefined) return;
    watches.hold(plan.resource);
    this.#trigger(async () => {
      operator.recorder.tell("fault", plan.kind === "lagging-watch" ? "The watch catches up" : "The watch expires");
      if (plan.kind === "lagging-watch") return watches.release();
      const { resources } = watches;
      watches.expire();
      await this.awaitReaction(resources, false);
    });
  }

  async #onWrite(write: Write, call: Call, replica: Replica): Promise<WriteDecision> {
    const { plan, operator } = this;
    if (this.isTriggered || this.#isCancelled) return undefined;
    if (this.#hasStepBegun && (plan.kind === "lagging-watch" || plan.kind === "expired-watch")) this.#holdWatches();
    const isPlanned = (earlier: readonly Write[]): boolean => !this.isTriggered && writeID(write, earlier, this.names) === plan.write;
    if (plan.kind === "crash-after" || plan.kind === "lost-response")
      return (_, isEffective) => (isEffective && isPlanned(operator.recorder.writes.slice(0, -1)) ? this.#drop(replica) : "send");
    if (!isPlanned(operator.recorder.writes)) return undefined;
    switch (plan.kind) {
      case "crash-before":
        return this.#drop(replica);
      case "throttle":
      case "server-error":
        this.#trigger();
        return plan.kind === "throttle" ? 429 : 500;
      case "conflict":
        return void (await this.#touch(call));
      case "two-leaders":
        await this.#depose(replica);
        return plan.exitsAtOnce ? () => this.#drop(replica) : undefined;
      default:
        return undefined;
    }
  }

  #drop(replica: Replica): "drop" {
    if (!this.isTriggered) this.#trigger();
    if (this.plan.kind !== "lost-response") void this.operator.kill(replica);
    return "drop";
  }

  /** Gives the object a new resourceVersion and a watch event. It changes managedFields, because operators copy labels and annotations. */
  async #touch({ info }: Call): Promise<void> {
    const { apiGroup: group, apiVersion: version, resource, namespace, name } = info;
    const value = {
      // The same entry twice would change nothing.
      manager: `lenj-check-${this.plan.step + 1}`,
      operation: "Update",
      apiVersion: [group, version].filter(Boolean).join("/"),
      fieldsType: "FieldsV1",
      fieldsV1: { "f:metadata": { "f:annotations": { "f:lenj.dev/conflict": {} } } },
    };
    const key = namespace === "" || resource === "namespaces" ? { name } : { namespace, name };
    const body = [{ op: "add", path: "/metadata/managedFields/-", value }];
    await this.operator.testbed.client.patch({ group, version, resource }, key, { type: "json", body }).then(
      () => this.#trigger(),
      () => {}, // The object is gone, or admission refuses. The plan is reported as not triggered.
    );
  }

  #depose(replica: Replica): Promise<void> {
    const { operator } = this;
    operator.leader = undefined;
    replica.proxy.watches.hold();
    replica.stall = new Promise((resume) =>
      this.#trigger(async () => {
        operator.recorder.markSettled();
        operator.recorder.tell("fault", "The former leader resumes");
        resume();
        replica.proxy.watches.release();
        await this.endure();
        operator.recorder.tell("process", "The former leader stops");
        await operator.kill(replica);
      }),
    );
    return replica.stall;
  }
}
