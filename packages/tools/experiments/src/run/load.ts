// Everything that an experiment measures with: requests, API writes, clients and probes.
//
// Owns:  the run's clock, the samplers and the writers. `signal` kills the clients.

import { type Clock, getOrInsert } from "@lenj/base";
import { resources } from "@lenj/client";
import type { LabSession } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { type Bounds, checksOf, type Experiment, type Probe, type WriteLoad } from "../experiment.js";
import { BlindTime } from "../judge/blind-time.js";
import { casesOf, endOf, isFailure } from "../judge/calls.js";
import { calmMs } from "../judge/outages.js";
import { JudgedSeries } from "../judge/series.js";
import { type Problem, unhealthy } from "../problems.js";
import { reasonsOf } from "../reasons.js";
import type { ExperimentRecord, Progress, RequestRecord, Series } from "../record.js";
import { describeGaps } from "../stores/store.js";
import { awaitBaseline, type BaselineOptions } from "./baseline.js";
import { BlindWatch } from "./blind-watch.js";
import { type Checks, SlowPatternError } from "./checks.js";
import { isStartFailure, UnobservedError } from "./pod-checks.js";
import type { RunningClient } from "./ports.js";
import { problemsOfClient } from "./recovery.js";
import { nameOfLoad, openRequestsMax, prepareRequests } from "./request-load.js";
import { isSafe } from "./requests.js";
import { denseMsMax, Sampler, type SamplerOptions, successesMin } from "./sampler.js";
import { undoWithSession } from "./session-changes.js";
import { type OnWait, PermanentError, retry } from "./waiting.js";
import { Writers } from "./write-load.js";

const openCommandsMax = 20;
/** How long a kind or a command that a probe needs may be missing after the setup. */
const installMsMax = 10_000;

export interface LoadOptions {
  readonly experiment: Experiment;
  readonly checks: Checks;
  /** Owns the writers' namespace. */
  readonly session: LabSession;
  readonly seed: number;
  readonly onWait: OnWait;
  readonly signal: AbortSignal;
}

type Measured = Pick<ExperimentRecord, "history" | "blind"> &
  Required<Pick<ExperimentRecord, "requests" | "probes" | "probesBefore" | "probesAfter" | "clients" | "doubts" | "logs" | "stoppedMs">>;

export class Load {
  readonly #requests: Sampler[] = [];
  readonly #probes: Sampler[];
  /** Those with the phase `after` but not `during`. They are never started. */
  readonly #lateProbes: Sampler[];
  /** The results of the phase `after`, by probe. */
  readonly #checksAfter = new Map<string, RequestRecord[]>();
  readonly #clients: RunningClient[] = [];
  #writers: Writers | undefined;
  #blind: BlindWatch | undefined;
  /** Whether the latest observation found the load healthy. */
  #wasHealthy = false;
  /** By series: how many of its calls have failed since the end. */
  readonly #lateFailures = new Map<string, number>();
  readonly #clock: Clock;
  #startMs: number;
  /** Since `start`. */
  readonly nowMs = (): number => this.#clock.monotonicMs() - this.#startMs;

