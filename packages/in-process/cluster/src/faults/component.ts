// A control plane component that can be killed and started again.
//
// Owns:  its incarnations; close() ends them.
// K1. At most one incarnation has any effect. A killed one is cut off at once, and closed in the background only to free its resources.

import { type Clock, TaskGroup, type Timer, whenAborted } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { Host } from "./host.js";

export interface Incarnation {
  /** Resolves if it cannot continue. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

export interface ComponentStatus {
  /** "apiserver-1", "controller-manager-1" or "scheduler-1". */
  readonly name: string;
  readonly kind: string;
  /** "backoff": it was killed, and starts again by itself. "held": it stays down until the fault is cleared. */
  readonly state: "running" | "paused" | "backoff" | "held";
  readonly restarts: number;
}

const restartDelayMs = 1_000;

export class Component<Running extends Incarnation = Incarnation> extends Host {
  /** Undefined while it is down or starting. */
  running: Running | undefined;
  readonly #tasks = new TaskGroup();
  #killed: AbortController | undefined;
  #restart: Timer | undefined;
  #starts = 0;

  /** `boot` must cut the incarnation off from everything else when `killed` aborts (K1). */
  constructor(
    readonly kind: string,
    clock: Clock,
    readonly boot: (host: Host, killed: AbortSignal) => Running | Promise<Running>,
  ) {
    super(`${kind}-1`, clock);
  }

  /** Resolves if an incarnation that was not killed cannot continue. */
  get failed(): Promise<Error> {
    return this.#tasks.failed;
  }

  get status(): ComponentStatus {
    const down = this.#restart === undefined ? "held" : "backoff";
    const state = this.#killed === undefined ? down : this.process.isPaused ? "paused" : "running";
    return { name: this.name, kind: this.kind, state, restarts: this.#starts - 1 };
  }

  /** Does nothing if it is running. */
  start(): Promise<void> {
    if (this.#killed !== undefined) return Promise.resolve();
    this.#cancelRestart();
    const killed = new AbortController();
    allowListeners(killed.signal);
    this.#killed = killed;
    this.#starts += 1;
    const ended = whenAborted(killed.signal);
    const booted = (async (): Promise<Running> => {
      const running = await this.boot(this, killed.signal);
      if (!killed.signal.aborted) this.running = running;
      return running;
    })();
    this.#tasks.run(this.name, async () => {
      const running = await booted;
      const failure = await Promise.race([ended, running.failed]);
      await running.close();
      if (failure !== undefined) throw failure;
    });
    return booted.then(() => {});
  }

  kill({ hold }: { readonly hold: boolean }): void {
    this.#cancelRestart();
    this.running = undefined;
    this.#killed?.abort();
    this.#killed = undefined;
    this.process.resume();
    // A failure to start is reported through `failed`.
    if (!hold) this.#restart = this.process.loop.after(restartDelayMs, () => void this.start().catch(() => {}));
  }

  close(): Promise<void> {
    this.kill({ hold: true });
    return this.#tasks.close();
  }

  #cancelRestart(): void {
    this.#restart?.cancel();
    this.#restart = undefined;
  }
}
