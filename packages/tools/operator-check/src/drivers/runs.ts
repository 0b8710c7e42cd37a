// The runs of a campaign, and what they teach about the operator: the reference, its delays and its requests.
//
// L1. Every run without a fault is a sample for the reference, so the reference only ever allows more.
import { debuglog } from "node:util";
import { coded } from "@lenj/base";
import { type Check, CheckError } from "../check.js";
import { isCronJob } from "../core/masks.js";
import { type Names, noNames } from "../core/names.js";
import { noFault, type Plan } from "../core/plan.js";
import { learnReference, type Reference } from "../core/reference.js";
import type { Trace } from "../core/trace.js";
import type { Access } from "../testbed.js";
import type { RunRequest } from "./execute-run.js";
import type { Fault } from "./faulty-run.js";
import type { Circumstances } from "./reference-run.js";
import type { WorkerReply, Workers } from "./workers.js";

/** NODE_DEBUG=lenj-check prints the outcome of each run. */
const debug = debuglog("lenj-check");
/** In real time, one reference run is more patient than the others, to show whether they were patient enough. */
const referencePatiences = [2.5, 1, 1] as const;
export const referenceRunCount: number = referencePatiences.length;
/** kopf, which has the longest default among the common libraries, retries after 60 s. */
const lookAheadMsMin = 65_000;
/** In real time, only the last confirmation of a finding waits for the whole `recovery`. */
const realRecoveryMsMin = 150_000;

export interface Attempt {
  /** Runs of a lower rank start first. */
  readonly rank: number;
  /** It is the first run of its plan, so it does not start after the budget has ended. */
  readonly isFirst?: boolean;
  readonly isLastConfirmation?: boolean;
}

export class Runs {
  readonly samples: Trace[] = [];
  readonly accesses = new Map<string, Access>();
  readonly accepted = new Set<string>();
  readonly notes = new Set<string>();
  readonly delays = { resyncMs: 0, retryMs: 0 };
  reference: Reference = learnReference([]);
  /** Those of the first reference runs. The IDs of plans depend on them. */
  names: Names = noNames;
  count = 0;
  /** When the budget ends, on the wall clock. */
  deadlineMs: number | undefined;
  #looksAhead = true;
  #runsCronJobs: boolean;
  /** The longest delay in a recovery from each kind of fault. */
  readonly #retryMs = new Map<Plan["kind"], number>();

  constructor(
    readonly check: Check,
    readonly workers: Workers,
    readonly lab: string | undefined,
    readonly authority: RunRequest["authority"],
  ) {
    this.#runsCronJobs = lab !== undefined;
  }

