// The order in which the relay passes a burst of connections on to the store's members.
//
// An etcd client connects to all members at once, and works as soon as one has responded. So while connections to the first member
// arrive in a burst, those to the others wait: every client can then work after a third of the handshakes.
// S1. Outside a burst nothing waits, and in a burst nothing waits much longer than `waitMsMax`, whatever the first member does.
import type { Clock } from "@lenj/base";

/** So many connections within `burstMs` are a burst. */
const burstSize = 24;
const burstMs = 100;
/** The first member gets this long for the last handshakes of a burst. */
const handshakesMs = 400;
/** A burst that lasts longer is a steady load, which nothing should wait for. */
const holdMsMax = 1_500;
const waitMsMax = 3_000;
/** Those that waited follow in batches, between which the relay serves established connections. */
const batch = { size: 2, everyMs: 10 };

export class StoreAdmission {
  /** Of the latest connections to the first member. */
  #arrivalsMs: number[] = [];
  #burst = { startMs: 0, endMs: Number.NEGATIVE_INFINITY };
  readonly #waiting: { readonly sinceMs: number; readonly admit: () => void }[] = [];

  constructor(private readonly clock: Clock) {}

  /** Resolves when the connection may be passed on. */
  async admit(isFirstMember: boolean): Promise<void> {
    const nowMs = this.clock.monotonicMs();
    if (isFirstMember) {
      this.#arrivalsMs = [...this.#arrivalsMs.filter((atMs) => nowMs - atMs < burstMs), nowMs].slice(-burstSize);
      if (this.#arrivalsMs.length === burstSize)
        this.#burst = { startMs: nowMs < this.#burst.endMs ? this.#burst.startMs : nowMs, endMs: nowMs + handshakesMs };
    } else if (this.#isHolding(nowMs))
      await new Promise<void>((admit) => {
        if (this.#waiting.push({ sinceMs: nowMs, admit }) === 1) this.#admitLater();
      });
  }

  #isHolding(nowMs: number): boolean {
    return nowMs < Math.min(this.#burst.endMs, this.#burst.startMs + holdMsMax);
  }

  #admitLater(): void {
    this.clock.after(batch.everyMs, () => {
      const nowMs = this.clock.monotonicMs();
      const overdue = this.#waiting.findLastIndex(({ sinceMs }) => nowMs - sinceMs >= waitMsMax) + 1;
      for (const { admit } of this.#waiting.splice(0, Math.max(overdue, this.#isHolding(nowMs) ? 0 : batch.size))) admit();
      if (this.#waiting.length > 0) this.#admitLater();
    });
  }
}
