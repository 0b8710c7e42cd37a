// The lab's virtual time and its trace.
//
// L1. All promise jobs of one event have run before the next event, so it does not matter how a run is divided into calls.
// L2. The timers of observers follow virtual time, but are not events.
import { type Clock, delay, type Random, SeededRandom } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import { crc32 } from "@lenj/base/crc32";
import { queueMacrotask } from "@lenj/base/macrotask";
import { EventLoop } from "@lenj/virtual-world";
import { runTurns } from "./drivers/turns.js";

const finishTimeoutMs = 600_000;
const fnvPrime = 0x0100_0193;

export class LabLoop extends EventLoop {
  #description: string | undefined;
  /** FNV-1a of the time and description of every event. */
  #eventsHash = 0;
  #isRunning = false;
  #isClosed = false;
  readonly #external: Promise<unknown>[] = [];
  readonly #observers = new EventLoop(0);

  readonly observerClock: Clock = {
    monotonicMs: () => this.nowMs,
    wallMs: () => this.wallMs(),
    after: (delayMs, run) => {
      if (delayMs <= 0) queueMacrotask(() => this.#observers.runUntil(this.nowMs));
      return this.#observers.after(this.nowMs - this.#observers.nowMs + delayMs, run);
    },
  };

  /** A loop that goes on where another has stopped. Its randomness follows from that trace, so it repeats no UID. */
  static following({ steps, timeMs, traceHash }: { readonly steps: number; readonly timeMs: number; readonly traceHash: string }): LabLoop {
    const loop = new LabLoop(crc32(encodeUTF8(traceHash)));
    loop.skipTo(timeMs);
    loop.eventsRun = steps;
    loop.trace(traceHash);
    return loop;
  }

  override wallMs(): number {
    return this.epochWallMs + Math.floor(this.nowMs);
  }

  get lastEvent(): string {
    return this.#description ?? "a timer or message of a process that has exited";
  }

  /** Names the running event. The first description counts. */
  override describe(text: string): void {
    if (this.#description !== undefined) return;
    this.#description = text;
    for (let at = 0; at < text.length; at++) this.#mix(text.charCodeAt(at));
  }

  /** For work that takes real time. No event runs meanwhile, and its result arrives as an event of `clock`. */
  async external<T>(clock: Clock, work: Promise<T>): Promise<T> {
    this.#external.push(work);
    await delay(clock, 0);
    return await work;
  }

  newRandom(): Random {
    return new SeededRandom(this.random.uint32());
  }

  traceWrite(key: string, value: Uint8Array): void {
    this.trace(`${key} ${crc32(value)}`);
  }

  override traceHash(): string {
    return super.traceHash().slice(0, 8) + (this.#eventsHash >>> 0).toString(16).padStart(8, "0");
  }

  async run(endMs: number, isDone: () => boolean = () => false): Promise<void> {
    if (Number.isNaN(endMs)) throw new Error("Cannot run the virtual lab: the end time is not a number");
    if (this.#isRunning) throw new Error("Cannot run the virtual lab: it is already running. Wait for the previous run.");
    this.#isRunning = true;
    try {
      do {
        await Promise.allSettled(this.#external.splice(0));
        await runTurns(() => !this.#isClosed && this.#external.length === 0 && !isDone() && this.#step(endMs));
      } while (this.#external.length > 0);
    } finally {
      this.#isRunning = false;
    }
  }

  async finish<T>(work: Promise<T>, timeoutMs = finishTimeoutMs): Promise<T> {
    let isOver = false;
    const onOver = (): void => void (isOver = true);
    work.then(onOver, onOver);
    await this.run(this.nowMs + timeoutMs, () => isOver);
    if (!isOver) throw new Error(this.#isClosed ? "The virtual lab is closed" : `Timed out after ${timeoutMs / 1_000} s of virtual time`);
    return await work;
  }

  close(): void {
    this.#isClosed = true;
  }

  #step(endMs: number): boolean {
    const run = this.takeNext(endMs);
    if (run === undefined) this.skipTo(endMs);
    else {
      this.#description = undefined;
      this.#mix(this.nowMs);
      run();
    }
    this.#observers.runUntil(this.nowMs);
    return run !== undefined;
  }

  #mix(value: number): void {
    this.#eventsHash = Math.imul(this.#eventsHash ^ value, fnvPrime);
  }
}
