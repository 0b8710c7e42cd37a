// Leader election on a coordination.k8s.io Lease.
//
// LE1. The last candidate to renew the Lease leads until leaseDurationSeconds have passed on the observer's own clock since it saw
//      the last change. The clocks of two hosts are never compared.
// LE2. A leader that could not renew for renewDeadlineMs stops writing (LeadersClient enforces it), so that another can take over.
//      It exits only when another candidate holds the Lease, and otherwise resumes after its next renewal: on a suspended or overloaded
//      host, a restarted process would only have to wait for its own old Lease to expire.
// LE3. Every write carries the resource version that was read, so only one of two competing candidates wins.
// LE4. A leader that shuts down gracefully releases the Lease (holder "", one second), so that the next one need not wait.
// Upstream: client-go tools/leaderelection.
import { type Clock, delay, type Logger, messageOf, pause, type Random, startDeadline } from "@lenj/base";
import { type ApiClient, isConflict, isNotFound, resources } from "@lenj/client";
import type { coordinationv1 } from "@lenj/proto/k8s";

const JITTER_FACTOR = 1.2;
/** The first retry delay after an error. It doubles up to the retry period, so a starting api-server is noticed quickly. */
const firstPauseMs = 100;

export interface LeaderElectionConfig {
  /** The namespace and name of the Lease that the candidates compete for. It is created if it does not exist. */
  readonly namespace: string;
  readonly name: string;
  /** Written to the Lease as its holder. Must be unique to each candidate, such as the host name with a random suffix. */
  readonly identity: string;
  /**
   * How long other candidates wait after the last renewal before they take over, in milliseconds, rounded up to whole seconds. This bounds
   * how quickly a crashed leader is replaced. Lenj's components use 15,000.
   */
  readonly leaseDurationMs: number;
  /** How long the leader may keep writing after it starts a renewal, in milliseconds. Must be below `leaseDurationMs`. Usually 10,000. */
  readonly renewDeadlineMs: number;
  /** The interval between renewals, in milliseconds. Other candidates poll at 1 to 2.2 times this interval. Usually 2,000. */
  readonly retryPeriodMs: number;
}

export interface LeaderElectorOptions {
  readonly config: LeaderElectionConfig;
  /** Reads and writes the Lease. It must not be the `LeadersClient`, which rejects writes until the election is won. */
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Called with the holder of the Lease whenever it changes, including to this candidate. */
  readonly onNewLeader?: (identity: string) => void;
  /** Called after each acquisition and renewal. No other candidate can lead before `untilMs`, in monotonic time. */
  readonly onRenewed?: (untilMs: number) => void;
}

/** One candidate in a leader election. Most callers use `runAsLeader` instead. */
export class LeaderElector {
  readonly #options: LeaderElectorOptions;
  #observed: coordinationv1.Lease | undefined;
  #observedAtMs = 0;
  #reportedLeader: string | undefined;
  /** The last attempt failed with something other than a conflict. */
  #hasFailed = false;
  /** While attempts keep failing: when to log the next failure as a warning. */
  #warnAtMs: number | undefined;

  constructor(options: LeaderElectorOptions) {
    this.#options = options;
  }

  get isLeader(): boolean {
    return this.#observed?.spec?.holderIdentity === this.#options.config.identity;
  }

