// One member as a client sees it: the connection, who waits for something from it, and whether it still answers.
//
// A member that is stopped, cut off or without its quorum breaks no connection: calls would wait for their deadline, and watches for ever.
// Owns:  the question that tells, and when it is asked.
// Not:   which member is asked instead (connection-pool.ts), what becomes of calls under way (call-retry.ts and the streams).
// E1. It is asked only while somebody waits and nothing has come for `silenceMs`.
// E2. The question is a read that needs a quorum. HTTP/2 pings do not tell: a member without a quorum answers them, and etcd ends connections
//     that ping more often than every five seconds.
// E3. A late response alone proves nothing: the link may be slow, or the connection still opening. The other members are then probed too,
//     and this one is given up only if one of them responds first, or if its probe fails.
// E4. After a slow response, the next probe gets twice that time, until some call is answered faster.

import type { Clock, Timer } from "@lenj/base";
import { copyBytes } from "@lenj/base/bytes";
import type { UnaryCaller } from "@lenj/grpc";
import { etcdserverpb } from "@lenj/proto/etcd";
import { callOnce } from "./call-once.js";
import { connectTimeoutMs, type Streams } from "./channel.js";
import { isEtcdError } from "./errors.js";

const silenceMs = 500;
/** When a probe is late, and when it has failed. */
const lateMs = 700;
const probeMsMax = 10_000;
const question = etcdserverpb.RangeRequest.fromPartial({ key: copyBytes([0]), countOnly: true });

/** How patient a client is with its members; shared by all of them. */
export interface Patience {
  /** How long the last answer to the question took, or the fastest call since then. */
  roundTripMs: number;
}

export interface EndpointParts {
  readonly clock: Clock;
  readonly patience: Patience;
  /** There is no other to ask instead. */
  readonly isOnly: boolean;
  /** Its probe is late. `signal` aborts when the probe has ended. */
  readonly onLate: (endpoint: Endpoint, signal: AbortSignal) => void;
  /** It does not answer. Called before those who wait hear of it, so that they find another. */
  readonly onLost: (endpoint: Endpoint) => void;
}

export class Endpoint {
  readonly #waiting = new Set<() => void>();
  #quietSinceMs = 0;
  #timer: Timer | undefined;
  #probing: AbortController | undefined;
  #hasResponded = false;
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
    this.#hasResponded = true;
    patience.roundTripMs = Math.min(patience.roundTripMs, tookMs);
  }

  /** Whether the member responds and has a quorum. */
  async probe(signal: AbortSignal): Promise<"responded" | "unavailable" | "silent"> {
    const timeoutMs = probeMsMax + (this.#hasResponded ? 0 : connectTimeoutMs);
    try {
      await callOnce(this.calls, etcdserverpb.KVService.range, question, { timeoutMs, signal });
    } catch (error) {
      if (signal.aborted || isEtcdError(error, "UNAVAILABLE")) return "unavailable";
      if (isEtcdError(error, "TIMEOUT")) return "silent";
      // Whatever else it says, it is there and has a leader.
    }
    this.onHeard();
    return "responded";
  }

  /** Replaces the connection, and tells those who wait for it. */
  giveUp(): void {
    if (this.#isClosed) return;
    this.parts.onLost(this);
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const onLost of waiting) onLost();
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
    this.#probing?.abort();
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
    const probing = new AbortController();
    this.#probing = probing;
    // It stays in #timer until the probe has ended, so that no second probe starts.
    const late = clock.after(Math.max(lateMs, 2 * patience.roundTripMs), () => this.parts.onLate(this, probing.signal));
    this.#timer = late;
    const outcome = await this.probe(probing.signal);
    late.cancel();
    probing.abort();
    if (outcome !== "responded") return this.giveUp();
    patience.roundTripMs = clock.monotonicMs() - askedMs;
    this.#timer = undefined;
    this.#look();
  }
}
