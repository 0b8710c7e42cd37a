// A campaign: reference runs, then one run for each plan, and repetitions of those that fail.
//
// C1. A cause is reported only after three runs have shown it, the last with several times the patience.
// C2. A campaign that has judged no fault and found nothing is an error, never a pass.
// C3. A difference from the reference is reported only if no control run, which has no fault, shows it.
import { debuglog } from "node:util";
import { type Check, CheckError } from "../check.js";
import { commonSymptoms, type Failure, fingerprintOf, groupFailures } from "../core/findings.js";
import { derivePlans, noFault, type Plan, selectPlans } from "../core/plans.js";
import { learnReference, type Reference, symptomKey } from "../core/reference.js";
import type { Trace } from "../core/trace.js";
import type { CampaignResult, FaultKind, Oracle, PlanResult, PlanSummary } from "../result.js";
import { reportPermissions } from "../testbed/permissions.js";
import type { Access } from "../testbed.js";
import type { RunRequest } from "./run.js";
import { defaultJobs, type WorkerReply, Workers } from "./workers.js";

export interface Progress {
  readonly phase: "reference runs" | "plans";
  readonly done: number;
  readonly total: number;
  readonly findings: number;
}

export interface CampaignOptions {
  /** No plan starts later than this after the reference runs. */
  readonly budgetMs?: number | undefined;
  readonly jobs?: number | undefined;
  /** Default: all. */
  readonly faults?: readonly FaultKind[] | undefined;
  /** The ID of the only plan to run. */
  readonly replay?: string | undefined;
  /** Leaves out every plan. */
  readonly isDryRun?: boolean | undefined;
  /** The state directory of a running lab. */
  readonly lab?: string | undefined;
  readonly onProgress?: (progress: Progress) => void;
  readonly signal?: AbortSignal;
}

type Verdict = Pick<PlanResult, "outcome" | "reason" | "isBroken" | "fingerprint">;

/** NODE_DEBUG=lenj-check prints the outcome of each run. */
const debug = debuglog("lenj-check");
const referencePatiences = [2.5, 1, 1] as const;
/** The patience of each run that must fail. */
const patiences = [1, 1, 4];
/** With the reference runs, ten runs agree on an even choice between two values once in 512 campaigns. */
const controlRunCount = 7;
const comparingOracles: readonly Oracle[] = ["extra-deletion", "duplicate", "orphan", "end-state", "status"];
const fixedPort = "two replicas cannot listen on the same port; use $(FREE_PORT)";

const summaryOf = ({ id, kind, step, lastStep, description }: Plan): PlanSummary => ({
  id,
  kind,
  step: kind === "stale-restart" ? lastStep : step,
  description,
});

/** Rejects with a CheckError if nothing could be checked. */
export async function runCampaign(check: Check, options: CampaignOptions = {}): Promise<CampaignResult> {
  options.signal?.throwIfAborted();
  const { lab, jobs = defaultJobs() } = options;
  const prefix = lab === undefined ? [] : await (await import("../testbed/drivers/lab-testbed.js")).labCommandPrefix(lab);
  const workers = new Workers(lab === undefined ? jobs : 1, prefix);
  if (check.webhooks?.port !== undefined) workers.separate();
  const close = (): void => void workers.close();
  options.signal?.addEventListener("abort", close);
  try {
    return await new Campaign(check, options, workers).execute();
  } finally {
    options.signal?.removeEventListener("abort", close);
    await workers.close();
  }
}

class Campaign {
  readonly #failures: Failure[] = [];
  readonly #accesses = new Map<string, Access>();
  readonly #unstableFields = new Set<string>();
  readonly #notes = new Set<string>();
  /** What control runs showed to differ without a fault. They start when the first plan ends in a difference. */
  #controlFields: Promise<string[]> | undefined;
  #runCount = 0;
  #hasFixedPort = false;

  constructor(
    readonly check: Check,
    readonly options: CampaignOptions,
    readonly workers: Workers,
  ) {}

