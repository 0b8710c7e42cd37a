// The heartbeat rounds on which a leader's lease rests. leader-lease.ts has the rules.

export class LeaderLease {
  /** Rounds of which the lease may still be alive, oldest first. */
  #sent: { readonly round: number; readonly tick: number }[] = [];
  /** Somebody was told to campaign (E2). */
  isOffered = false;

  /** A round of heartbeats leaves at `tick`; `ticks` is how long a lease lasts. */
  onRoundSent(round: number, tick: number, ticks: number): void {
    this.#sent = this.#sent.filter((each) => tick - each.tick < ticks);
    this.#sent.push({ round, tick });
  }

  /** Whether `confirmed`, the newest round that a quorum has answered, was sent less than `ticks` ago. */
  isHeld(confirmed: number, tick: number, ticks: number): boolean {
    return !this.isOffered && this.#sent.some((each) => each.round <= confirmed && each.round > 0 && tick - each.tick < ticks);
  }
}
