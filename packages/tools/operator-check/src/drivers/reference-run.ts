// A run without faults, which records the state after each stage.
import { CheckError } from "../check.js";
import { isCronJob } from "../core/masks.js";
import { inspectState } from "../core/oracles.js";
import { type Stage, stagesOf, type Trace } from "../core/trace.js";
import { UnsettledError } from "./quiescence.js";
import { Run, StepError } from "./run.js";

/** Why a reference run that has failed might finish under other conditions. */
export interface Circumstances {
  readonly hasLookedAhead?: boolean;
  readonly hasCronJob?: boolean;
}

export class ReferenceFailure extends CheckError {
  constructor(
    message: string,
    readonly circumstances: Circumstances,
  ) {
    super(message);
  }
}

const wroteNothing =
  "The operator wrote nothing, so there is nothing to check. It must have the permissions that it needs, and the steps must create a resource that it watches.";

export class ReferenceRun extends Run {
  async execute(): Promise<Trace> {
    const { operator, quiescence } = this;
    const { check, recorder } = operator;
    const hasCronJob = (): boolean => [...check.setup, ...recorder.objects].some(isCronJob);
    try {
      await quiescence.settle({ quietMs: check.quietMs, isBrief: true });
      const initialWatches = operator.leader?.proxy.watches.resources ?? [];
      const initial = recorder.snapshot();
      const stages: Stage[] = [];
      const symptomSteps: Record<string, number> = {};
      for (const steps of stagesOf(check.steps)) {
        stages.push(await this.#executeStage(steps));
        for (const key of recorder.symptoms.keys()) symptomSteps[key] ??= steps[0];
      }
      if (recorder.writes.length === 0 && recorder.symptoms.size === 0)
        throw new ReferenceFailure(operator.failure(wroteNothing).message, { hasCronJob: hasCronJob() });
      return this.trace({ initial, stages, initialWatches, symptomSteps });
    } catch (error) {
      if (!(error instanceof StepError || error instanceof UnsettledError)) throw error;
      const place = `step ${operator.step + 1} (${this.titleOf(operator.step)})`;
      const outcome = error instanceof StepError ? `finish. ${error.message}` : `settle in ${place}. ${error.message}.`;
      const failure = operator.failure(`The reference run, which has no faults, did not ${outcome}`);
      throw new ReferenceFailure(failure.message, {
        hasLookedAhead: this.lookAheadMs > 0 && operator.clock.skippedMs > 3 * check.quietMs,
        hasCronJob: hasCronJob(),
      });
    }
  }

  async #executeStage(steps: readonly [number, ...number[]]): Promise<Stage> {
    const { quiescence } = this;
    const { check, recorder } = this.operator;
    const revisionBefore = recorder.revision;
    this.beginStage(steps[0]);
    for (const step of steps) await this.executeStep(step, { quietMs: check.timeoutMs, skipMs: check.recoveryMs });
    await quiescence.settle({ quietMs: check.quietMs, skipMs: this.lookAheadMs });
    if (recorder.invariantError !== undefined) throw new CheckError(recorder.invariantError);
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
