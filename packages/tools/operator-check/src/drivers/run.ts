// One run: a new cluster, the operator, the steps, and at most one fault.
//
// Owns:  the testbed, the operator and a directory, until executeRun returns.
// U1. Each stage is judged when it has settled, because a later step may hide the damage. The first stage with symptoms ends a faulty run.
// U2. A state that matches the reference is accepted at once. A state that differs is accepted only after the operator's timers had time.
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type Check, CheckError } from "../check.js";
import { type Comparison, compareDeletions, compareState, inspectState, sortSymptoms } from "../core/oracles.js";
import type { Plan } from "../core/plans.js";
import { Recorder } from "../core/recorder.js";
import { type Reference, symptomKey } from "../core/reference.js";
import { abridgeStory, type Stage, stagesOf, type Trace } from "../core/trace.js";
import type { Symptom } from "../result.js";
import { startTestbed } from "../testbed/drivers/start-testbed.js";
import { Injector } from "./injector.js";
import { Operator } from "./operator.js";
import { Quiescence, UnsettledError } from "./quiescence.js";

export interface RunRequest {
  readonly check: Check;
  readonly seed: number;
  /** Replaces that of the check. */
  readonly quietMs: number;
  readonly lab?: string | undefined;
  /** Undefined for a reference run. `patience` multiplies the silence that U2 waits for. */
  readonly fault?: { readonly plan: Plan; readonly reference: Reference; readonly patience: number } | undefined;
}

class StepError extends Error {}

/** A client waits for the Retry-After of one second. */
const throttledMs = 1_500;
/** A command that runs for longer is taken to wait for the end of the fault. */
const commandMsMin = 3_000;

export async function executeRun({ check, seed, quietMs, lab, fault }: RunRequest, parent: string, signal: AbortSignal): Promise<Trace> {
  const directory = mkdtempSync(join(parent, "run-"));
  const recorder = new Recorder(check);
  const testbed = await startTestbed(check, { seed, directory, lab, onChange: (change) => recorder.onChange(change) });
  const operator = new Operator({ ...check, quietMs }, testbed, recorder, directory);
  try {
    const quiescence = new Quiescence(operator, signal);
    if (fault === undefined) return await new ReferenceRun(operator, quiescence).execute();
    return await new FaultyRun(new Injector(fault.plan, fault.reference, operator, quiescence), fault.patience).execute();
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
  ) {}

  protected titleOf(step: number): string {
    return this.operator.check.steps[step]?.title ?? "";
  }

  protected beginStage(step: number): void {
    this.operator.step = step;
    this.operator.leader?.requests.clear();
    this.operator.recorder.tell("step", this.titleOf(step));
  }

  /** A step's command may wait for the operator. */
  protected async whileStepRuns(_idleMs: number): Promise<void> {
    await this.quiescence.restartIfDown();
  }

  /** Throws a StepError if the step fails, or if its condition does not hold after this much silence. */
  protected async executeStep(step: number, quietMs: number): Promise<void> {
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
    if (!(await isDone()) && !(await quiescence.settle({ quietMs, isDone }))) fail("its condition never held");
  }

  protected trace(parts: Partial<Trace>): Trace {
    const { recorder, events, staleReadable, locks, accesses } = this.operator;
    return {
      stages: [],
      writes: recorder.writes,
      events,
      initialWatches: [],
      staleReadable: [...staleReadable],
      hasLeaderElection: locks.size > 0,
      accesses: [...accesses.values()],
      isTriggered: false,
      symptoms: sortSymptoms([...recorder.symptoms.values()]),
      unstableFields: [],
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
          "The operator wrote nothing, so there is nothing to check. The steps must create a resource that it watches.",
        );
      return this.trace({ stages, initialWatches });
    } catch (error) {
      if (error instanceof StepError) throw operator.failure(`The reference run, which has no faults, did not finish. ${error.message}`);
      if (!(error instanceof UnsettledError)) throw error;
      const place = `step ${operator.step + 1} (${this.titleOf(operator.step)})`;
      throw operator.failure(`The reference run, which has no faults, did not settle in ${place}. ${error.message}.`);
    }
  }

  async #executeStage(steps: readonly [number, ...number[]]): Promise<Stage> {
    const { quiescence } = this;
    const { check, recorder } = this.operator;
    const revisionBefore = recorder.revision;
    this.beginStage(steps[0]);
    for (const step of steps) await this.executeStep(step, check.timeoutMs);
    await quiescence.settle({ quietMs: check.quietMs });
    if (recorder.invariantError !== undefined) throw new CheckError(`${recorder.invariantError}. Guard optional fields with has().`);
    for (const symptom of inspectState(recorder.objects, steps.includes(check.steps.length - 1), check.ignore)) recorder.report(symptom);
    recorder.markSettled();
    return {
      ...recorder.snapshot(),
      step: steps[0],
      revisionBefore,
      revisionAfter: recorder.revision,
      silenceMsMax: quiescence.silenceMsMax,
    };
  }
}