  async runReferences(onDone: () => void): Promise<Trace[]> {
    const { quietMs, recoveryMs } = this.check;
    const mayNeedJob = ({ hasCronJob = false }: Circumstances): boolean => hasCronJob && !this.#runsCronJobs;
    const runOne = async (patience: number): Promise<WorkerReply | undefined> => {
      const reply = await this.#run(0, () => ({ quietMs: patience * quietMs, lookAheadMs: this.#looksAhead ? recoveryMs : 0 }));
      if (reply !== undefined && "error" in reply && !reply.hasLookedAhead && !mayNeedJob(reply)) throw new CheckError(reply.error);
      onDone();
      return reply;
    };
    const runAll = async (patiences: readonly number[]): Promise<Trace[]> => {
      const replies = await Promise.all(patiences.map(runOne));
      const [error] = replies.flatMap((reply) => (reply !== undefined && "error" in reply ? [reply] : []));
      const traces = replies.flatMap((reply) => (reply !== undefined && "trace" in reply ? [reply.trace] : []));
      if (error === undefined) return traces;
      if (traces.length > 0)
        throw new CheckError(
          `${error.error}\nOther reference runs finished. Look for a race, for state that runs share, or for something that expires after about \`recovery\`.`,
        );
      if (mayNeedJob(error)) {
        this.#runsCronJobs = true;
        return runAll(referencePatiences);
      }
      // A step may count on something that expires.
      this.#looksAhead = false;
      this.notes.add(
        `What the operator does later than \`quiet\` was not checked, because all reference runs failed when \`recovery\` passed between the steps, and none without it. Unless something is meant to expire, that is a bug. ${error.error.split("\n")[0]}`,
      );
      return runAll(referencePatiences);
    };
    const traces = await runAll(referencePatiences);
    // If the operator acted after a longer silence than the other runs allowed, they took an intermediate state for final.
    const isBrief = !this.#looksAhead || traces.some(({ clockProblem }) => clockProblem !== undefined);
    if (isBrief && traces[0]?.stages.some(({ silenceMsMax }) => silenceMsMax > 0.9 * quietMs))
      traces.push(...(await runAll(traces.splice(1).map(() => referencePatiences[0]))));
    if (!this.#runsCronJobs && [...this.check.setup, ...(traces[0]?.stages ?? []).flatMap(({ objects }) => objects)].some(isCronJob))
      this.notes.add("CronJobs created no Jobs, because no step waits for one.");
    this.samples.push(...traces);
    this.reference = learnReference(traces);
    this.names = this.reference.names;
    this.delays.resyncMs = Math.max(...traces.map(({ delayMsMax }) => delayMsMax));
    return traces;
  }

  /** Unlike a reference run, a control run leaves a step as soon as the state matches, so it is quick. */
  async runControls(count: number): Promise<void> {
    const plan = { ...noFault, lastStep: this.check.steps.length - 1, targets: [] };
    const runOne = async (attempts: number): Promise<void> => {
      const reply = await this.runSeries([plan], { rank: -1 });
      if (reply !== undefined && "trace" in reply && this.#isComplete(reply.trace)) return;
      if (attempts > 1) return runOne(attempts - 1);
      this.notes.add("A control run without faults did not finish, so a finding may be a random choice of the operator.");
    };
    await Promise.all(Array.from({ length: count }, () => runOne(2)));
  }

  /** Undefined if the budget has ended. */
  async runSeries(series: Fault["series"], { rank, isFirst, isLastConfirmation }: Attempt): Promise<WorkerReply | undefined> {
    const { check, delays, names } = this;
    const reply = await this.#run(rank, () => {
      const { deadlineMs, reference } = this;
      if (isFirst && deadlineMs !== undefined && Date.now() >= deadlineMs) return undefined;
      const delayMs = Math.max(delays.resyncMs, delays.retryMs);
      const skipMs = Math.max(check.recoveryMs, 2 * delayMs);
      const quietMs = isLastConfirmation ? skipMs : Math.min(skipMs, Math.max(realRecoveryMsMin, 2 * delayMs));
      const lateMs = Math.max(delays.resyncMs, this.#retryMs.get(series[0].kind) ?? 0);
      const lookAheadMs = this.#looksAhead ? Math.min(check.recoveryMs, Math.max(lookAheadMsMin, 1.25 * lateMs)) : 0;
      const recovery = { quietMs, skipMs, skips: isLastConfirmation ? "exact" : "usual", deadlineMs } as const;
      return { quietMs: check.quietMs, lookAheadMs, fault: { series, names, reference, recovery, isLastConfirmation } };
    });
    if (reply !== undefined && "trace" in reply) this.#learn(reply.trace, series[0]);
    return reply;
  }

  #isComplete({ stages }: Trace): boolean {
    return stages.length === this.reference.stages.length;
  }

  #learn(trace: Trace, plan: Plan): void {
    const { isTriggered, symptoms, isUndecided, divergence, delayMsMax } = trace;
    if (isTriggered && symptoms.length === 0 && !isUndecided) {
      this.#retryMs.set(plan.kind, Math.max(this.#retryMs.get(plan.kind) ?? 0, delayMsMax));
      this.delays.retryMs = Math.max(...this.#retryMs.values());
    }
    if (!(divergence || plan.kind === "none") || !this.#isComplete(trace)) return;
    this.samples.push({ ...trace, symptoms: [] });
    if (divergence) this.reference = learnReference(this.samples);
  }

  async #run(
    rank: number,
    prepare: () => Pick<RunRequest, "quietMs" | "lookAheadMs" | "fault"> | undefined,
  ): Promise<WorkerReply | undefined> {
    let id: string | undefined;
    const reply = await this.workers.run(rank, () => {
      const parts = prepare();
      id = parts?.fault?.series.map((plan) => plan.id).join();
      return (
        parts && {
          ...parts,
          check: this.check,
          seed: ++this.count,
          lab: this.lab,
          authority: this.authority,
          runsCronJobs: this.#runsCronJobs,
        }
      );
    });
    if (reply === undefined) return undefined;
    const { passedCount, isTriggered, divergence, symptoms } = "trace" in reply ? reply.trace : ({} as Partial<Trace>);
    debug(
      "%s %d ms %j",
      id ?? "reference",
      reply.durationMs,
      "error" in reply ? reply : { passedCount, isTriggered, divergence, symptoms },
    );
    if ("error" in reply) return reply;
    const { accesses, accepted, clockProblem, blockedStep } = reply.trace;
    for (const field of accepted) this.accepted.add(field);
    for (const access of accesses) this.accesses.set(JSON.stringify(access), access);
    if (blockedStep !== undefined)
      this.notes.add(`Step ${blockedStep + 1} needs the operator's work, so some faults that were to last longer ended there.`);
    if (clockProblem !== undefined)
      this.notes.add(coded("operator-in-real-time", `The operator's clock ran in real time, because ${clockProblem}.`));
    return reply;
  }
}
