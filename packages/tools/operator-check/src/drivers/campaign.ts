// A campaign: reference runs, then a run for each series of plans, and repetitions of those that fail.
//
// C1. A plan fails only after two runs have shown its symptom, and the first plan with a symptom only after three.
//     All but the first of these runs have no other fault.
// C2. A campaign that has judged no fault and found nothing is an error, never a pass.
// C3. A difference from the reference is reported only if no control run, which has no fault, shows it.
import { createAuthority } from "@lenj/component-base/pki";
import { type Check, CheckError } from "../check.js";
import { describeUnstableObjects, listMaskedFields, listUnmatchedPatterns, listUnreachedRequests } from "../core/coverage.js";
import {
  effectsOf,
  exceptEffects,
  type Failure,
  fingerprintOf,
  groupFailures,
  isDifference,
  isExplained,
  repeatedSymptoms,
} from "../core/findings.js";
import { type Candidate, noFault, type Plan } from "../core/plan.js";
import { derivePlans, selectPlans } from "../core/plans.js";
import { symptomKey } from "../core/reference.js";
import { arrangeSeries, keepsProcess, toLastStep } from "../core/series.js";
import type { Trace } from "../core/trace.js";
import type { CampaignResult, FaultKind, PlanResult, PlanSummary } from "../result.js";
import { reportPermissions } from "../testbed/permissions.js";
import { type Attempt, Runs, referenceRunCount } from "./runs.js";
import { defaultJobs, Workers } from "./workers.js";

export interface Progress {
  readonly phase: "reference runs" | "plans";
  readonly done: number;
  readonly total: number;
  readonly findings: number;
}

export interface CampaignOptions {
  /** No plan starts, and no run waits in real time, later than this after the reference runs. */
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

/** With the reference runs, ten runs agree on an even choice between two values once in 512 campaigns. */
const controlRunCount = 7;
/** Enough to show what differs only because less time passes than in a reference run. */
const replayControlRunCount = 2;
/** A difference that comes and goes may be a rare random choice. Thirty runs miss one that is made every fifth time once in 800 campaigns. */
const furtherControlRunCount = 20;
/** A run that breaks, misses its fault or differs before it gets further attempts. */
const attemptsMax = { usual: 2, afterDivergence: 6 };
/** Even the least patient run of a plan sees what the operator does within this silence. */
const promptMsMax = 20_000;
/** The more patient run shows that the operator was only unfinished in the other one. */
const hasRecoveredLate = ({ symptoms, silenceMsMax = 0 }: Trace, failed: Trace): boolean =>
  symptoms.length === 0 && silenceMsMax > Math.max(promptMsMax, 2 * (failed.silenceMsMax ?? 0));
const fixedPort = "two replicas cannot listen on the same port; use $(FREE_PORT), or $(WEBHOOK_PORT) for the webhook server";

const outOfBudget: Verdict = { outcome: "left-out", reason: "the budget ran out" };
const undecided: Verdict = { outcome: "undecided", reason: "the budget ended before the operator had time to recover" };

function explainUntriggered({ divergence, symptoms }: Trace): Verdict {
  const cause = divergence === undefined ? symptoms[0]?.message : `${divergence}; if that is random, list it under \`ignore\``;
  return cause === undefined
    ? { outcome: "not-triggered" }
    : { outcome: "left-out", isBroken: true, reason: `its runs differed before the fault: ${cause}` };
}

const summaryOf = ({ id, kind, step, lastStep, description }: Plan): PlanSummary => ({
  id,
  kind,
  step: kind === "stale-restart" ? lastStep : step,
  description,
});

/** Rejects with a CheckError if nothing could be checked. */
export async function runCampaign(check: Check, options: CampaignOptions = {}): Promise<CampaignResult> {
  const authority = await createAuthority({ commonName: "kubernetes", validDays: 3_650, nowMs: Date.now() });
  options.signal?.throwIfAborted();
  const { lab, jobs = defaultJobs() } = options;
  const prefix = lab === undefined ? [] : await (await import("../testbed/drivers/lab-testbed.js")).labCommandPrefix(lab);
  const workers = new Workers(lab === undefined ? jobs : 1, prefix);
  if (check.webhooks?.port !== undefined) workers.separate();
  const close = (): void => void workers.close();
  options.signal?.addEventListener("abort", close);
  try {
    return await new Campaign(check, options, new Runs(check, workers, lab, authority)).execute();
  } finally {
    options.signal?.removeEventListener("abort", close);
    await workers.close();
  }
}

class Campaign {
  /** By the ID of the plan, or by the fingerprint of what needs no fault. */
  readonly #failures = new Map<string, Failure>();
  readonly #durations = new Map<string, number>();
  /** Fingerprints of differences that some repetition did not show. */
  readonly #erratic = new Set<string>();
  /** They start when the first plan ends in a difference. */
  #controls: Promise<void> | undefined;
  #hasFixedPort = false;

