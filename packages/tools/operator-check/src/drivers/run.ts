// One run: a new cluster, the operator, the steps, and at most one fault.
//
// Owns:  the testbed, the operator and a directory, until executeRun returns.
// U1. Each stage is judged when it has settled, because a later step may hide the damage. The first stage with symptoms ends a faulty run.
// U2. A state that matches the reference is accepted at once. A state that differs is accepted only after the operator's timers had time.
// U3. A run that differs before its fault continues without the fault, as one more sample of what varies.
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type Check, CheckError } from "../check.js";
import type { Names } from "../core/names.js";
import { type Comparison, compareDeletions, compareState, inspectState, sortSymptoms } from "../core/oracles.js";
import type { Plan } from "../core/plan.js";
import { Recorder } from "../core/recorder.js";
import { type Reference, symptomKey } from "../core/reference.js";
import { type State, stateOf } from "../core/state.js";
import { abridgeStory, type Stage, stagesOf, type Trace } from "../core/trace.js";
import type { Symptom } from "../result.js";
import { startTestbed } from "../testbed/drivers/start-testbed.js";
import { Injector } from "./injector.js";
import { Operator } from "./operator.js";
import { OutOfBudgetError, type Patience, Quiescence, UnsettledError } from "./quiescence.js";

export interface Fault {
  readonly plan: Plan;
  /** Those that the plan was derived with. */
  readonly names: Names;
  readonly reference: Reference;
  /** The silence that U2 waits for, in real time and in skipped time. */
  readonly recovery: Pick<Patience, "quietMs" | "skipMs" | "deadlineMs">;
}

export interface RunRequest {
  readonly check: Check;
  readonly seed: number;
  /** Replaces that of the check. */
  readonly quietMs: number;
  /** The silence to skip after each step of a reference run, or after a fault, to see what the operator's timers do. */
  readonly lookAheadMs: number;
  readonly lab?: string | undefined;
  /** Undefined for a reference run. */
  readonly fault?: Fault | undefined;
}

/** A reference run has failed after it let time pass. */
export class LateFailure extends CheckError {}

class StepError extends Error {}

/** A client waits for the Retry-After of one second. */
const throttledMs = 1_500;
/** A command that runs for longer is taken to wait for the end of the fault. */
const commandMsMin = 3_000;