  constructor(readonly options: LoadOptions) {
    this.#clock = options.checks.ports.clock;
    this.#startMs = this.#clock.monotonicMs();
    const samplerOf = ({ name, check, everyMs }: Probe): Sampler => {
      const openMax = check.type === "run" ? openCommandsMax : openRequestsMax;
      const isBalanced = check.type === "http" ? isSafe(check) : ["tcp", "grpc", "metric"].includes(check.type);
      const isInPod = check.type === "run" && check.in !== undefined;
      return this.#createSampler({
        name,
        everyMs,
        openMax,
        isBalanced,
        isInPod,
        isWrite: check.type === "http" && !isBalanced,
        attempt: () => options.checks.perform(check, options.signal),
      });
    };
    this.#probes = this.#probesOf("during").map(samplerOf);
    this.#lateProbes = this.#probesOf("after").flatMap((probe) => (probe.phases.includes("during") ? [] : samplerOf(probe)));
  }

  /** Rejects if the lab cannot reach what a probe or condition names, or if it names a field that does not exist. */
  async prepareChecks(): Promise<void> {
    for (const check of checksOf(this.options.experiment)) await this.options.checks.prepare(check);
  }

  /** Waits until each load, probe and client has succeeded. Throws NoBaselineError or Error. */
  async prepare(): Promise<void> {
    const { experiment, checks, signal } = this.options;
    // Otherwise the kind may be installed during the run, by a step or an operator that it starts.
    if (!experiment.steps.some(({ type }) => type === "apply" || type === "run"))
      for (const { name, check } of experiment.probes.filter(({ phases }) => !phases.includes("before")))
        await retry(this.#clock, installMsMax, signal, () => checks.requireKind(check)).catch((cause: Error) => {
          throw new Error(`Probe ${name} cannot run: ${cause.message}`, { cause });
        });
    const baseline = { clock: this.#clock, withinMs: experiment.readyWithinMs, signal, onWait: this.options.onWait };
    for (const probe of this.#probesOf("before")) await this.#awaitProbe(probe, baseline);
    for (const load of experiment.requests)
      this.#requests.push(this.#createSampler(await prepareRequests(load, nameOfLoad(load, experiment.requests), checks, baseline)));
    if (experiment.writes !== undefined) await this.#prepareWriters(experiment.writes);
    for (const load of experiment.clients) this.#clients.push(await checks.ports.startClient(load, baseline));
  }

  start(): void {
    this.#startMs = this.#clock.monotonicMs();
    this.#writers?.start();
    for (const sampler of [...this.#requests, ...this.#probes]) sampler.start();
    const { ports } = this.options.checks;
    // A simulation has neither a relay nor stalls.
    if (ports.network.pingRelay !== undefined) this.#blind = new BlindWatch(ports, this.nowMs);
  }

  onFaultsEnded(): void {
    for (const client of this.#clients) client.onFaultsEnded?.(this.options.experiment.expect.healedWithinMs);
  }

  get blind(): BlindTime {
    return new BlindTime(this.#blind?.spans);
  }

  /** Says what has worked before the load began, and is in an outage now. */
  findOpenOutage(): string | undefined {
    const checked = this.#probes.filter(({ options }) => this.#probesOf("before").some(({ name }) => name === options.name));
    return this.#observeSeries(checked).flatMap(({ name, calls }) => {
      const failure = calls.findLast((call) => isFailure(call) && call.atMs >= 0 && endOf(call) > this.nowMs() - calmMs);
      return failure === undefined ? [] : `Some ${name} failed just before the first fault or step: ${failure.error}`;
    })[0];
  }

  /** The calls that have ended so far. */
  observeCalls(): Pick<Progress, "requests" | "probes" | "history"> {
    return {
      requests: this.#requests.map((sampler) => sampler.observe()),
      probes: this.#probes.map((sampler) => sampler.observe()),
      ...(this.#writers && { history: { calls: this.#writers.calls } }),
    };
  }

  /** Names a load or probe whose bounds can no longer be met, even if all succeeds until `endMs`. */
  findBreach(endMs: number): string | undefined {
    const { expect } = this.options.experiment;
    const isBeyond = (sampler: Sampler, bounds: Bounds = {}): boolean =>
      this.#judge(sampler).isBeyond(bounds, Math.ceil((endMs + calmMs) / sampler.options.everyMs) + 1);
    for (const one of this.#requests) if (isBeyond(one, expect)) return `requests to ${one.options.name}`;
    for (const one of this.#probes) if (isBeyond(one, expect.named?.[`probe ${one.options.name}`])) return `probe ${one.options.name}`;
    const gapMs = this.blind.clearMs(this.#writers?.acknowledgedMs ?? 0, this.nowMs());
    return gapMs > (expect.writeGapMsMax ?? Number.POSITIVE_INFINITY) ? "API writes" : undefined;
  }

  /** What has not recovered since `endedMs`. A probe that never passed is left to the judge. */
  async observeProblems(endedMs: number, isClusterHealthy: boolean): Promise<Problem[]> {
    const { signal } = this.options;
    const isStalled = (succeededMs: number | undefined): boolean => succeededMs !== undefined && succeededMs < endedMs;
    await this.#catchUp(endedMs);
    const stalledProbes = this.#probes.filter((probe) => isStalled(probe.succeededMs) && this.#mayStillRecover(probe));
    const isUnreachable = ({ calls }: Sampler): boolean =>
      calls.at(-1)?.isUnobserved === true && calls.every(({ atMs, isUnobserved }) => isUnobserved || atMs < endedMs);
    const stalled = [
      ...this.#requests.filter(({ succeededMs }) => isStalled(succeededMs)).map(({ options }) => `request to ${options.name}`),
      ...stalledProbes.filter((probe) => !isUnreachable(probe)).map(({ options }) => `check of probe ${options.name}`),
    ];
    const recovering = this.#probes.filter(({ options }) => this.#mustRecover(options.name));
    // Each failure since the last observation begins the calm anew, even one that the host may have caused.
    const intermittent = this.#observeSeries(recovering, new BlindTime()).flatMap(({ name, calls }): Problem[] => {
      const late = calls.filter(({ atMs }) => atMs >= endedMs);
      const [failed, before] = [late.filter(isFailure).length, this.#lateFailures.get(name) ?? 0];
      this.#lateFailures.set(name, failed);
      return failed > before && failed < late.length ? [{ code: "intermittent", name, failed, calls: late.length }] : [];
    });
    const problems = [
      ...(isStalled(this.#writers?.acknowledgedMs) ? [unhealthy("no write has been acknowledged since the end")] : []),
      ...stalled.map((what) => unhealthy(`no ${what} has succeeded since the end`)),
      ...this.#clients.flatMap((client) => problemsOfClient(client.load.name, client.observe(this.#startMs), endedMs, this.nowMs())),
      ...stalledProbes.filter(isUnreachable).map(({ options: { name } }): Problem => ({ code: "probe-unreachable", name })),
      ...intermittent,
    ];
    // A slow check would delay the next observation of the other problems, and so add to the time to recover.
    const isLast = this.nowMs() + denseMsMax > endedMs + this.options.experiment.expect.healedWithinMs;
    if (isLast || (isClusterHealthy && problems.length === 0)) problems.push(...(await this.#checkAfter(endedMs)));
    const confirm = async (sampler: Sampler): Promise<Problem[]> => {
      const failure = await sampler.findFailure(signal);
      return failure === undefined
        ? []
        : [unhealthy(`${this.#requests.includes(sampler) ? "requests to" : "probe"} ${sampler.options.name}: ${failure}`)];
    };
    if (isClusterHealthy && problems.length === 0 && !this.#wasHealthy)
      problems.push(...(await Promise.all([...this.#requests, ...recovering, ...this.#lateProbes].map(confirm))).flat());
    this.#wasHealthy = problems.length === 0 && (isClusterHealthy || this.#wasHealthy);
    return problems;
  }

  /** Whether the latest successes of the clients and of the phase `after` are more than chance. */
  hasSettled(): boolean {
    const kinds = this.#clients.flatMap((client) => client.observe(this.#startMs).map(({ calls }) => calls));
    const relapses = [...this.#checksAfter.values()].map((calls) => calls.slice(calls.findIndex((call) => !isFailure(call))));
    return [...kinds, ...relapses].every((calls) => !calls.slice(-successesMin).some((call) => isFailure(call) && call.atMs >= 0));
  }

  /** A call with a long timeout does not fail while its service is down, but waits. Returns until when such calls were held. */
  findHeld(endedMs: number, healedMs: number): number[] {
    const samplers = [...this.#requests, ...this.#probes.filter(({ options }) => this.#mustRecover(options.name))];
    return [...samplers.map((sampler) => sampler.observe().calls), ...this.#checksAfter.values()].flatMap((calls) => {
      const served = calls.filter((call) => !isFailure(call));
      const usualMs = served.reduce((least, { tookMs }) => Math.min(least, tookMs), Number.POSITIVE_INFINITY);
      const held = served.filter(({ atMs, tookMs }) => atMs >= endedMs && atMs < healedMs + calmMs && tookMs > 1.5 * usualMs + calmMs);
      return held.map((call) => endOf(call) - usualMs);
    });
  }

  /** Whether a request or check that began in this time is still in flight. */
  isWaiting(fromMs: number, untilMs: number): boolean {
    return [...this.#requests, ...this.#probes].some((sampler) => sampler.isWaiting(fromMs, untilMs));
  }

  /** Names the requests and checks that have been in flight for longer than `ageMs`. */
  findHanging(ageMs: number): string[] {
    const namesOf = (samplers: readonly Sampler[], what: string): string[] =>
      samplers.flatMap((sampler) => (sampler.isWaiting(0, this.nowMs() - ageMs) ? `a ${what} ${sampler.options.name}` : []));
    return [...namesOf(this.#requests, "request to"), ...namesOf([...this.#probes, ...this.#lateProbes], "check of probe")];
  }

  /** Entries of "not checked", after `finish`. */
  describeGaps(): string[] {
    const loads = [...this.#requests, ...this.#probes, ...this.#lateProbes, ...this.#clients, this.#writers ?? []].flat();
    if (loads.length === 0) return ["whether any service responded (no load, and no probe that runs `during` or `after`)"];
    return this.#clients.flatMap((client) => (client.load.store ? describeGaps(client.load.name, client.load.store, client.log()) : []));
  }

  async finish(isHealed: boolean): Promise<Measured> {
    const stoppedMs = this.nowMs();
    const [history, requests, probes, clients] = await Promise.all([
      this.#writers?.finish(isHealed),
      Promise.all(this.#requests.map((sampler) => sampler.close())),
      Promise.all(this.#probes.map((sampler) => sampler.close())),
      Promise.all(this.#clients.map((client) => client.finish(this.#startMs, this.options.signal))),
    ]);
    return {
      ...(history && { history }),
      ...(this.#blind && { blind: this.#blind.spans }),
      stoppedMs,
      requests,
      probes,
      probesBefore: this.#probesOf("before").map(({ name }) => name),
      probesAfter: this.#probesOf("after").map(({ name }) => name),
      clients: clients.map(({ record }) => record),
      doubts: [...clients.flatMap(({ failures }) => reasonsOf("client-failed", failures)), ...this.options.checks.describeUnusable()],
      logs: this.#clients.map((client) => ({ name: `client ${client.load.name}`, text: client.log() })),
    };
  }

  async close(): Promise<void> {
    this.#blind?.close();
    await Promise.all([...this.#requests, ...this.#probes, this.#writers].map(async (one) => one?.close()));
  }

  #createSampler(options: SamplerOptions): Sampler {
    return new Sampler(options, { clock: this.#clock, nowMs: this.nowMs });
  }

  #judge(sampler: Sampler): JudgedSeries {
    return new JudgedSeries(sampler.observe(), "", "", { blind: this.blind, countedUntilMs: this.nowMs(), stoppedMs: this.nowMs() });
  }

  /** The best case of the requests, of these probes, and of each kind of operation. */
  #observeSeries(probes: readonly Sampler[], blind: BlindTime = this.blind): Series[] {
    return [
      ...this.#requests.map((sampler) => ({ ...sampler.observe(), name: `requests to ${sampler.options.name}` })),
      ...probes.map((sampler) => ({ ...sampler.observe(), name: `checks of probe ${sampler.options.name}` })),
      ...this.#clients.flatMap((client) =>
        client.observe(this.#startMs).map((kind) => ({ ...kind, name: `${kind.name} operations of client ${client.load.name}` })),
      ),
    ].map((series) => ({ name: series.name, calls: casesOf(series, blind)[0] }));
  }

  async #awaitProbe({ name, check }: Probe, baseline: BaselineOptions): Promise<void> {
    const { checks, onWait, signal } = this.options;
    const sinceMs = this.nowMs();
    const attempt = (): Promise<void> =>
      checks.perform(check, signal).catch((cause: Error) => {
        const isMissing = cause instanceof UnobservedError && isStartFailure(cause) && this.nowMs() - sinceMs > installMsMax;
        throw isMissing || cause instanceof SlowPatternError ? new PermanentError(cause.message, { cause }) : cause;
      });
    await awaitBaseline(attempt, (reason) => `Probe ${name} fails before any fault: ${reason}`, {
      ...baseline,
      onWait: (reason, cause) => onWait(`probe ${name} fails: ${reason}`, cause),
    });
  }

  /** The failures of the probes with the phase `after`. */
  async #checkAfter(endedMs: number): Promise<Problem[]> {
    const failing = this.#probesOf("after").map(async ({ name }): Promise<Problem[]> => {
      const sampler = [...this.#probes, ...this.#lateProbes].find(({ options }) => options.name === name) as Sampler;
      const call = await sampler.observeLatest(endedMs, this.options.signal);
      const earlier = getOrInsert(this.#checksAfter, name, () => []);
      if (earlier.at(-1) !== call) earlier.push(call);
      const relapse = earlier.every(isFailure) ? "" : " (it had passed after the end, but must pass each time that it is repeated)";
      if (call.isUnobserved) return [{ code: "probe-unreachable", name }];
      return isFailure(call) ? [{ code: "probe-fails", name, error: call.error + relapse }] : [];
    });
    return (await Promise.all(failing)).flat();
  }

  /** A sparse load or probe must not wait for its next turn: that would count as time to recover. */
  async #catchUp(endedMs: number): Promise<void> {
    const isBehind = ({ options, succeededMs = -1 }: Sampler): boolean => options.everyMs > denseMsMax && succeededMs < endedMs;
    await Promise.all(
      [...this.#requests, ...this.#probes].filter(isBehind).map((sampler) => sampler.observeLatest(endedMs, this.options.signal)),
    );
  }

  /** An outage that has not ended would be measured too short, unless it is already too long. */
  #mayStillRecover(sampler: Sampler): boolean {
    const { options } = sampler;
    const recoveryMsMax = this.#recoveryOf(options.name);
    // The phase `after` reports its own failure.
    if (recoveryMsMax === undefined)
      return this.#mustRecover(options.name) && !this.#probesOf("after").some(({ name }) => name === options.name);
    return !this.#judge(sampler).isBeyond({ recoveryMsMax }, 0);
  }

  /** What had to pass before the faults must pass again. */
  #mustRecover(probe: string): boolean {
    const phases = this.options.experiment.probes.find(({ name }) => name === probe)?.phases ?? [];
    return phases.some((phase) => phase !== "during") || this.#recoveryOf(probe) !== undefined;
  }

  #recoveryOf(probe: string): number | undefined {
    return this.options.experiment.expect.named?.[`probe ${probe}`]?.recoveryMsMax;
  }

  #probesOf(phase: Probe["phases"][number]): Probe[] {
    return this.options.experiment.probes.filter(({ phases }) => phases.includes(phase));
  }

  /** The namespace gets a generated name, because that of an earlier run with the same seed may still be terminating. */
  async #prepareWriters(load: WriteLoad): Promise<void> {
    const { checks, seed, session } = this.options;
    const { client, clock } = checks.ports;
    const metadata = { generateName: `lenj-experiment-${seed}-`, labels: { "lenj.dev/experiment": "" } };
    const namespace = await client.create<corev1.Namespace>(resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata });
    await undoWithSession(session, resources.namespaces, namespace);
    this.#writers = new Writers({ load, client, clock, namespace: namespace.metadata?.name ?? "", nowMs: this.nowMs });
    await this.#writers.prepare();
  }
}