  constructor(
    readonly check: Check,
    readonly options: CampaignOptions,
    readonly runs: Runs,
  ) {}

  async execute(): Promise<CampaignResult> {
    const { check, options, runs } = this;
    const startMs = performance.now();
    const candidates = this.#candidates(await this.#runReferences());
    const selected = selectPlans(candidates);
    const plans = await this.#runPlans(selected);
    const isChecked = this.#failures.size > 0 || plans.some(({ outcome }) => outcome === "passed" || outcome === "undecided");
    if (!isChecked && !options.isDryRun && options.replay !== noFault.id) {
      const reason = plans.length === 0 ? "none of the selected faults applies to this operator" : plans[0]?.reason;
      throw new CheckError(`Nothing was checked: ${reason ?? "no fault was triggered"}.`);
    }
    const maskedFields = listMaskedFields(runs.reference, runs.samples, check.ignore, [...runs.accepted]);
    for (const note of describeUnstableObjects(runs.reference, check.ignore)) runs.notes.add(note);
    if ([...this.#failures.values()].some(({ evidence = [] }) => evidence.length > 0))
      runs.notes.add(
        `\`recovery\` is set to ${Math.round(check.recoveryMs / 1_000)} s. Raise it if the operator retries or resyncs later than that.`,
      );
    for (const pattern of listUnmatchedPatterns(runs.reference, check.ignore))
      runs.notes.add(`"${pattern}" under \`ignore\` matches nothing in a run without faults.`);
    const rank = ({ plan }: Failure): number => plans.findIndex(({ id }) => id === plan.id);
    const injected = selected.filter((_, index) => /^(passed|failed|unconfirmed)$/.test(plans[index]?.outcome ?? ""));
    const accesses = [...runs.accesses.values()];
    return {
      file: check.file,
      replayCommand: [
        "lenj",
        ...(options.lab === undefined ? ["check-operator"] : ["--state", options.lab, "check-operator", "--lab"]),
        check.file,
        "--replay",
      ],
      steps: check.steps.map(({ title }) => title),
      findings: groupFailures([...this.#failures.values()].sort((a, b) => rank(a) - rank(b))),
      plans,
      prunedCount: candidates.length - plans.length,
      runCount: runs.count,
      learnedFields: maskedFields.filter(({ reason }) => /^(varies|unstable|drifts)$/.test(reason)).map(({ field }) => field),
      maskedFields,
      unreachedRequests: listUnreachedRequests(accesses, injected),
      delays: { resyncMs: Math.round(runs.delays.resyncMs), retryMs: Math.round(runs.delays.retryMs) },
      permissions: reportPermissions(check, accesses),
      notes: [...check.notes, ...runs.notes, ...(runs.workers.note === undefined ? [] : [runs.workers.note])],
      durationMs: Math.round(performance.now() - startMs),
    };
  }

  #candidates(traces: readonly Trace[]): Candidate[] {
    const { replay, faults } = this.options;
    // The writes of the shortest run are those most likely to occur in every run.
    const derived = traces
      .toSorted((a, b) => a.writes.length - b.writes.length)
      .map((trace) => derivePlans(trace, this.runs.names, this.check.steps));
    if (replay === undefined) return (derived[0] ?? []).filter(({ kind }) => faults?.includes(kind) ?? true);
    const plan = derived.flat().find(({ id }) => id === replay);
    if (plan === undefined && replay !== noFault.id)
      throw new CheckError(`There is no plan "${replay}". The operator's writes or the steps may have changed; --list shows the plans.`);
    return plan === undefined ? [] : [plan];
  }

  #report(phase: Progress["phase"], done: number, total: number): void {
    this.options.onProgress?.({ phase, done, total, findings: groupFailures([...this.#failures.values()]).length });
  }

  async #runReferences(): Promise<Trace[]> {
    let done = 0;
    this.#report("reference runs", done, referenceRunCount);
    const traces = await this.runs.runReferences(() => this.#report("reference runs", ++done, Math.max(done, referenceRunCount)));
    const all = traces.flatMap(({ symptoms, story }) => symptoms.map((symptom) => ({ symptom, story, key: symptomKey(symptom) })));
    for (const { symptom, story, key } of new Map(all.map((one) => [one.key, one])).values()) {
      const step = traces.findLast(({ symptomSteps = {} }) => key in symptomSteps)?.symptomSteps?.[key] ?? 0;
      if (all.filter((other) => other.key === key).length > 1)
        this.#failures.set(key, { plan: { ...noFault, step }, symptoms: [symptom], story, fingerprint: key });
      else this.runs.notes.add(`Seen in only one run without faults, and not checked further: ${symptom.message}`);
    }
    return traces;
  }

  async #runPlans(plans: readonly Plan[]): Promise<PlanResult[]> {
    const { runs, options } = this;
    const resultOf = (plan: Plan, verdict: Verdict): PlanResult => ({
      ...summaryOf(plan),
      ...verdict,
      durationMs: this.#durations.get(plan.id) ?? 0,
    });
    if (options.isDryRun) return plans.map((plan) => resultOf(plan, outOfBudget));
    runs.deadlineMs = options.budgetMs === undefined ? undefined : Date.now() + options.budgetMs;
    let done = 0;
    this.#report("plans", done, plans.length);
    const judged = new Map<string, Verdict>();
    const onVerdict = (plan: Plan, verdict: Verdict): void => {
      judged.set(plan.id, verdict);
      if (verdict !== outOfBudget) this.#report("plans", ++done, plans.length);
    };
    await Promise.all(arrangeSeries(plans).map((series, rank) => this.#judgeSeries(series, rank, onVerdict)));
    const isErratic = [...this.#failures.values()].some(({ fingerprint }) => this.#erratic.has(fingerprint));
    if (isErratic && options.replay === undefined) await runs.runControls(furtherControlRunCount);
    // What has been learned since may explain a failure.
    return Promise.all(
      plans.map(async (plan, rank) => {
        const verdict = judged.get(plan.id) ?? outOfBudget;
        const failure = this.#failures.get(plan.id);
        if (failure === undefined || !isExplained(failure, runs.reference, this.check.ignore)) return resultOf(plan, verdict);
        this.#failures.delete(plan.id);
        return resultOf(plan, await this.#judge(toLastStep(plan), rank, false));
      }),
    );
  }

  /** The first plan that does not pass is judged alone. Those after it get another run, as do those before it that may have caused that. */
  async #judgeSeries(series: readonly Plan[], rank: number, onVerdict: (plan: Plan, verdict: Verdict) => void): Promise<void> {
    const [first, ...others] = series;
    if (first === undefined) return;
    const isShared = others.length > 0 && !this.#lacksPort(first);
    const reply = isShared ? await this.runs.runSeries([first, ...others], { rank, isFirst: true }) : undefined;
    const trace = reply !== undefined && "trace" in reply ? reply.trace : undefined;
    const passedCount = trace?.passedCount ?? 0;
    for (const plan of series.slice(0, passedCount + 1))
      this.#addDuration(plan, Math.round((reply?.durationMs ?? 0) / Math.min(passedCount + 1, series.length)));
    const [recovered, [plan, ...rest]] = [series.slice(0, passedCount), series.slice(passedCount)];
    if (plan !== undefined && (keepsProcess(plan) || !trace?.isTriggered)) rest.unshift(...recovered.map(toLastStep));
    else for (const one of recovered) onVerdict(one, { outcome: "passed" });
    if (plan === undefined) return;
    const verdict = trace?.isUndecided ? undecided : this.#judge(plan, rank, true, trace?.isTriggered ? trace : undefined);
    await Promise.all([Promise.resolve(verdict).then((one) => onVerdict(plan, one)), this.#judgeSeries(rest, rank, onVerdict)]);
  }

  #addDuration({ id }: Plan, durationMs: number): void {
    this.#durations.set(id, (this.#durations.get(id) ?? 0) + durationMs);
  }

  #lacksPort({ kind }: Plan): boolean {
    return kind === "two-leaders" && (this.#hasFixedPort || this.check.webhooks?.port !== undefined);
  }

  async #attempt(plan: Plan, attempt: Attempt, number = 1): Promise<Trace | Verdict> {
    if (plan.obstacle !== undefined || this.#lacksPort(plan)) return { outcome: "left-out", reason: plan.obstacle ?? fixedPort };
    const reply = await this.runs.runSeries([plan], { ...attempt, isFirst: attempt.isFirst === true && number === 1 });
    if (reply === undefined) return outOfBudget;
    this.#addDuration(plan, reply.durationMs ?? 0);
    const trace = "trace" in reply ? reply.trace : undefined;
    if (trace?.isUndecided) return undecided;
    if (trace?.isTriggered) return trace;
    if (number < attemptsMax[trace?.divergence ? "afterDivergence" : "usual"]) return this.#attempt(plan, attempt, number + 1);
    if ("trace" in reply) return explainUntriggered(reply.trace);
    if (plan.kind !== "two-leaders" || !reply.isPortConflict) {
      // Findings are worth reporting even if the campaign is incomplete.
      if (this.#failures.size === 0) throw new CheckError(`Cannot run the plan ${plan.id}. ${reply.error}`);
      return { outcome: "left-out", isBroken: true, reason: `the run failed: ${reply.error.split("\n")[0]}` };
    }
    this.#hasFixedPort = true;
    return { outcome: "left-out", reason: fixedPort };
  }

  /** `shared` is a run of the plan's series, which counts as its first. */
  async #judge(plan: Plan, rank: number, isFirst: boolean, shared?: Trace): Promise<Verdict> {
    const judgedBy = shared === undefined ? this.runs.reference : undefined;
    const first = shared ?? (await this.#attempt(plan, { rank, isFirst }));
    if ("outcome" in first) return first;
    let { symptoms, writes, story, evidence } = first;
    if (symptoms.length === 0) return { outcome: "passed" };
    if (symptoms.some(isDifference))
      await (this.#controls ??= this.runs.runControls(this.options.replay === undefined ? controlRunCount : replayControlRunCount));
    const { reference } = this.runs;
    if (reference !== judgedBy && isExplained(first, reference, this.check.ignore)) return this.#judge(plan, rank, false);
    const identify = (): string => fingerprintOf(symptoms, this.check.steps[plan.step]?.title ?? "", writes);
    const isKnown = (): boolean => {
      const alike = [...this.#failures.values()].filter(({ fingerprint }) => fingerprint === identify());
      return exceptEffects(symptoms, effectsOf(alike.flatMap((failure) => failure.symptoms))).length === 0;
    };
    // A bug that needs a race as well as the fault does not show in every run, so each repetition has a second chance.
    for (let [repeats, misses] = [0, 0]; repeats < (isKnown() ? 1 : 2);) {
      const again = await this.#attempt(plan, { rank, isLastConfirmation: repeats === 1 });
      if ("outcome" in again && again.outcome === "undecided") return again;
      const repeated = "outcome" in again ? [] : repeatedSymptoms(again.symptoms, symptoms, this.runs.reference);
      if (!("outcome" in again) && repeated.length > 0) {
        ({ writes, story, evidence } = again);
        [symptoms, repeats, misses] = [repeated, repeats + 1, 0];
      } else if (shared !== undefined && repeats === 0 && !("outcome" in again) && again.symptoms.length > 0) {
        // The earlier faults of the series changed the symptom.
        return this.#judge(plan, rank, false);
      } else if (repeats === 1 && !("outcome" in again) && hasRecoveredLate(again, first)) {
        // A race may have spared one run.
        if (++misses === 2) return { outcome: "passed" };
      } else {
        if (symptoms.some(isDifference)) this.#erratic.add(identify());
        if (++misses === 2)
          return {
            outcome: "unconfirmed",
            reason: `a symptom did not repeat (${[first.symptoms[0]?.message, first.symptoms[0]?.fields[0]?.path].filter(Boolean).join(", in ")})`,
          };
      }
    }
    this.#failures.set(plan.id, { plan: summaryOf(plan), symptoms, story, evidence, fingerprint: identify() });
    return { outcome: "failed", fingerprint: identify() };
  }
}
