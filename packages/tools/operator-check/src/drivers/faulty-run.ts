// A run with one fault at a time, which is judged against the reference.
//
// U1. Each stage is judged when it has settled, because a later step may hide the damage. The first stage with symptoms ends a faulty run.
// U2. A state that matches the reference is accepted at once. A state that differs is accepted only after the operator's timers had time.
// U3. A run that differs before its first fault continues without faults, as one more sample of what varies.
// U4. The first plan that does not pass ends the run.
// U5. A command may test what the operator does outside the cluster, so no state shows that the stages before it are finished. They get
//     the time of U2 if that can be skipped, and in the last confirmation. Otherwise a command that fails gets it, and another attempt.
import type { Names } from "../core/names.js";
import { type Comparison, compareDeletions, compareState, sortSymptoms } from "../core/oracles.js";
import type { Plan } from "../core/plan.js";
import { type Reference, symptomKey } from "../core/reference.js";
import { keepsProcess } from "../core/series.js";
import { type State, stateOf } from "../core/state.js";
import { type Evidence, type Snapshot, type Stage, stagesOf, type Trace } from "../core/trace.js";
import type { Symptom } from "../result.js";
import { Injector } from "./injector.js";
import type { Operator } from "./operator.js";
import { OutOfBudgetError, type Patience, type Quiescence, UnsettledError } from "./quiescence.js";
import { Run, StepError } from "./run.js";

export interface Fault {
  /** From `arrangeSeries`. */
  readonly series: readonly [Plan, ...Plan[]];
  /** Those that the plans were derived with. */
  readonly names: Names;
  readonly reference: Reference;
  /** The silence that U2 waits for, in real time and in skipped time. */
  readonly recovery: Pick<Patience, "quietMs" | "skipMs" | "skips" | "deadlineMs">;
  readonly isLastConfirmation?: boolean | undefined;
}

interface Settled {
  readonly snapshot: Snapshot;
  readonly state: State;
}

/** A client waits for the Retry-After of one second. */
const throttledMs = 1_500;
/** A command that runs for longer is taken to wait for the end of the fault. */
const commandMsMin = 3_000;

export class FaultyRun extends Run {
  #injector: Injector;
  #passedCount = 0;
  readonly #stages: Stage[] = [];
  readonly #accepted = new Set<string>();
  #skippedStep: number | undefined;
  #divergence: string | undefined;
  #blockedStep: number | undefined;
  /** After the previous stage, and after this one. */
  #states: [previous?: Settled | undefined, current?: Settled] = [];
  readonly #evidence: Evidence[] = [];

  constructor(
    operator: Operator,
    quiescence: Quiescence,
    lookAheadMs: number,
    readonly fault: Fault,
  ) {
    super(operator, quiescence, lookAheadMs);
    this.#injector = new Injector(fault.series[0], fault.reference, fault.names, operator, quiescence);
  }

