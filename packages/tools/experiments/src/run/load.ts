// Everything that an experiment measures with: requests, API writes, clients and probes.
//
// Owns:  the run's clock, the samplers and the writers. `signal` kills the clients.

import { type Clock, getOrInsert, plural } from "@lenj/base";
import { resources } from "@lenj/client";
import type { LabSession } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { Bounds, Experiment, Probe, WriteLoad } from "../experiment.js";
import { seconds } from "../judge/findings.js";
import {
  asIfPassed,
  calmMs,
  countRareFailures,
  findRelapse,
  hasSettled,
  heldUntilMs,
  isFailure,
  successesMin,
  wasSound,
} from "../judge/outages.js";
import { denseMsMax, isBeyondBounds } from "../judge/series.js";
import { type Problem, unhealthy } from "../problems.js";
import type { ExperimentRecord, Progress, RequestRecord, Series } from "../record.js";
import { describeGaps } from "../stores/store.js";
import { type Checks, SlowPatternError } from "./checks.js";
import { isStartFailure, UnobservedError } from "./pod-checks.js";
import type { RunningClient } from "./ports.js";
import { isSilent, stalledKinds, startMsMax } from "./recovery.js";
import { nameOfLoad, openRequestsMax, prepareRequests } from "./request-load.js";
import { isSafe } from "./requests.js";
import { Sampler, type SamplerOptions } from "./sampler.js";
import { undoWithSession } from "./session-changes.js";
import { StallWatch } from "./stall-watch.js";
import { type OnWait, PermanentError, retry, withTimeout } from "./waiting.js";
import { Writers } from "./write-load.js";

const openCommandsMax = 20;
/** How long a kind or a command that a probe needs may be missing after the setup. */
const installMsMax = 10_000;
/** From this rate of all requests and checks on, the run measures how much it delays them itself. Below it, only whether its relay responds. */
const heavyPerSecondMin = 100;
const [controlEveryMs, lightControlEveryMs, controlTimeoutMs] = [100, 500, 1_000];

export interface LoadOptions {
  readonly experiment: Experiment;
  readonly checks: Checks;
  /** Owns the writers' namespace. */
  readonly session: LabSession;
  readonly seed: number;
  readonly onWait: OnWait;
  readonly signal: AbortSignal;
}

type Measured = Pick<ExperimentRecord, "history" | "controls" | "stalls"> &
  Required<Pick<ExperimentRecord, "requests" | "probes" | "probesBefore" | "probesAfter" | "clients" | "deviations" | "logs">>;

export class Load {
  readonly #requests: Sampler[] = [];
  readonly #probes: Sampler[];
  /** Those with the phase `after` but not `during`. They are never started. */
  readonly #lateProbes: Sampler[];
  /** The results of the phase `after`, by probe. */
  readonly #checksAfter = new Map<string, RequestRecord[]>();
  readonly #clients: RunningClient[] = [];
  #writers: Writers | undefined;
  #controls: Sampler | undefined;
  #stalls: StallWatch | undefined;
  /** The series that must stop failing after the run, and how many of their calls have failed since. */
  #watched: readonly Series[] = [];
  /** Whether the latest observation found the load healthy. */
  #wasHealthy = false;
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

  /** Rejects if the lab cannot reach what a probe or condition names. */
  async prepareNetwork(): Promise<void> {
    const { probes, faults, steps, random } = this.options.experiment;
    const all = [
      ...probes.map(({ check }) => check),
      ...[...faults, ...steps].map(({ when }) => when),
      ...[...faults, ...(random?.choices ?? [])].map(({ until }) => until),
    ];
    for (const check of all) if (check !== undefined) await this.options.checks.prepare(check);
  }