  async execute(): Promise<CampaignResult> {
    const { check, options } = this;
    const startMs = performance.now();
    const traces = await this.#runReferences();
    const reference = learnReference(traces);
    const candidates = this.#candidates(traces, reference);
    const plans = await this.#runPlans(selectPlans(candidates), reference);
    const isChecked = this.#failures.length > 0 || plans.some(({ outcome }) => outcome === "passed");
    if (!isChecked && !options.isDryRun && options.replay !== noFault.id) {
      const reason = plans.length === 0 ? "none of the selected faults applies to this operator" : plans[0]?.reason;
      throw new CheckError(`Nothing was checked: ${reason ?? "no fault was triggered"}.`);
    }
    const controlFields = (await this.#controlFields) ?? [];
    for (const subject of [...reference.unstableFields, ...controlFields].filter((field) => !field.includes(" ")))
      this.#notes.add(`${subject} was not compared, because its count differs between runs without faults. The operator may have a race.`);
    const rank = ({ plan }: Failure): number => plans.findIndex(({ id }) => id === plan.id);
    return {
      file: check.file,
      replayCommand: [
        "lenj",
        ...(options.lab === undefined ? ["check-operator"] : ["--state", options.lab, "check-operator", "--lab"]),
        check.file,
        "--replay",
      ],
      steps: check.steps.map(({ title }) => title),
      findings: groupFailures(this.#failures.toSorted((a, b) => rank(a) - rank(b))),
      plans,
      prunedCount: candidates.length - plans.length,
      runCount: this.#runCount,
      learnedFields: [
        ...new Set([...reference.randomFields, ...reference.unstableFields, ...this.#unstableFields, ...controlFields]),
      ].sort(),
      permissions: reportPermissions(check, [...this.#accesses.values()]),
      notes: [...check.notes, ...this.#notes, ...(this.workers.note === undefined ? [] : [this.workers.note])],
      durationMs: Math.round(performance.now() - startMs),
    };
  }

  #candidates(traces: readonly Trace[], { names }: Reference): ReturnType<typeof derivePlans> {
    const { replay, faults } = this.options;
    // The writes of the shortest run are those most likely to occur in every run.
    const derived = traces
      .toSorted((a, b) => a.writes.length - b.writes.length)
      .map((trace) => derivePlans(trace, names, this.check.steps));
    if (replay === undefined) return (derived[0] ?? []).filter(({ kind }) => faults?.includes(kind) ?? true);
    const plan = derived.flat().find(({ id }) => id === replay);
    if (plan === undefined && replay !== noFault.id)
      throw new CheckError(`There is no plan "${replay}". The operator's writes or the steps may have changed; --list shows the plans.`);
    return plan === undefined ? [] : [plan];
  }

  #report(phase: Progress["phase"], done: number, total: number): void {
    this.options.onProgress?.({ phase, done, total, findings: groupFailures(this.#failures).length });
  }

  async #run(fault: RunRequest["fault"], quietMs = this.check.quietMs): Promise<WorkerReply> {
    const reply = await this.workers.run({ check: this.check, quietMs, seed: ++this.#runCount, lab: this.options.lab, fault });
    debug("%s %j", fault?.plan.id ?? "reference", "error" in reply ? reply : [reply.trace.isTriggered, reply.trace.symptoms]);
    if ("error" in reply) return reply;
    for (const access of reply.trace.accesses) this.#accesses.set(JSON.stringify(access), access);
    if (reply.trace.isTriggered) for (const field of reply.trace.unstableFields) this.#unstableFields.add(field);
    return reply;
  }

  async #runReferences(): Promise<Trace[]> {
    const { quietMs } = this.check;
    let done = 0;
    this.#report("reference runs", done, referencePatiences.length);
    const runOne = async (patience: number): Promise<Trace> => {
      const reply = await this.#run(undefined, patience * quietMs);
      if ("error" in reply) throw new CheckError(reply.error);
      this.#report("reference runs", ++done, Math.max(done, referencePatiences.length));
      return reply.trace;
    };
    const traces = await Promise.all(referencePatiences.map(runOne));
    // If the operator acted after a longer silence than the other runs allowed, they took an intermediate state for final.
    if (traces[0]?.stages.some(({ silenceMsMax }) => silenceMsMax > 0.9 * quietMs))
      traces.push(...(await Promise.all(traces.splice(1).map(() => runOne(referencePatiences[0])))));
    const all = traces.flatMap(({ symptoms, story }) => symptoms.map((symptom) => ({ symptom, story, key: symptomKey(symptom) })));
    for (const { symptom, story, key } of new Map(all.map((one) => [one.key, one])).values()) {
      if (all.filter((other) => other.key === key).length > 1)
        this.#failures.push({ plan: noFault, symptoms: [symptom], story, fingerprint: key });
      else this.#notes.add(`Seen in only one run without faults, and not checked further: ${symptom.message}`);
    }
    return traces;
  }

  async #runPlans(plans: readonly Plan[], reference: Reference): Promise<PlanResult[]> {
    const { budgetMs = Number.POSITIVE_INFINITY, isDryRun } = this.options;
    const deadlineMs = performance.now() + budgetMs;
    const results = plans.map(
      (plan): PlanResult => ({ ...summaryOf(plan), outcome: "left-out", reason: "the budget ran out", durationMs: 0 }),
    );
    if (isDryRun) return results;
    const queue = plans.entries();
    let done = 0;
    this.#report("plans", done, plans.length);
    const work = async (): Promise<void> => {
      for (const [index, plan] of queue) {
        const startMs = performance.now();
        if (startMs >= deadlineMs) return;
        results[index] = {
          ...summaryOf(plan),
          ...(await this.#judge(plan, reference)),
          durationMs: Math.round(performance.now() - startMs),
        };
        this.#report("plans", ++done, plans.length);
      }
    };
    await Promise.all(Array.from({ length: this.workers.jobs }, work));
    return results;
  }

  /** A run that breaks or misses its fault gets a second attempt. */
  async #attempt(fault: NonNullable<RunRequest["fault"]>): Promise<Trace | Verdict> {
    const needsTwo = fault.plan.kind === "two-leaders";
    if (needsTwo && (this.#hasFixedPort || this.check.webhooks?.port !== undefined)) return { outcome: "left-out", reason: fixedPort };
    let reply = await this.#run(fault);
    if ("error" in reply || !reply.trace.isTriggered) reply = await this.#run(fault);
    if ("trace" in reply) return reply.trace.isTriggered ? reply.trace : { outcome: "not-triggered" };
    if (!needsTwo || !reply.isPortConflict) {
      // Findings are worth reporting even if the campaign is incomplete.
      if (this.#failures.length === 0) throw new CheckError(`Cannot run the plan ${fault.plan.id}. ${reply.error}`);
      return { outcome: "left-out", isBroken: true, reason: `the run failed: ${reply.error.split("\n")[0]}` };
    }
    this.#hasFixedPort = true;
    return { outcome: "left-out", reason: fixedPort };
  }

  /** Unlike a reference run, a control run leaves a step as soon as the state matches, so it is quick. */
  async #runControls(reference: Reference): Promise<string[]> {
    const plan = { ...noFault, lastStep: this.check.steps.length - 1 };
    const replies = await Promise.all(Array.from({ length: controlRunCount }, () => this.#run({ plan, reference, patience: 2 })));
    return [...new Set(replies.flatMap((reply) => ("trace" in reply ? reply.trace.unstableFields : [])))];
  }

  async #judge(plan: Plan, learned: Reference): Promise<Verdict> {
    const known = (await this.#controlFields) ?? [];
    const reference = {
      ...learned,
      unstableFields: [...learned.unstableFields, ...known],
      stages: learned.stages.map((stage) => ({ ...stage, varyingFields: [...stage.varyingFields, ...known] })),
    };
    const first = await this.#attempt({ plan, reference, patience: 1 });
    if ("outcome" in first) return first;
    let { symptoms } = first;
    if (symptoms.length === 0) return { outcome: "passed" };
    if (this.options.replay === undefined && symptoms.some(({ oracle }) => comparingOracles.includes(oracle))) {
      this.#controlFields ??= this.#runControls(learned);
      if ((await this.#controlFields).length > known.length) return this.#judge(plan, learned);
    }
    const identify = (): string => fingerprintOf(symptoms, this.check.steps[plan.step]?.title ?? "", first.writes);
    const repeat = async (patience: number): Promise<Trace["symptoms"]> => {
      const again = await this.#attempt({ plan, reference, patience });
      return "outcome" in again ? [] : commonSymptoms(symptoms, again.symptoms);
    };
    for (const patience of patiences.slice(1)) {
      if (this.#failures.some(({ fingerprint }) => fingerprint === identify())) break;
      // A bug that needs a race as well as the fault does not show in every run.
      const repeated = await repeat(patience);
      symptoms = repeated.length > 0 ? repeated : await repeat(patience);
      if (symptoms.length === 0) return { outcome: "unconfirmed", reason: `a symptom did not repeat (${first.symptoms[0]?.message})` };
    }
    this.#failures.push({ plan: summaryOf(plan), symptoms, story: first.story, fingerprint: identify() });
    return { outcome: "failed", fingerprint: identify() };
  }
}
