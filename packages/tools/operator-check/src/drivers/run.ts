// What all runs share: executing the steps, and collecting the trace.
import { sortSymptoms } from "../core/oracles.js";
import { abridgeStory, type Trace } from "../core/trace.js";
import type { Operator } from "./operator.js";
import type { Patience, Quiescence } from "./quiescence.js";

export class StepError extends Error {}

const outputLengthMax = 300;

/** A command's failure has its standard output. */
const describeFailure = ({ message, output = "" }: Error & { output?: string }): string =>
  output.trim() === "" ? message : `${message} (output: ${output.trim().slice(-outputLengthMax).replace(/\s+/g, " ")})`;

export abstract class Run {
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
    this.operator.stepRevisions.set(step, this.operator.recorder.revision);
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
        .catch((error: Error) => fail(timeout.aborted ? "it timed out" : describeFailure(error)));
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
      passedCount: 0,
      isTriggered: false,
      symptoms: sortSymptoms([...recorder.symptoms.values()]),
      isUndecided: false,
      delayMsMax: this.quiescence.delayMsMax,
      silenceMsMax: this.quiescence.silenceMsMax,
      clockProblem: clock.problem,
      noise: [...recorder.noise],
      accepted: [],
      story: abridgeStory(recorder.story),
      ...parts,
    };
  }
}
