// What one fault on a pod has changed, how to observe it, and how to reverse it.
//
// U1. Steps run in reverse order. A step that fails stays, with those before it, for the next `run`.
// U2. Nothing is recorded on disk: all that a fault changes ends with the node's namespaces, and those end with a supervisor.
import type { ChildProcess } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import type { FaultCaveats } from "@lenj/faults";

const pollMs = 200;

export class Undo {
  readonly caveats: { -readonly [Field in keyof FaultCaveats]: FaultCaveats[Field] } = {};
  /** Set by the counter of a network fault, which cannot tell how many of mixed hits were probes. */
  hasHitOnlyProbes: boolean | undefined;
  /** Set by a step, where the count outlasts the fault and so includes its last moments. */
  finalHits = 0;
  /** Of a kill, by `performance.now()`. */
  signalledMs: number | undefined;
  readonly #steps: (() => unknown)[] = [];
  readonly #ends: { readonly hasEnded: () => boolean; readonly reason: string | (() => string) }[] = [];
  readonly #counters: (() => number | Promise<number>)[] = [];

  /** Why the fault has ended by itself, if it has. */
  get endReason(): string | undefined {
    const reason = this.#ends.find(({ hasEnded }) => hasEnded())?.reason;
    return typeof reason === "function" ? reason() : reason;
  }

  get isOver(): boolean {
    return this.endReason !== undefined;
  }

  add(step: () => unknown): void {
    this.#steps.push(step);
  }

  endsWhen(hasEnded: () => boolean, reason: string | (() => string) = "its helper process has exited"): void {
    this.#ends.push({ hasEnded, reason });
  }

  /** `read` returns what one part of the fault has hit so far. */
  count(read: () => number | Promise<number>): void {
    this.#counters.push(read);
  }

  async countHits(): Promise<number> {
    const hits = (await Promise.all(this.#counters.map(async (read) => read()))).reduce((sum, part) => sum + part, 0);
    if (this.hasHitOnlyProbes !== undefined) this.caveats.probeHits = this.hasHitOnlyProbes ? hits : 0;
    return hits;
  }

  /** The fault ends if the child exits, and the child is stopped when the fault ends. */
  watch(child: ChildProcess, stop: () => unknown = () => child.kill("SIGKILL")): void {
    const exited = new Promise((resolve) => child.once("exit", resolve).once("error", resolve));
    child.stdin?.on("error", () => {}); // It has exited.
    this.endsWhen(() => child.exitCode !== null || child.signalCode !== null);
    this.add(() => {
      stop();
      return exited;
    });
  }

  /** Calls `work` regularly, one call at a time and whether or not it fails, until the fault is undone. */
  repeat(work: () => Promise<void>): void {
    const stop = new AbortController();
    const loop = async (): Promise<void> => {
      while (await setTimeout(pollMs, true, { signal: stop.signal }).catch(() => false)) await work().catch(() => {});
    };
    const stopped = loop();
    this.add(() => {
      stop.abort();
      return stopped;
    });
  }

  async run(): Promise<void> {
    for (let step = this.#steps.at(-1); step !== undefined; step = this.#steps.at(-1)) {
      await step();
      this.#steps.pop();
    }
  }
}
