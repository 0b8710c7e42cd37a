// Times injected faults and clears them, independently of the client that asked for them.
//
// Owns:  every lasting fault and every object of a session, until it has been cleared.
// F1. A fault is cleared when its duration is over, its session ends or a client clears it, whichever comes first.
// F2. A failed attempt is retried until it succeeds, and `failures` reports it meanwhile.
// F3. Of the faults that change one setting, the newest is in effect, and the last one to end restores the setting.
// F4. Changes of one setting run one at a time.
import { type Clock, KeyedLock, messageOf, type Timer } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { PartialChangeError } from "../backends/backend.js";
import type { ActiveFault } from "./control.js";
import { LabError } from "./errors.js";
import type { Change } from "./lab-client.js";

const retryMs = 1_000;

/** A reversible change. */
export interface Effect extends Change {
  /** Absent for an object of a session. */
  readonly fault?: Fault;
  readonly setting: string;
  readonly clearedText: string;
  readonly apply: () => Promise<void>;
  readonly clear: () => Promise<void>;
  readonly isActive?: () => boolean | Promise<boolean>;
  /** Whether `apply` may run again while the effect lasts, to take over from a newer one. */
  readonly isRepeatable?: boolean;
}

export interface Lifetime {
  readonly durationMs?: number;
  readonly session?: string;
}

interface Kept {
  readonly id: string;
  readonly effect: Effect;
  readonly lifetime: Lifetime;
  readonly injectedAtMs: number;
  timer?: Timer;
  /** The latest attempt to clear it. Absent while it is meant to last. */
  attempt?: Promise<Change>;
  failure?: string;
}

export class FaultKeeper {
  /** Oldest first. */
  readonly #kept = new Set<Kept>();
  readonly #sessions = new Set<string>();
  readonly #lock = new KeyedLock();
  #sessionCount = 0;
  #faultCount = 0;

  constructor(
    readonly clock: Clock,
    readonly log: (change: Change) => void,
  ) {}

  get faults(): ActiveFault[] {
    return [...this.#kept].flatMap(({ id, effect: { fault }, lifetime, injectedAtMs, failure }) =>
      fault === undefined ? [] : [{ id, fault, injectedAtMs, ...lifetime, ...(failure !== undefined && { clearError: failure }) }],
    );
  }

  /** One sentence for each change whose clearing is being retried. */
  get failures(): string[] {
    return [...this.#kept].flatMap(({ effect: { subject, text }, failure }) =>
      failure === undefined ? [] : [`cannot undo "${subject} ${text.replaceAll("`", "")}" yet, retrying: ${failure}`],
    );
  }

  openSession(): string {
    const id = String(++this.#sessionCount);
    this.#sessions.add(id);
    return id;
  }

  /** Resolves after one attempt to clear each of the session's changes. */
  async endSession(id: string): Promise<void> {
    this.#sessions.delete(id);
    await Promise.allSettled([...this.#kept].filter(({ lifetime }) => lifetime.session === id).map((kept) => this.#end(kept)));
  }

  /** Applies the effect and keeps it for its lifetime. Returns its ID. */
  async apply(effect: Effect, lifetime: Lifetime): Promise<string> {
    const { session, durationMs } = lifetime;
    const isOrphan = (): boolean => session !== undefined && !this.#sessions.has(session);
    // An object exists before it is handed over, so it must be deleted even if its session has just ended.
    if (isOrphan() && effect.fault !== undefined) throw new LabError("NOT_FOUND", `Session ${JSON.stringify(session)} is not open`);
    return await this.#lock.run(effect.setting, async () => {
      await effect.apply().catch((error: unknown) => {
        if (error instanceof PartialChangeError) this.#endLater(this.#keep(effect, lifetime));
        throw error;
      });
      if (session === undefined) for (const other of this.#lasting(effect)) if (other.lifetime.session === undefined) this.#forget(other);
      const kept = this.#keep(effect, lifetime);
      // The client may have died meanwhile.
      if (isOrphan()) this.#endLater(kept);
      else if (durationMs !== undefined) kept.timer = this.clock.after(durationMs, () => this.#endLater(kept));
      return kept.id;
    });
  }

  /** Rejects if the attempt for one of them fails. */
  clear(ids: readonly string[]): Promise<Change[]> {
    return Promise.all([...this.#kept].filter(({ id }) => ids.includes(id)).map((kept) => this.#end(kept)));
  }

  /** Forgets the faults that something else has ended. */
  async prune(): Promise<void> {
    const check = async (kept: Kept): Promise<void> => {
      if (kept.attempt === undefined && (await kept.effect.isActive?.()) === false && kept.attempt === undefined) this.#forget(kept);
    };
    // A fault whose state cannot be read stays.
    await Promise.allSettled([...this.#kept].map(check));
  }

  /** Stops all timers and clears nothing: the lab is shutting down. */
  close(): void {
    for (const kept of this.#kept) this.#forget(kept);
  }

  #keep(effect: Effect, lifetime: Lifetime): Kept {
    const kept = { id: effect.fault === undefined ? "" : String(++this.#faultCount), effect, lifetime, injectedAtMs: this.clock.wallMs() };
    this.#kept.add(kept);
    return kept;
  }

  #forget(kept: Kept): void {
    kept.timer?.cancel();
    this.#kept.delete(kept);
  }

  #lasting({ setting }: Effect): Kept[] {
    return [...this.#kept].filter(({ effect, attempt }) => effect.setting === setting && attempt === undefined);
  }

  #end(kept: Kept): Promise<Change> {
    if (kept.attempt === undefined) kept.timer?.cancel();
    kept.attempt ??= this.#lock.run(kept.effect.setting, () => this.#clear(kept));
    return kept.attempt;
  }

  #endLater(kept: Kept): void {
    this.#end(kept).catch(() => {}); // `failures` and the log report it.
  }

  async #clear(kept: Kept): Promise<Change> {
    const { subject, clearedText, setting } = kept.effect;
    const successor = this.#lasting(kept.effect).at(-1);
    try {
      if (successor === undefined) await kept.effect.clear();
      else if (successor.effect.isRepeatable === true && Number(successor.id) < Number(kept.id)) await successor.effect.apply();
    } catch (error) {
      const text = `cannot be restored yet, retrying: ${messageOf(error)}`;
      if (kept.failure === undefined) this.log({ subject, text });
      kept.failure = messageOf(error);
      if (this.#kept.has(kept))
        kept.timer = this.clock.after(retryMs, () => {
          kept.attempt = this.#lock.run(setting, () => this.#clear(kept));
          this.#endLater(kept);
        });
      throw new Error(`${subject} ${text}`, { cause: error });
    }
    this.#forget(kept);
    const change = { subject, text: successor === undefined ? clearedText : `still has fault ${successor.id}: ${successor.effect.text}` };
    this.log(change);
    return change;
  }
}