class FaultyRun extends Run {
  readonly #unstableFields: string[] = [];
  #hasSkippedStep = false;

  constructor(
    readonly injector: Injector,
    readonly patience: number,
  ) {
    super(injector.operator, injector.quiescence);
  }

  async execute(): Promise<Trace> {
    const { injector, operator } = this;
    const { recorder, check } = operator;
    try {
      await injector.awaitReaction(undefined, 0);
      for (const steps of stagesOf(check.steps)) {
        await this.#executeStage(steps);
        const { isTriggered, plan } = injector;
        if (isTriggered && this.#symptoms().length > 0) break;
        if (steps[0] >= plan.lastStep && (plan.endsEarly || !isTriggered)) break;
      }
    } catch (error) {
      if (error instanceof StepError)
        recorder.report({ oracle: "step-failed", subject: this.titleOf(operator.step), message: error.message, fields: [] });
      else if (!(error instanceof UnsettledError)) throw error;
      else if (error.subject !== undefined)
        recorder.report({ oracle: "hot-loop", subject: error.subject, message: error.message, fields: [] });
    }
    return this.trace({ isTriggered: injector.isTriggered, symptoms: this.#symptoms(), unstableFields: this.#unstableFields });
  }

  protected override async whileStepRuns(idleMs: number): Promise<void> {
    await super.whileStepRuns(idleMs);
    if (idleMs > Math.max(this.#quietMs(), commandMsMin)) await this.injector.end();
  }

  #symptoms(): Symptom[] {
    const { knownSymptoms } = this.injector.reference;
    return sortSymptoms([...this.operator.recorder.symptoms.values()].filter((symptom) => !knownSymptoms.includes(symptomKey(symptom))));
  }

  #comparison(): Comparison {
    const { reference } = this.injector;
    const { step, check } = this.operator;
    return { reference, unstableFields: [...this.#unstableFields], step, ignore: check.ignore, hasSkippedStep: this.#hasSkippedStep };
  }

  #quietMs(): number {
    const { reference, plan } = this.injector;
    const learnedMs = reference.stages.find(({ step }) => step === this.operator.step)?.silenceMsMax ?? 0;
    return this.patience * Math.max(this.operator.check.quietMs, 1.5 * learnedMs) + (plan.kind === "throttle" ? throttledMs : 0);
  }

  async #executeStage([step, ...waits]: readonly [number, ...number[]]): Promise<void> {
    const { injector } = this;
    const { recorder } = this.operator;
    this.beginStage(step);
    await injector.beforeStep(step);
    const wasTriggered = injector.isTriggered;
    try {
      await this.executeStep(step, this.#quietMs());
    } catch (error) {
      // A step may depend on what the fault delays, or on a webhook that it interrupts. A user would try again.
      if (!(error instanceof StepError) || (!injector.isActive && wasTriggered === injector.isTriggered)) throw error;
      await injector.end();
      await this.quiescence.settle({ quietMs: this.#quietMs() });
      await this.executeStep(step, this.#quietMs());
    }
    const { plan } = injector;
    if (step < plan.lastStep && (injector.isActive || (plan.kind === "lagging-watch" && step === plan.step))) {
      await injector.endure();
      // The next step may count on the removal of an object that the operator's finalizer holds.
      if (!recorder.objects.some(({ metadata }) => metadata?.deletionTimestamp)) return void (this.#hasSkippedStep = true);
    }
    await this.#judge();
    if (this.#symptoms().length === 0) for (const wait of waits) await this.executeStep(wait, this.#quietMs());
    if (await injector.afterStage(step)) await this.#judge();
  }

  async #judge(): Promise<void> {
    const { injector } = this;
    const { recorder, step } = this.operator;
    let cached = { revision: -1, differences: [] as Symptom[] };
    const differences = (): Symptom[] => {
      const { revision } = recorder;
      if (revision !== cached.revision || !this.operator.testbed.isVirtual)
        cached = { revision, differences: compareState(recorder.snapshot(), this.#comparison()) };
      return cached.differences;
    };
    const converge = (): Promise<unknown> =>
      this.quiescence
        .settle({ quietMs: this.#quietMs(), isDone: () => injector.isActive || (!injector.awaitsWrite && differences().length === 0) })
        .catch((error: unknown) => (injector.isActive && error instanceof UnsettledError ? undefined : Promise.reject(error)));
    if (!injector.isActive) await converge();
    if (injector.isTriggered && step <= injector.plan.lastStep && (injector.isActive || differences().length === 0)) {
      if (injector.isActive) await injector.endure();
      await injector.end();
      // The state may match only because the operator has not yet retried or restarted.
      await injector.awaitReaction();
      await converge();
    }
    const symptoms = [...differences(), ...compareDeletions(recorder.snapshot(), this.#comparison())];
    for (const symptom of symptoms) {
      const { subject, fields } = symptom;
      if (injector.isTriggered) recorder.report(symptom);
      else this.#unstableFields.push(...(fields.length === 0 ? [subject] : fields.map(({ path }) => `${subject} ${path}`)));
    }
    recorder.markSettled();
  }
}