  /** Waits for the steady state. Throws Error if it is not reached. */
  async prepare(): Promise<void> {
    const { experiment, checks, signal } = this.options;
    // Otherwise the kind may be installed during the run, by a step or an operator that it starts.
    if (!experiment.steps.some(({ type }) => type === "apply" || type === "run"))
      for (const { name, check } of experiment.probes.filter(({ phases }) => !phases.includes("before")))
        await retry(this.#clock, installMsMax, signal, () => checks.requireKind(check)).catch((cause: Error) => {
          throw new Error(`Probe ${name} cannot run: ${cause.message}`, { cause });
        });
    for (const probe of this.#probesOf("before")) await this.#awaitProbe(probe);
    for (const load of experiment.requests)
      this.#requests.push(
        this.#createSampler(await prepareRequests(load, nameOfLoad(load, experiment.requests), checks, signal, this.options.onWait)),
      );
    if (experiment.writes !== undefined) await this.#prepareWriters(experiment.writes);
    for (const load of experiment.clients) this.#clients.push(await checks.ports.startClient(load, signal, this.options.onWait));
  }

  start(): void {
    this.#startMs = this.#clock.monotonicMs();
    this.#writers?.start();
    const samplers = [...this.#requests, ...this.#probes];
    for (const sampler of samplers) sampler.start();
    const { checks, signal } = this.options;
    const ping = checks.ports.network.pingRelay?.bind(checks.ports.network);
    // A simulation has neither a relay nor stalls.
    if (ping === undefined) return;
    this.#stalls = new StallWatch(this.#clock, this.nowMs);
    const isHeavy = samplers.reduce((sum, { options }) => sum + 1_000 / options.everyMs, 0) >= heavyPerSecondMin;
    const [name, everyMs] = isHeavy ? ["controls", controlEveryMs] : ["lightControls", lightControlEveryMs];
    const attempt = (): Promise<void> => withTimeout(this.#clock, controlTimeoutMs, signal, ping);
    this.#controls = this.#createSampler({ name, everyMs, openMax: openRequestsMax, attempt });
    this.#controls.start();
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
    const isBeyond = ({ calls, options }: Sampler, bounds: Bounds = {}): boolean =>
      isBeyondBounds(asIfPassed(calls), bounds, Math.ceil((endMs + calmMs) / options.everyMs) + 1);
    for (const one of this.#requests) if (isBeyond(one, expect)) return `requests to ${one.options.name}`;
    for (const one of this.#probes) if (isBeyond(one, expect.named?.[`probe ${one.options.name}`])) return `probe ${one.options.name}`;
    const gapMs = this.nowMs() - (this.#writers?.acknowledgedMs ?? 0);
    return gapMs > (expect.writeGapMsMax ?? Number.POSITIVE_INFINITY) ? "API writes" : undefined;
  }

  /** What has not recovered since `endedMs`. A load that never succeeded is left to the judge. `disturbedMs` is when the first fault began. */
  async observeProblems(endedMs: number, disturbedMs: number, isClusterHealthy: boolean): Promise<Problem[]> {
    const { signal } = this.options;
    const isStalled = (succeededMs: number | undefined): boolean => succeededMs !== undefined && succeededMs < endedMs;
    await this.#catchUp(endedMs);
    const clients = this.#clients.map((client) => ({ name: client.load.name, kinds: client.observe(this.#startMs) }));
    const silent = clients.filter(({ kinds }) => isSilent(kinds, endedMs));
    const stalledProbes = this.#probes.filter((probe) => isStalled(probe.succeededMs) && this.#mayStillRecover(probe));
    const isUnreachable = ({ calls }: Sampler): boolean =>
      calls.at(-1)?.isUnobserved === true && calls.every(({ atMs, isUnobserved }) => isUnobserved || atMs < endedMs);
    const stalled = [
      ...this.#requests.filter(({ succeededMs }) => isStalled(succeededMs)).map(({ options }) => `request to ${options.name}`),
      ...clients
        .filter((client) => !silent.includes(client))
        .flatMap(({ name, kinds }) => stalledKinds(kinds, endedMs, this.nowMs()).map((kind) => `${kind}operation of client ${name}`)),
      ...stalledProbes.filter((probe) => !isUnreachable(probe)).map(({ options }) => `check of probe ${options.name}`),
    ];
    const recovering = this.#probes.filter(({ options }) => this.#mustRecover(options.name));
    this.#watched = [
      ...this.#requests.map((sampler) => ({ ...sampler.observe(), name: `requests to ${sampler.options.name}` })),
      ...recovering.map((sampler) => ({ ...sampler.observe(), name: `checks of probe ${sampler.options.name}` })),
      ...clients.flatMap(({ name, kinds }) => kinds.map((kind) => ({ ...kind, name: `${kind.name} operations of client ${name}` }))),
    ]
      .map((series) => ({ ...series, calls: asIfPassed(series.calls) }))
      .filter(({ calls }) => wasSound(calls, disturbedMs));
    const intermittent = this.#watched.flatMap(({ name, calls }): Problem[] => {
      const late = calls.filter(({ atMs }) => atMs >= endedMs);
      const [failed, before] = [late.filter(isFailure).length, this.#lateFailures.get(name) ?? 0];
      this.#lateFailures.set(name, failed);
      const isUnstable = failed > before && failed < late.length && countRareFailures(late) === 0;
      return isUnstable ? [{ code: "intermittent", name, failed, calls: late.length }] : [];
    });
    const problems = [
      ...(isStalled(this.#writers?.acknowledgedMs) ? [unhealthy("no write has been acknowledged since the end")] : []),
      ...stalled.map((what) => unhealthy(`no ${what} has succeeded since the end`)),
      ...silent.map(({ name }): Problem => ({ code: "client-silent", name })),
      ...stalledProbes.filter(isUnreachable).map(({ options: { name } }): Problem => ({ code: "probe-unreachable", name })),
      ...intermittent,
    ];
    // A slow check would delay the next observation of the other problems, and so add to the time to recover.
    const isLast = this.nowMs() + denseMsMax > endedMs + this.options.experiment.expect.healedWithinMs;
    if (isLast || (isClusterHealthy && problems.length === 0)) problems.push(...(await this.#checkAfter(endedMs)));
    const confirm = async (sampler: Sampler): Promise<Problem[]> => {
      const failure = wasSound(sampler.observe().calls, disturbedMs) ? await sampler.findFailure(signal) : undefined;
      return failure === undefined
        ? []
        : [unhealthy(`${this.#requests.includes(sampler) ? "requests to" : "probe"} ${sampler.options.name}: ${failure}`)];
    };
    if (isClusterHealthy && problems.length === 0 && !this.#wasHealthy)
      problems.push(...(await Promise.all([...this.#requests, ...recovering, ...this.#lateProbes].map(confirm))).flat());
    this.#wasHealthy = problems.length === 0 && (isClusterHealthy || this.#wasHealthy);
    return problems;
  }

  /** Whether the successes that `observeProblems` last saw are more than chance. */
  hasSettled(calmSinceMs: number): boolean {
    const isFlapping = (calls: readonly RequestRecord[]): boolean =>
      calls.findIndex((call) => !isFailure(call)) < calls.findLastIndex(isFailure) && calls.slice(-successesMin).some(isFailure);
    return (
      this.#watched.every(({ calls }) => hasSettled(calls) && findRelapse(calls, calmSinceMs)?.isOutlasted !== false) &&
      ![...this.#checksAfter.values()].some(isFlapping)
    );
  }

  /** `healedMs`, or the later time until which the requests and checks that showed it had to wait for their answers. */
  correctHealedMs(healedMs: number, endedMs: number, disturbedMs: number): number {
    const samplers = [...this.#requests, ...this.#probes.filter(({ options }) => this.#mustRecover(options.name))];
    const series = [...samplers.map((sampler) => sampler.observe().calls), ...this.#checksAfter.values()];
    return Math.max(healedMs, ...series.map((calls) => heldUntilMs(calls, { fromMs: endedMs, untilMs: healedMs + calmMs }, disturbedMs)));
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

  /** The probes that have failed, and whose recovery was not required or is not certain. The run does not wait for 30 commands. */
  describeUnconfirmed(): string[] {
    return this.options.experiment.probes.flatMap(({ name, check }) => {
      const calls = this.#probes.find(({ options }) => options.name === name)?.calls;
      const passes = (calls ?? this.#checksAfter.get(name) ?? []).map((call) => !isFailure(call));
      const count = passes.length - 1 - passes.lastIndexOf(false);
      if (calls === undefined && check.type === "http" && !isSafe(check) && count > 0 && count < successesMin)
        return `whether every endpoint passes probe ${name} (it passed its last ${plural(count, "check")})`;
      if (!passes.includes(false) || count >= successesMin) return [];
      if (!this.#mustRecover(name))
        return `recovery of probe ${name} (it has only the phase \`during\`)${count === 0 && !calls?.at(-1)?.isUnobserved ? ", which was still failing at the end" : ""}`;
      const isOpen = check.type === "run" && count > 0;
      return isOpen ? `whether probe ${name} still fails at times (it passed its last ${plural(count, "check")})` : [];
    });
  }

  /** After `finish`. */
  describeClientGaps(): string[] {
    return this.#clients.flatMap((client) => (client.load.store ? describeGaps(client.load.name, client.log()) : []));
  }

  /** A sparse series that failed again after it had recovered may have met a rate limit. */
  describeExtras(endedMs: number): string[] {
    return [...this.#requests, ...this.#probes].flatMap(({ options, extras, calls }) => {
      const late = calls.filter(({ atMs }) => atMs >= endedMs);
      const hasRelapsed = late.slice(0, late.findLastIndex(isFailure) + 1).some((call) => !isFailure(call));
      return extras > 1 && hasRelapsed
        ? `whether ${extras} extra attempts of ${options.name} after the end, one a second, caused its failures`
        : [];
    });
  }

  /** The failures that `observeProblems` did not count against the recovery. */
  describeLateFailures(endedMs: number, calmSinceMs: number): string[] {
    return this.#watched.flatMap(({ name, calls }) => {
      const relapse = Number.isFinite(calmSinceMs) && findRelapse(calls, calmSinceMs);
      if (relapse) return `why ${name} failed at ${seconds(relapse.atMs)}, after successes since the last fault or step`;
      const count = countRareFailures(calls.filter(({ atMs }) => atMs >= endedMs));
      return count === 0 ? [] : [`why ${count} of the ${name} failed after ${successesMin} successes in a row since the end`];
    });
  }

  async finish(isHealed: boolean): Promise<Measured> {
    const [history, requests, probes, clients] = await Promise.all([
      this.#writers?.finish(isHealed),
      Promise.all(this.#requests.map((sampler) => sampler.close())),
      Promise.all(this.#probes.map((sampler) => sampler.close())),
      Promise.all(this.#clients.map((client) => client.finish(this.#startMs, this.options.signal))),
    ]);
    return {
      ...(history && { history }),
      ...(this.#controls && { [this.#controls.options.name]: (await this.#controls.close()).calls }),
      ...(this.#stalls && { stalls: this.#stalls.close() }),
      requests,
      probes,
      probesBefore: this.#probesOf("before").map(({ name }) => name),
      probesAfter: this.#probesOf("after").map(({ name }) => name),
      clients: clients.map(({ record }) => record),
      deviations: [
        ...clients.flatMap(({ failures }) => failures),
        ...this.options.checks.describeBlindChecks(),
        ...this.options.checks.statuses.describeNewRedirects(),
      ],
      logs: this.#clients.map((client) => ({ name: `client ${client.load.name}`, text: client.log() })),
    };
  }

  async close(): Promise<void> {
    this.#stalls?.close();
    await Promise.all([...this.#requests, ...this.#probes, this.#controls, this.#writers].map(async (one) => one?.close()));
  }

  #createSampler(options: SamplerOptions): Sampler {
    return new Sampler(options, { clock: this.#clock, nowMs: this.nowMs });
  }

  async #awaitProbe({ name, check }: Probe): Promise<void> {
    const { checks, onWait, signal } = this.options;
    const sinceMs = this.nowMs();
    const attempt = (): Promise<void> =>
      checks.perform(check, signal).catch((cause: Error) => {
        const isMissing = cause instanceof UnobservedError && isStartFailure(cause) && this.nowMs() - sinceMs > installMsMax;
        throw isMissing || cause instanceof SlowPatternError ? new PermanentError(cause.message, { cause }) : cause;
      });
    await retry(this.#clock, startMsMax, signal, attempt, (reason, cause) => onWait(`probe ${name} fails: ${reason}`, cause)).catch(
      (cause: Error) => {
        throw new Error(`Probe ${name} fails before any fault: ${cause.message}`, { cause });
      },
    );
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
  #mayStillRecover({ options, calls }: Sampler): boolean {
    const recoveryMsMax = this.#recoveryOf(options.name);
    // The phase `after` reports its own failure.
    if (recoveryMsMax === undefined)
      return this.#mustRecover(options.name) && !this.#probesOf("after").some(({ name }) => name === options.name);
    return !isBeyondBounds(calls, { recoveryMsMax }, 0);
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
