// Times injected faults and undoes them, independently of the command that asked for them.
//
// Owns:  every fault that has a duration or belongs to a session, until its undo has succeeded.
// F1. A fault is undone when its duration is over or its session ends, whichever comes first.
// F2. A failed undo is retried until it succeeds, and `failures` reports it meanwhile. Undo functions are therefore idempotent.
// F3. When faults of one session overlap on the same target, the last one to end undoes them.
import type { Clock, Timer } from "@lenj/base";

const retryMs = 1_000;

export interface LabChange {
  /** The process or host that was changed, or "lab". */
  readonly subject: string;
  readonly text: string;
  /** Undoes the change and describes the result, to follow the subject. Absent if there is nothing to undo. */
  readonly undo?: () => Promise<string>;
}

/** A change failed halfway. `rest.undo` removes what it left behind. */
export class PartialChangeError extends Error {
  override readonly name = "PartialChangeError";

  constructor(
    readonly rest: LabChange,
    cause: unknown,
  ) {
    super(messageOf(cause), { cause });
  }
}

export interface FaultKeeperPorts {
  readonly clock: Clock;
  /** Records an event of the lab. */
  readonly log: (subject: string, text: string) => void;
  /** Called when `failures` may have changed. */
  readonly onChange?: () => void;
}

type Parameters = (name: string) => string | undefined;

interface Kept {
  readonly change: Required<LabChange>;
  readonly session: string | undefined;
  /** Equal for faults that one undo ends together. */
  readonly key: string;
  timer?: Timer;
  /** The latest attempt to undo it. Absent while the fault is meant to last. */
  attempt?: Promise<void>;
  failure?: string;
}

export class FaultKeeper {
  readonly #kept = new Set<Kept>();
  readonly #sessions = new Set<string>();
  #sessionCount = 0;

  constructor(readonly ports: FaultKeeperPorts) {}

  /** One sentence for each undo that is being retried. */
  get failures(): string[] {
    return [...this.#kept].flatMap(({ change: { subject, text }, failure }) =>
      failure === undefined ? [] : [`cannot undo "${subject} ${text.replaceAll("`", "")}" yet, retrying: ${failure}`],
    );
  }

  openSession(): string {
    const id = String(++this.#sessionCount);
    this.#sessions.add(id);
    return id;
  }

  /** Undoes the session's changes. Resolves after one attempt for each. */
  async endSession(id: string): Promise<void> {
    this.#sessions.delete(id);
    const own = [...this.#kept].filter(({ session }) => session === id);
    for (const kept of own) this.#end(kept);
    await Promise.all(own.map(({ attempt }) => attempt));
  }

  /**
   * Makes the change that a request to `path` asks for, and keeps it if the request has the parameter `forMs` or `session`.
   * Returns a description of what was done.
   */
  async apply(path: string, parameter: Parameters, execute: () => Promise<LabChange>): Promise<string> {
    const [forMs, session] = [Number(parameter("forMs") ?? 0), parameter("session")];
    const { subject, text, undo } = await execute().catch((error: unknown) => {
      if (error instanceof PartialChangeError && error.rest.undo !== undefined)
        this.#end(this.#keep({ ...error.rest, undo: error.rest.undo }, undefined, path));
      throw error;
    });
    if (undo !== undefined && (forMs > 0 || session !== undefined)) {
      const key = JSON.stringify([path, subject, ...["verb", "b", "uid"].map(parameter)]);
      const kept = this.#keep({ subject, text, undo }, session, key);
      // The command may have died while the change was being made.
      if (session !== undefined && !this.#sessions.has(session)) this.#end(kept);
      else if (forMs > 0) kept.timer = this.ports.clock.after(forMs, () => this.#end(kept));
    }
    const described = undo !== undefined && forMs > 0 ? `${text} (for ${forMs / 1_000} s)` : text;
    this.ports.log(subject, described);
    return `${subject} ${described}`;
  }

  /** Stops all timers and undoes nothing: the lab is shutting down. */
  close(): void {
    for (const { timer } of this.#kept) timer?.cancel();
    this.#kept.clear();
  }

  #keep(change: Required<LabChange>, session: string | undefined, key: string): Kept {
    const kept = { change, session, key };
    this.#kept.add(kept);
    return kept;
  }

  #end(kept: Kept): void {
    if (kept.attempt !== undefined) return;
    kept.timer?.cancel();
    const overlaps = (other: Kept): boolean =>
      other !== kept && other.attempt === undefined && other.session === kept.session && other.key === kept.key;
    if (kept.session !== undefined && [...this.#kept].some(overlaps)) this.#kept.delete(kept);
    else kept.attempt = this.#undo(kept);
  }

  async #undo(kept: Kept): Promise<void> {
    const { subject, undo } = kept.change;
    let event: string | undefined;
    try {
      event = await undo();
      this.#kept.delete(kept);
    } catch (error) {
      if (!this.#kept.has(kept)) return;
      if (kept.failure === undefined) event = `cannot be restored yet, retrying: ${messageOf(error)}`;
      kept.failure = messageOf(error);
      kept.timer = this.ports.clock.after(retryMs, () => {
        kept.attempt = this.#undo(kept);
      });
    }
    if (event !== undefined) this.ports.log(subject, event);
    this.ports.onChange?.();
  }
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