  /** Waits until this candidate leads. Rejects with the signal's reason when aborted. */
  async acquire(signal: AbortSignal): Promise<void> {
    const { config, clock, random, logger } = this.#options;
    const fields = { lease: `${config.namespace}/${config.name}` };
    logger.info("Attempting to acquire leader lease", fields);
    let pauseMs = firstPauseMs;
    while (!(await this.#tryAcquireOrRenew(signal))) {
      signal.throwIfAborted();
      const periodMs = this.#hasFailed ? Math.min(pauseMs, config.retryPeriodMs) : config.retryPeriodMs;
      pauseMs = this.#hasFailed ? pauseMs * 2 : firstPauseMs;
      await delay(clock, periodMs * (1 + random.next() * JITTER_FACTOR), signal);
    }
    logger.info("Acquired leader lease", fields);
  }

  /** Renews the Lease. Resolves when another candidate holds it, or after releasing it when `signal` is aborted. */
  async hold(signal: AbortSignal): Promise<void> {
    const { config, clock, logger } = this.#options;
    while (!signal.aborted) {
      await pause(clock, config.retryPeriodMs, signal);
      if (signal.aborted) break;
      await this.#renewWithin(config.renewDeadlineMs, signal);
      if (this.isLeader) continue;
      logger.error("Leader election lost", { lease: `${config.namespace}/${config.name}` });
      return;
    }
    await this.#release();
  }

  /** A response after the deadline counts as a failure. */
  async #renewWithin(limitMs: number, signal: AbortSignal): Promise<void> {
    const deadline = startDeadline(this.#options.clock, limitMs, signal);
    try {
      await this.#tryAcquireOrRenew(deadline.signal);
    } finally {
      deadline.cancel();
    }
  }

  async #tryAcquireOrRenew(signal: AbortSignal): Promise<boolean> {
    const { client, config, clock, logger } = this.#options;
    const untilMs = clock.monotonicMs() + config.renewDeadlineMs;
    const warnAtMs = this.#warnAtMs ?? untilMs;
    [this.#hasFailed, this.#warnAtMs] = [false, undefined];
    try {
      if (!(await this.#renewKnown(signal))) {
        const current = await this.#read(signal);
        if (current !== undefined && !this.#isFree(current)) return false;
        if (current === undefined) this.#observe(await client.create(resources.leases, this.#desired(undefined), { signal }));
        else await this.#take(current, signal);
      }
      this.#options.onRenewed?.(untilMs);
      return true;
    } catch (error) {
      this.#hasFailed = !isConflict(error);
      const isLasting = this.#hasFailed && clock.monotonicMs() >= warnAtMs;
      if (this.#hasFailed) this.#warnAtMs = isLasting ? clock.monotonicMs() + config.renewDeadlineMs : warnAtMs;
      logger[isLasting ? "warn" : "debug"]("Failed to acquire or renew the lease", {
        lease: config.name,
        error: messageOf(error),
      });
      return false;
    }
  }

  /** The leader already has the current Lease unless someone else wrote to it, so it can skip the read. */
  async #renewKnown(signal: AbortSignal): Promise<boolean> {
    const known = this.#observed;
    if (known === undefined || !this.isLeader) return false;
    try {
      await this.#take(known, signal);
      return true;
    } catch (error) {
      if (isConflict(error) || isNotFound(error)) return false;
      throw error;
    }
  }

  async #take(lease: coordinationv1.Lease, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    this.#observe(await client.update(resources.leases, { ...lease, spec: this.#desired(lease).spec }, { signal }));
  }

  async #read(signal: AbortSignal): Promise<coordinationv1.Lease | undefined> {
    const { client, config } = this.#options;
    try {
      const lease = await client.get<coordinationv1.Lease>(resources.leases, config, { signal });
      this.#observe(lease);
      return lease;
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  #isFree(lease: coordinationv1.Lease): boolean {
    const holder = lease.spec?.holderIdentity ?? "";
    if (holder === "" || holder === this.#options.config.identity) return true;
    const durationMs = (lease.spec?.leaseDurationSeconds ?? 0) * 1000;
    return this.#options.clock.monotonicMs() - this.#observedAtMs > durationMs;
  }

  #observe(lease: coordinationv1.Lease): void {
    if (JSON.stringify(lease.spec) !== JSON.stringify(this.#observed?.spec)) this.#observedAtMs = this.#options.clock.monotonicMs();
    this.#observed = lease;
    const leader = lease.spec?.holderIdentity ?? "";
    if (leader === "" || leader === this.#reportedLeader) return;
    this.#reportedLeader = leader;
    this.#options.onNewLeader?.(leader);
  }

  #desired(current: coordinationv1.Lease | undefined): coordinationv1.Lease {
    const { config, clock } = this.#options;
    const now = formatMicroTime(clock.wallMs());
    const isSame = current?.spec?.holderIdentity === config.identity;
    const transitions = current?.spec?.leaseTransitions ?? 0;
    return {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { name: config.name, namespace: config.namespace },
      spec: {
        ...current?.spec,
        holderIdentity: config.identity,
        leaseDurationSeconds: Math.ceil(config.leaseDurationMs / 1000),
        acquireTime: isSame ? (current.spec?.acquireTime ?? now) : now,
        renewTime: now,
        leaseTransitions: current === undefined || isSame ? transitions : transitions + 1,
      },
    };
  }

  async #release(): Promise<void> {
    const lease = this.#observed;
    if (lease === undefined || !this.isLeader) return;
    const { client, clock, logger } = this.#options;
    const now = formatMicroTime(clock.wallMs());
    const spec = {
      holderIdentity: "",
      leaseDurationSeconds: 1,
      acquireTime: now,
      renewTime: now,
      leaseTransitions: lease.spec?.leaseTransitions ?? 0,
    };
    const limit = new AbortController();
    const timer = clock.after(this.#options.config.retryPeriodMs, () => limit.abort(new Error("timed out releasing the lease")));
    try {
      this.#observe(await client.update(resources.leases, { ...lease, spec }, { signal: limit.signal }));
    } catch (error) {
      logger.warn("Failed to release the lease", { error: messageOf(error) });
    } finally {
      timer.cancel();
    }
  }
}

/** Formats milliseconds since the epoch as a MicroTime: "2026-01-01T00:00:00.000000Z" */
export function formatMicroTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/(\.\d{3})Z$/, "$1000Z");
}
