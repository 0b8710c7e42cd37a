// One member as a client sees it: the connection, who waits for something from it, and whether it still answers.
//
// A member that is stopped, cut off or without its quorum breaks no connection: calls would wait for their deadline, and watches for ever.
// Owns:  the question that tells, and when it is asked.
// Not:   which member is asked instead (connection-pool.ts), what becomes of calls under way (call-retry.ts and the streams).
// E1. It is asked only while somebody waits and nothing has come for `silenceMs`.
// E2. The question is a read that needs a quorum. HTTP/2 pings do not tell: a member without a quorum answers them, and etcd ends connections
//     that ping more often than every five seconds.
// E3. One that is given up may only be busy: each time without an answer in between it gets twice the time, lest all members be given up in turn.
//     A late answer of one that was given up does not count: its successor still needs the time to connect.
// E4. After a slow answer, the next question gets twice that time, until some call is answered faster. Behind a slow link, E3 alone would give up
//     a member after each answer.

import type { Clock, Timer } from "@lenj/base";
import { copyBytes } from "@lenj/base/bytes";
import type { UnaryCaller } from "@lenj/grpc";
import { etcdserverpb } from "@lenj/proto/etcd";
import { callOnce } from "./call-once.js";
import type { Streams } from "./channel.js";
import { isEtcdError } from "./errors.js";

const silenceMs = 500;
const answerMs = 700;
const answerMsMax = 10_000;
const question = etcdserverpb.RangeRequest.fromPartial({ key: copyBytes([0]), countOnly: true });

/** How patient a client is with its members; shared by all of them. */
export interface Patience {
  /** Members given up since the last answer of any. */
  givenUp: number;
  /** How long the last answer to the question took, or the fastest call since then. */
  roundTripMs: number;
}

export interface EndpointParts {
  readonly clock: Clock;
  readonly patience: Patience;
  /** There is no other to ask instead. */
  readonly isOnly: boolean;
  /** It does not answer. Called before those who wait hear of it, so that they find another. */
  readonly onLost: (endpoint: Endpoint) => void;
}

export class Endpoint {
  readonly #waiting = new Set<() => void>();
  #quietSinceMs = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(
    readonly url: string,
    readonly streams: Streams,
    readonly calls: UnaryCaller,
    private readonly parts: EndpointParts,
  ) {}

  /** Somebody waits for something from this member; `onLost` is called, once, when it does not answer any more. */
  wait(onLost: () => void): void {
    this.#waiting.add(onLost);
    if (this.#timer === undefined && !this.#isClosed && !this.parts.isOnly) {
      this.#quietSinceMs = this.parts.clock.monotonicMs();
      this.#lookIn(silenceMs);
    }
  }

  stopWaiting(onLost: () => void): void {
    this.#waiting.delete(onLost);
  }

  /** Something came from it that tells of a quorum. `tookMs`: if that was the answer to a call. */
  onHeard(tookMs = Number.POSITIVE_INFINITY): void {
    const { clock, patience } = this.parts;
    if (this.#isClosed) return;
    this.#quietSinceMs = clock.monotonicMs();
    patience.givenUp = 0;
    patience.roundTripMs = Math.min(patience.roundTripMs, tookMs);
  }

  /** Ends what is under way. */
  close(): void {
    this.#stop();
    this.calls.close();
  }

  /** Nobody asks it any more; what it was asked before it may still answer. `onDone` is called after that. */
  retire(onDone: () => void): void {
    this.#stop();
    this.calls.retire(onDone);
  }

  #stop(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.streams.close();
  }

  #lookIn(ms: number): void {
    this.#timer = this.parts.clock.after(ms, () => {
      this.#timer = undefined;
      this.#look();
    });
  }

  #look(): void {
    if (this.#waiting.size === 0 || this.#isClosed) return;
    const leftMs = this.#quietSinceMs + silenceMs - this.parts.clock.monotonicMs();
    if (leftMs > 0) this.#lookIn(leftMs);
    else void this.#ask();
  }

  async #ask(): Promise<void> {
    const { clock, patience } = this.parts;
    const askedMs = clock.monotonicMs();
    const timeoutMs = Math.min(answerMsMax, Math.max(2 * patience.roundTripMs, answerMs * 2 ** patience.givenUp));
    // Holds the place of the timer: nobody else asks meanwhile.
    this.#timer = { cancel: () => {} };
    try {
      await callOnce(this.calls, etcdserverpb.KVService.range, question, { timeoutMs });
    } catch (error) {
      // Whatever else it says, it is there and has a leader.
      if (isEtcdError(error, "UNAVAILABLE") || isEtcdError(error, "TIMEOUT")) {
        this.#giveUp();
        return;
      }
    }
    patience.roundTripMs = clock.monotonicMs() - askedMs;
    this.onHeard();
    this.#timer = undefined;
    this.#look();
  }

  #giveUp(): void {
    if (this.#isClosed) return;
    this.parts.patience.givenUp += 1;
    this.parts.onLost(this);
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const onLost of waiting) onLost();
  }
}
