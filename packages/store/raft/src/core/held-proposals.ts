// Proposals of other members that meet a leader who is handing over: kept for the case that it goes on to lead.
//
// H1. They go with the leadership: a proposal is of its term, and who made it proposes it again in the next (see RaftNode.propose).
// H2. No more than `bytesMax` are kept: others are dropped, and their proposers' clients wait until the time is up, unless a new term begins.
// H3. Membership changes are not kept: their proposer repeats them.
// No upstream counterpart: there all are dropped.
import { entriesBytes } from "../log/raft-log.js";
import type { PropMessage } from "../types.js";

/** As much as a leader takes in during a hand-over, and no more than one member can easily keep. */
const bytesMax = 16 * 1024 * 1024;

export class HeldProposals {
  #held: PropMessage[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#held.length === 0;
  }

  hold(message: PropMessage): void {
    const bytes = entriesBytes(message.entries);
    if (this.#bytes + bytes > bytesMax || message.entries.some(({ type }) => type !== "normal")) return;
    this.#held.push(message);
    this.#bytes += bytes;
  }

  /** In the order in which they came. */
  take(): readonly PropMessage[] {
    this.#bytes = 0;
    return this.#held.splice(0);
  }
}