  async execute(): Promise<Trace> {
    const { operator } = this;
    const { recorder, check } = operator;
    let isUndecided = false;
    try {
      await this.#injector.awaitReaction(undefined, false);
      for (const steps of stagesOf(check.steps)) {
        await this.#executeStage(steps);
        while (this.#beginNextPlan()) if (await this.#injector.afterStage(steps[0])) await this.#judge();
        const { isTriggered, plan } = this.#injector;
        if (isTriggered ? this.#symptoms().length > 0 : this.#divergence && this.#passedCount > 0) break;
        if (
          steps[0] >= plan.lastStep &&
          ((plan.endsEarly && !keepsProcess(plan)) || !isTriggered || this.#hasOtherHistory()) &&
          !this.#divergence
        )
          break;
      }
    } catch (error) {
      if (error instanceof StepError)
        recorder.report({ oracle: "step-failed", subject: this.titleOf(operator.step), message: error.message, fields: [] });
      else if (error instanceof OutOfBudgetError) isUndecided = this.#symptoms().length === 0;
      else if (!(error instanceof UnsettledError)) throw error;
      else if (error.subject !== undefined)
        recorder.report({ oracle: "hot-loop", subject: error.subject, message: error.message, fields: [] });
    }
    const [{ isTriggered }, symptoms] = [this.#injector, this.#symptoms()];
    const isSample = !isTriggered && this.#passedCount === 0;
    const passedCount = this.#passedCount + Number(isTriggered && symptoms.length === 0 && !isUndecided);
    const stages = isSample ? this.#stages : [];
    return this.trace({
      stages,
      passedCount,
      isTriggered,
      isUndecided,
      divergence: isSample ? this.#divergence : undefined,
      blockedStep: this.#blockedStep,
      symptoms,
      evidence: this.#evidence,
      accepted: [...this.#accepted],
    });
  }

  /** The state is right only because the operator missed a step, so the reference does not tell what must follow. */
  #hasOtherHistory(): boolean {
    const [, current] = this.#states;
    const strict = { ...this.#comparison(), skippedStep: undefined };
    return (
      this.#skippedStep !== undefined &&
      !this.#injector.isActive &&
      current !== undefined &&
      compareState(current.snapshot, strict).length > 0
    );
  }

  /** Returns false unless the current plan has passed and another follows. */
  #beginNextPlan(): boolean {
    const { operator, quiescence, fault } = this;
    const { plan, isTriggered } = this.#injector;
    const next = fault.series[this.#passedCount + 1];
    if (next === undefined || !isTriggered || operator.step < plan.lastStep || this.#symptoms().length > 0) return false;
    this.#passedCount++;
    this.#injector = new Injector(next, fault.reference, fault.names, operator, quiescence);
    return true;
  }

  protected override async whileStepRuns(idleMs: number): Promise<void> {
    await super.whileStepRuns(idleMs);
    if (idleMs > Math.max(this.operator.check.quietMs, commandMsMin)) await this.#endFaultEarly();
  }

  async #endFaultEarly(): Promise<void> {
    if (this.#injector.isActive) this.#blockedStep = this.operator.step;
    await this.#injector.end();
  }

  #symptoms(): Symptom[] {
    const { knownSymptoms } = this.#injector.reference;
    return sortSymptoms([...this.operator.recorder.symptoms.values()].filter((symptom) => !knownSymptoms.includes(symptomKey(symptom))));
  }

  #comparison(): Comparison {
    const { step, check } = this.operator;
    const previous = this.#states[0]?.state;
    return { reference: this.#injector.reference, previous, step, ignore: check.ignore, skippedStep: this.#skippedStep };
  }

  /** Nothing recovers while a fault lasts. Without a fault, nothing takes longer than in the reference runs. */
  #patience(): Patience {
    const { reference, isActive, isTriggered } = this.#injector;
    const { step, check } = this.operator;
    if (isActive) return { quietMs: check.quietMs };
    const quietMs = Math.max(check.quietMs, 1.5 * (reference.stages.find((stage) => stage.step === step)?.silenceMsMax ?? 0));
    return isTriggered
      ? { ...this.fault.recovery, quietMs: Math.max(quietMs, this.fault.recovery.quietMs) }
      : { quietMs, skipMs: this.lookAheadMs };
  }

  async #executeStage([step, ...waits]: readonly [number, ...number[]]): Promise<void> {
    const injector = this.#injector;
    const { recorder } = this.operator;
    // Within one second, the operator would write the timestamp of its previous restart again.
    const hasRestarts = injector.reference.stages.some(({ restarts }) => restarts.some((counts) => Object.keys(counts).length > 0));
    if (hasRestarts && !injector.isActive) await this.quiescence.settle({ quietMs: 1_000, isBrief: true });
    this.beginStage(step);
    this.#states = [this.#states[1]];
    await injector.beforeStep(step);
    const wasTriggered = injector.isTriggered;
    try {
      await this.executeStep(step, this.#patience());
    } catch (error) {
      // A step may depend on what the fault delays, or on a webhook that it interrupts. A user would try again.
      const mayBeEarly =
        wasTriggered && this.operator.check.steps[step]?.type === "run" && !this.#skipsAhead && !this.fault.isLastConfirmation;
      if (!(error instanceof StepError && (injector.isActive || wasTriggered !== injector.isTriggered || mayBeEarly))) throw error;
      await this.#endFaultEarly();
      await this.quiescence.settle(this.#patience());
      await this.executeStep(step, this.#patience());
    }
    const { plan } = injector;
    if (step < plan.lastStep && (injector.isActive || (plan.kind === "lagging-watch" && step === plan.step && !this.#divergence))) {
      await injector.endure();
      // The next step may count on the removal of an object that the operator's finalizer holds.
      if (injector.isActive && !recorder.objects.some(({ metadata }) => metadata?.deletionTimestamp))
        return void (this.#skippedStep ??= step);
    }
    await this.#judge();
    if (this.#symptoms().length === 0) for (const wait of waits) await this.executeStep(wait, this.#patience());
    if (await injector.afterStage(step)) await this.#judge();
  }

  get #skipsAhead(): boolean {
    return this.lookAheadMs > 0 && this.operator.clock.problem === undefined;
  }

  /** U5. */
  #patienceBeforeCommand(): Patience {
    const { isTriggered, plan } = this.#injector;
    const { step, check } = this.operator;
    const { recovery, isLastConfirmation } = this.fault;
    if (isLastConfirmation && isTriggered && step <= plan.lastStep) return recovery;
    return { quietMs: check.quietMs, skipMs: this.#skipsAhead ? recovery.skipMs : 0 };
  }

  async #judge(): Promise<void> {
    const [injector, { quiescence }] = [this.#injector, this];
    const { recorder, step, check } = this.operator;
    let cached = { revision: -1, differences: [] as Symptom[], accepted: [] as string[] };
    const differences = (): Symptom[] => {
      const { revision } = recorder;
      if (revision !== cached.revision || !this.operator.testbed.isVirtual) {
        const accepted: string[] = [];
        const comparison = { ...this.#comparison(), onAccepted: (field: string) => accepted.push(field) };
        cached = { revision, differences: compareState(recorder.snapshot(), comparison), accepted };
      }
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
      await injector.awaitReaction(undefined, !this.#skipsAhead);
      const quietMs = injector.plan.kind === "throttle" ? throttledMs : 0;
      await quiescence.settle({ quietMs, skipMs: this.lookAheadMs, skips: "coarse", isBrief: true });
      await converge();
    }
    if (check.steps.slice(step + 1).some(({ type }) => type === "run") && differences().length === 0) {
      await quiescence.settle(this.#patienceBeforeCommand());
      await converge();
    }
    const snapshot = recorder.snapshot();
    const symptoms = [...differences(), ...compareDeletions(snapshot, this.#comparison())];
    for (const field of cached.accepted) this.#accepted.add(field);
    if (injector.isTriggered) for (const symptom of symptoms) recorder.report(symptom);
    else this.#stages.push({ ...snapshot, step, revisionBefore: 0, revisionAfter: 0, silenceMsMax: 0, drift: [] });
    if (injector.isTriggered && symptoms.length > 0)
      this.#evidence.push({ step, snapshot, previous: this.#states[0]?.snapshot, skippedStep: this.#skippedStep });
    if (!injector.isTriggered && symptoms.length > 0) {
      this.#divergence ??= [symptoms[0]?.subject, symptoms[0]?.fields[0]?.path].filter(Boolean).join(" ");
      injector.cancel();
    }
    this.#states[1] = { snapshot, state: stateOf(snapshot, injector.reference.names) };
    recorder.markSettled();
  }
}