export async function executeRun(request: RunRequest, parent: string, signal: AbortSignal, onLongWait: () => void): Promise<Trace> {
  const { check, seed, quietMs, lookAheadMs, lab, fault } = request;
  const directory = mkdtempSync(join(parent, "run-"));
  const recorder = new Recorder(check, Date.now());
  const testbed = await startTestbed(check, { seed, directory, lab, onChange: (change) => recorder.onChange(change) });
  const operator = new Operator({ ...check, quietMs }, testbed, recorder, directory);
  try {
    const quiescence = new Quiescence(operator, signal, onLongWait);
    if (fault === undefined) return await new ReferenceRun(operator, quiescence, lookAheadMs).execute();
    return await new FaultyRun(
      new Injector(fault.plan, fault.reference, fault.names, operator, quiescence),
      fault.recovery,
      lookAheadMs,
    ).execute();
  } finally {
    await operator.close();
    await testbed.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

abstract class Run {
  constructor(
    readonly operator: Operator,
    readonly quiescence: Quiescence,
    readonly lookAheadMs: number,
  ) {}

  protected titleOf(step: number): string {
    return this.operator.check.steps[step]?.title ?? "";
  }

  protected beginStage(step: number): void {
    this.operator.step = step;
    this.operator.hasStepBegun = true;
    this.operator.leader?.requests.clear();
    this.operator.recorder.tell("step", this.titleOf(step));
  }

  /** A step's command may wait for the operator. */
  protected async whileStepRuns(_idleMs: number): Promise<void> {
    await this.quiescence.restartIfDown();
  }

  /** Throws a StepError if the step fails, or if its condition does not hold after this much silence. */
  protected async executeStep(step: number, patience: Patience): Promise<void> {
    const { quiescence, operator } = this;
    const fail = (reason: string): never => {
      quiescence.signal.throwIfAborted();
      throw new StepError(`Step ${step + 1} (${this.titleOf(step)}) failed: ${reason}`);
    };
    const isDone = (): Promise<boolean> => {
      const timeout = AbortSignal.timeout(operator.check.timeoutMs);
      const work = operator.testbed
        .executeStep(step, AbortSignal.any([quiescence.signal, timeout]))
        .catch((error: Error) => fail(timeout.aborted ? "it timed out" : error.message));
      return quiescence.drive(work, (idleMs) => this.whileStepRuns(idleMs));
    };
    if (!(await isDone()) && !(await quiescence.settle({ ...patience, isDone }))) fail("its condition never held");
  }

  protected trace(parts: Partial<Trace>): Trace {
    const { recorder, events, reads, staleReadable, locks, accesses, clock } = this.operator;
    return {
      stages: [],
      writes: recorder.writes,
      reads,
      events,
      initialWatches: [],
      staleReadable: [...staleReadable],
      hasLeaderElection: locks.size > 0,
      accesses: [...accesses.values()],
      isTriggered: false,
      symptoms: sortSymptoms([...recorder.symptoms.values()]),
      hasDiverged: false,
      isUndecided: false,
      delayMsMax: this.quiescence.delayMsMax,
      clockProblem: clock.problem,
      noise: [...recorder.noise],
      story: abridgeStory(recorder.story),
      ...parts,
    };
  }
}

class ReferenceRun extends Run {
  async execute(): Promise<Trace> {
    const { operator, quiescence } = this;
    const { check, recorder } = operator;
    try {
      await quiescence.settle({ quietMs: check.quietMs, isBrief: true });
      const initialWatches = operator.leader?.proxy.watches.resources ?? [];
      const stages: Stage[] = [];
      for (const steps of stagesOf(check.steps)) stages.push(await this.#executeStage(steps));
      if (recorder.writes.length === 0 && recorder.symptoms.size === 0)
        throw operator.failure(
          "The operator wrote nothing, so there is nothing to check. It must have the permissions that it needs, and the steps must create a resource that it watches.",
        );
      return this.trace({ stages, initialWatches });
    } catch (error) {
      if (!(error instanceof StepError || error instanceof UnsettledError)) throw error;
      const place = `step ${operator.step + 1} (${this.titleOf(operator.step)})`;
      const outcome = error instanceof StepError ? `finish. ${error.message}` : `settle in ${place}. ${error.message}.`;
      const failure = operator.failure(`The reference run, which has no faults, did not ${outcome}`);
      throw this.lookAheadMs > 0 && operator.clock.skippedMs > 3 * check.quietMs ? new LateFailure(failure.message) : failure;
    }
  }

  async #executeStage(steps: readonly [number, ...number[]]): Promise<Stage> {
    const { quiescence } = this;
    const { check, recorder } = this.operator;
    const revisionBefore = recorder.revision;
    this.beginStage(steps[0]);
    for (const step of steps) await this.executeStep(step, { quietMs: check.timeoutMs, skipMs: check.recoveryMs });
    await quiescence.settle({ quietMs: check.quietMs, skipMs: this.lookAheadMs });
    if (recorder.invariantError !== undefined) throw new CheckError(`${recorder.invariantError}. Guard optional fields with has().`);
    for (const symptom of inspectState(recorder.objects, steps.includes(check.steps.length - 1), check.ignore)) recorder.report(symptom);
    recorder.markSettled();
    return {
      ...recorder.snapshot(),
      step: steps[0],
      revisionBefore,
      revisionAfter: recorder.revision,
      silenceMsMax: quiescence.silenceMsMax,
      drift: quiescence.drift,
    };
  }
}

class FaultyRun extends Run {
  readonly #stages: Stage[] = [];
  #hasSkippedStep = false;
  #hasDiverged = false;
  /** After the previous stage, and after this one. */
  #states: [previous?: State | undefined, current?: State] = [];

  constructor(
    readonly injector: Injector,
    readonly recovery: Fault["recovery"],
    lookAheadMs: number,
  ) {
    super(injector.operator, injector.quiescence, lookAheadMs);
  }

  async execute(): Promise<Trace> {
    const { injector, operator } = this;
    const { recorder, check } = operator;
    let isUndecided = false;
    try {
      await injector.awaitReaction(undefined, false);
      for (const steps of stagesOf(check.steps)) {
        await this.#executeStage(steps);
        const { isTriggered, plan } = injector;
        if (isTriggered && this.#symptoms().length > 0) break;
        if (steps[0] >= plan.lastStep && (plan.endsEarly || !isTriggered) && !this.#hasDiverged) break;
      }
    } catch (error) {
      if (error instanceof StepError)
        recorder.report({ oracle: "step-failed", subject: this.titleOf(operator.step), message: error.message, fields: [] });
      else if (error instanceof OutOfBudgetError) isUndecided = this.#symptoms().length === 0;
      else if (!(error instanceof UnsettledError)) throw error;
      else if (error.subject !== undefined)
        recorder.report({ oracle: "hot-loop", subject: error.subject, message: error.message, fields: [] });
    }
    const { isTriggered } = injector;
    const stages = isTriggered ? [] : this.#stages;
    return this.trace({ stages, isTriggered, isUndecided, hasDiverged: this.#hasDiverged, symptoms: this.#symptoms() });
  }

  protected override async whileStepRuns(idleMs: number): Promise<void> {
    await super.whileStepRuns(idleMs);
    if (idleMs > Math.max(this.operator.check.quietMs, commandMsMin)) await this.injector.end();
  }

  #symptoms(): Symptom[] {
    const { knownSymptoms } = this.injector.reference;
    return sortSymptoms([...this.operator.recorder.symptoms.values()].filter((symptom) => !knownSymptoms.includes(symptomKey(symptom))));
  }

  #comparison(): Comparison {
    const { step, check } = this.operator;
    const [previous] = this.#states;
    return { reference: this.injector.reference, previous, step, ignore: check.ignore, hasSkippedStep: this.#hasSkippedStep };
  }

  /** Nothing recovers while a fault lasts. Without a fault, nothing takes longer than in the reference runs. */
  #patience(): Patience {
    const { reference, isActive, isTriggered } = this.injector;
    const { step, check } = this.operator;
    if (isActive) return { quietMs: check.quietMs };
    const quietMs = Math.max(check.quietMs, 1.5 * (reference.stages.find((stage) => stage.step === step)?.silenceMsMax ?? 0));
    return isTriggered
      ? { ...this.recovery, quietMs: Math.max(quietMs, this.recovery.quietMs) }
      : { quietMs, skipMs: this.recovery.skipMs };
  }

  async #executeStage([step, ...waits]: readonly [number, ...number[]]): Promise<void> {
    const { injector } = this;
    const { recorder } = this.operator;
    this.beginStage(step);
    this.#states = [this.#states[1]];
    await injector.beforeStep(step);
    const wasTriggered = injector.isTriggered;
    try {
      await this.executeStep(step, this.#patience());
    } catch (error) {
      // A step may depend on what the fault delays, or on a webhook that it interrupts. A user would try again.
      if (!(error instanceof StepError) || (!injector.isActive && wasTriggered === injector.isTriggered)) throw error;
      await injector.end();
      await this.quiescence.settle(this.#patience());
      await this.executeStep(step, this.#patience());
    }
    const { plan } = injector;
    if (step < plan.lastStep && (injector.isActive || (plan.kind === "lagging-watch" && step === plan.step && !this.#hasDiverged))) {
      await injector.endure();
      // The next step may count on the removal of an object that the operator's finalizer holds.
      if (injector.isActive && !recorder.objects.some(({ metadata }) => metadata?.deletionTimestamp))
        return void (this.#hasSkippedStep = true);
    }
    await this.#judge();
    if (this.#symptoms().length === 0) for (const wait of waits) await this.executeStep(wait, this.#patience());
    if (await injector.afterStage(step)) await this.#judge();
  }

  async #judge(): Promise<void> {
    const { injector, quiescence } = this;
    const { recorder, step } = this.operator;
    let cached = { revision: -1, differences: [] as Symptom[] };
    const differences = (): Symptom[] => {
      const { revision } = recorder;
      if (revision !== cached.revision || !this.operator.testbed.isVirtual)
        cached = { revision, differences: compareState(recorder.snapshot(), this.#comparison()) };
      return cached.differences;
    };
    const converge = async (): Promise<void> => {
      const wasTriggered = injector.isTriggered;
      const isDone = (): boolean =>
        injector.isTriggered !== wasTriggered || injector.isActive || (!injector.awaitsRequest && differences().length === 0);
      await quiescence
        .settle({ ...this.#patience(), isDone })
        .catch((error: unknown) => (injector.isActive && error instanceof UnsettledError ? undefined : Promise.reject(error)));
      if (injector.isTriggered !== wasTriggered && !injector.isActive) await converge();
    };
    if (!injector.isActive) await converge();
    if (injector.isActive) {
      await injector.endure();
      await injector.end();
      await injector.awaitReaction();
      await converge();
    }
    if (injector.isTriggered && step <= injector.plan.lastStep && differences().length === 0) {
      // The state may match only because the operator has not yet retried or restarted.
      await injector.awaitReaction();
      const quietMs = injector.plan.kind === "throttle" ? throttledMs : 0;
      await quiescence.settle({ quietMs, skipMs: this.lookAheadMs, isBrief: true });
      await converge();
    }
    const snapshot = recorder.snapshot();
    const symptoms = [...differences(), ...compareDeletions(snapshot, this.#comparison())];
    if (injector.isTriggered) for (const symptom of symptoms) recorder.report(symptom);
    else this.#stages.push({ ...snapshot, step, revisionBefore: 0, revisionAfter: 0, silenceMsMax: 0, drift: [] });
    if (!injector.isTriggered && symptoms.length > 0) {
      this.#hasDiverged = true;
      injector.cancel();
    }
    this.#states[1] = stateOf(snapshot, injector.reference.names);
    recorder.markSettled();
  }
}
