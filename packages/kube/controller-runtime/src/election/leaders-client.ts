// Fences a leader's writes: they are sent only while no other candidate can hold the lease.
//
// LC1. A process that was paused or partitioned for longer than its lease writes nothing when it resumes, however much work is queued.
//      Another leader may have done that work.
import type { Clock } from "@lenj/base";
import { type ApiClient, InterceptedClient, isWrite, unavailableError } from "@lenj/client";

/** A client that always reads, but rejects writes as Unavailable unless the process is the leader. Pass `leadUntil` to the LeaderElector. */
export class LeadersClient extends InterceptedClient {
  #lead = { untilMs: Number.NEGATIVE_INFINITY };

  constructor(
    readonly client: ApiClient,
    readonly clock: Clock,
  ) {
    super({
      unary: (request) =>
        isWrite(request) && clock.monotonicMs() >= this.#lead.untilMs
          ? Promise.reject(unavailableError("another process may now be the leader"))
          : request.send(client),
      watch: (request) => request.send(client),
      close: () => client.close(),
    });
  }

  /** Allows writes until `untilMs`, in the clock's monotonic time. */
  readonly leadUntil = (untilMs: number): void => {
    this.#lead.untilMs = untilMs;
  };

  /** A readiness check: throws Error while writes are rejected. */
  readonly checkLeading = (): void => {
    if (this.clock.monotonicMs() >= this.#lead.untilMs) throw new Error("This process does not hold its Lease");
  };

  /** Wraps another client of the same leader, which may write exactly as long as this one. */
  alongside(client: ApiClient): LeadersClient {
    const other = new LeadersClient(client, this.clock);
    other.#lead = this.#lead;
    return other;
  }
}
