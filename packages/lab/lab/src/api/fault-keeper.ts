// Times, observes and clears injected faults, independently of the client that asked for them.
//
// Owns:  every lasting fault and every object that a session has released, until it has been cleared; the record of the faults that have ended.
// F1. A fault is cleared when its duration is over, its session ends or a client clears it, whichever comes first.
// F2. A failed attempt is retried until it succeeds, and `failures` reports it meanwhile.
// F3. Each fault begins and ends by itself: its target has the sum of all active faults. A contradiction is refused.
// F4. Changes of one setting run one at a time, and nothing concludes from a setting that is being changed.
// F5. A fault's hits and its end come from the backend. One that something else has ended is recorded as interrupted.
import { type Clock, coded, KeyedLock, messageOf, type Timer } from "@lenj/base";
import {
  combineCaveats,
  contradictionOf,
  describeCleared,
  describeFault,
  type Fault,
  type FaultCaveats,
  hitUnitOf,
  overlaps,
  type PowerCut,
  settingOf,
} from "@lenj/faults";
import { PartialChangeError } from "../backends/backend.js";
import type { ActiveFault } from "./control.js";
import { LabError } from "./errors.js";
import { FaultSettings, groupOf, type Handler } from "./fault-settings.js";
import { HitTally } from "./hit-tally.js";
import type { Change, NewEvent } from "./lab-client.js";

const retryMs = 1_000;
const observeEveryMs = 1_000;
const endedFaultsMax = 1_000;

export interface Lifetime {
  readonly durationMs?: number;
  readonly session?: string;
}

/** A change to an API object, which is undone with its session. */
export interface OwnedObject extends Change {
  readonly uid: string;
  readonly clearedText: string;
  readonly clear: () => Promise<void>;
}

type EndReason = NonNullable<ActiveFault["endReason"]>;

const endMessages: Readonly<Record<EndReason, string>> = {
  Completed: "its duration was over",
  Cleared: "it was cleared",
  SessionEnded: "its session ended",
  Interrupted: "its target was restarted, restored or removed",
};

interface Kept extends Change {
  readonly id: string;
  readonly setting: string;
  readonly effect: { readonly fault: Fault; readonly handler: Handler; readonly tally: HitTally | undefined } | OwnedObject;
  readonly lifetime: Lifetime;
  readonly injectedAtMs: number;
  readonly cut?: PowerCut | undefined;
  /** Its injection failed, and it is kept only to undo what that may have changed. It leaves no record. */
  readonly isRefused?: true;
  timer?: Timer;
  /** The latest attempt to clear it. Absent while it is meant to last. */
  attempt?: Promise<Change>;
  failure?: string;
}

export class FaultKeeper {
  /** Oldest first. */
  readonly #kept = new Set<Kept>();
  readonly #ended: ActiveFault[] = [];
  readonly #settings = new FaultSettings();
  readonly #sessions = new Set<string>();
  readonly #lock = new KeyedLock();
  /** How many changes of each setting are running or waiting. */
  readonly #changing = new Map<string, number>();
  #observer: Timer | undefined;
  #operations = 0;
  #sessionCount = 0;
  #faultCount = 0;

  /** Unless it `observesRegularly`, it notices an interruption only in `prune`. */
  constructor(
    readonly clock: Clock,
    readonly log: (event: NewEvent) => void,
    readonly observesRegularly = true,
  ) {}

  get faults(): ActiveFault[] {
    return [...this.#kept].flatMap((kept) => recordOf(kept) ?? []);
  }

  /** In the order of their end. */
  get ended(): readonly ActiveFault[] {
    return this.#ended;
  }

  /** One sentence for each change whose clearing is being retried. */
  get failures(): string[] {
    return [...this.#kept].flatMap(({ subject, text, failure }) =>
      failure === undefined ? [] : [`cannot undo "${subject} ${text.replaceAll("`", "")}" yet, retrying: ${failure}`],
    );
  }

  openSession(): string {
    const id = String(++this.#sessionCount);
    this.#sessions.add(id);
    return id;
  }

  isOpen(session: string): boolean {
    return this.#sessions.has(session);
  }

  /** Resolves after one attempt to clear each of the session's changes. */
  async endSession(id: string): Promise<void> {
    this.#sessions.delete(id);
    const owned = [...this.#kept].filter(({ lifetime }) => lifetime.session === id);
    await Promise.allSettled(owned.map((kept) => this.#end(kept, "SessionEnded")));
  }

  /** Injects a lasting fault and keeps it for its lifetime. Returns its ID. */
  async apply(fault: Fault, handler: Handler, lifetime: Lifetime): Promise<string> {
    if (this.#isOrphan(lifetime)) throw new LabError("NOT_FOUND", `Session ${JSON.stringify(lifetime.session)} is not open`);
    const setting = settingOf(fault);
    const { countHits } = handler;
    const tally = countHits && hitUnitOf(fault.type) ? new HitTally(() => countHits(fault)) : undefined;
    const draft = { subject: fault.target, text: describeFault(fault), setting, effect: { fault, handler, tally }, lifetime };
    return await this.#change(setting, async () => {
      this.#checkContradictions(fault);
      const others = this.#othersOf(fault);
      await Promise.all([tally?.start(), this.countHits(others.map(({ id }) => id))]);
      await this.#settings.add(fault, faultsOf(others), handler).catch((error: unknown) => {
        if (error instanceof PartialChangeError)
          this.#endLater(this.#keep({ ...draft, isRefused: true }, String(++this.#faultCount)), "Interrupted");
        throw error instanceof PartialChangeError && error.cause instanceof LabError ? error.cause : error;
      });
      return this.#keep({ ...draft, cut: handler.takeCut?.(fault) }, String(++this.#faultCount)).id;
    });
  }

  /** Takes over a record of another keeper, with its ID and times. A fault that is still active is injected again. */
  async restore(record: ActiveFault, handler: Handler): Promise<void> {
    const { id, fault, injectedAtMs, durationMs } = record;
    this.#faultCount = Math.max(this.#faultCount, Number(id));
    if (record.endedAtMs !== undefined) return void this.#ended.push(record);
    const setting = settingOf(fault);
    const draft = { subject: fault.target, text: describeFault(fault), setting, effect: { fault, handler, tally: undefined } };
    await this.#change(setting, async () => {
      await this.#settings.add(fault, faultsOf(this.#othersOf(fault)), handler);
      this.#keep({ ...draft, lifetime: durationMs === undefined ? {} : { durationMs } }, id, this.clock.wallMs() - injectedAtMs);
    });
  }

  /** Records a fault that has ended by itself. */
  note(fault: Fault, facts: Lifetime & FaultCaveats, injectedAtMs: number): void {
    this.#record({ id: "", fault, injectedAtMs, ...facts }, "Completed", "it ends by itself");
  }

  /** The object exists already, so it is cleared even if its session has just ended. */
  own(object: OwnedObject, session: string): void {
    this.#keep({ subject: object.subject, text: object.text, setting: object.uid, effect: object, lifetime: { session } }, "");
  }

  /** Rejects if the attempt for one of them fails. */
  clear(ids: readonly string[]): Promise<Change[]> {
    return Promise.all([...this.#kept].filter(({ id }) => ids.includes(id)).map((kept) => this.#end(kept, "Cleared")));
  }

  /** Records the end of the faults that something else has ended. A fault whose state cannot be read stays. */
  async prune(): Promise<void> {
    const check = async (kept: Kept): Promise<void> => {
      const { effect } = kept;
      if (!("fault" in effect) || kept.attempt !== undefined || !this.#kept.has(kept) || !(await this.#hasEnded(kept))) return;
      const { fault, tally } = effect;
      await tally?.update();
      if (this.#othersOf(fault).length === 0) this.#settings.forget(fault);
      this.#finish(kept, this.#operations > 0 && !effect.handler.explainEnd?.(fault) ? "Cleared" : "Interrupted");
    };
    const idle = [...this.#kept].filter(({ setting }) => !this.#changing.has(setting));
    await Promise.all(idle.map((kept) => this.#lock.run(kept.setting, () => check(kept))));
  }

  /** Runs an operation such as `resume`. The faults that it ends count as cleared. */
  async endingFaults<T>(operate: () => Promise<T>): Promise<T> {
    this.#operations++;
    try {
      const result = await operate();
      await this.prune();
      return result;
    } finally {
      this.#operations--;
    }
  }

  /** Brings the hits of these faults up to date. Default: all. */
  async countHits(ids?: readonly string[]): Promise<void> {
    const selected = [...this.#kept].filter(({ id }) => ids?.includes(id) ?? true);
    await Promise.all(selected.map(({ effect }) => ("tally" in effect ? effect.tally?.update() : undefined)));
  }

  /** Stops all timers and clears nothing: the lab is shutting down. */
  close(): void {
    for (const { timer } of this.#kept) timer?.cancel();
    this.#kept.clear();
    this.#observer?.cancel();
  }

  #isOrphan({ session }: Lifetime): boolean {
    return session !== undefined && !this.#sessions.has(session);
  }

  #checkContradictions(fault: Fault): void {
    for (const { id, fault: other } of this.faults) {
      const parameter = settingOf(other) === settingOf(fault) && contradictionOf(fault, other);
      if (!parameter) continue;
      const active = `${other.target} ${describeFault(other)}`;
      throw new LabError(
        "FAILED_PRECONDITION",
        coded("faults-contradict", `The ${parameter} of this ${fault.type} contradicts fault ${id}: ${active}. Clear that first.`),
      );
    }
  }

  /** The faults whose sum with this one the backend gets. */
  #othersOf(fault: Fault): Kept[] {
    return [...this.#kept].filter(({ effect }) => "fault" in effect && effect.fault !== fault && groupOf(effect.fault) === groupOf(fault));
  }

  #change<T>(setting: string, change: () => Promise<T>): Promise<T> {
    const count = (by: number): void => {
      const changes = (this.#changing.get(setting) ?? 0) + by;
      if (changes === 0) this.#changing.delete(setting);
      else this.#changing.set(setting, changes);
    };
    count(1);
    return this.#lock.run(setting, change).finally(() => count(-1));
  }

  #keep(draft: Omit<Kept, "id" | "injectedAtMs">, id: string, ageMs = 0): Kept {
    const kept: Kept = { ...draft, id, injectedAtMs: this.clock.wallMs() - ageMs };
    const { durationMs } = kept.lifetime;
    this.#kept.add(kept);
    // The client may have died meanwhile.
    if (this.#isOrphan(kept.lifetime)) this.#endLater(kept, "SessionEnded");
    else if (durationMs !== undefined) kept.timer = this.clock.after(durationMs - ageMs, () => this.#endLater(kept, "Completed"));
    if (this.observesRegularly && this.#observer === undefined) this.#observeLater(observeEveryMs);
    return kept;
  }

  /** Observing takes at most a tenth of the time. */
  #observeLater(afterMs: number): void {
    const observe = async (): Promise<void> => {
      const sinceMs = this.clock.monotonicMs();
      await Promise.allSettled([this.prune(), this.countHits()]);
      this.#observeLater(Math.max(observeEveryMs, 9 * (this.clock.monotonicMs() - sinceMs)));
    };
    this.#observer = this.faults.length === 0 ? undefined : this.clock.after(afterMs, () => void observe());
  }

  async #hasEnded({ effect }: Kept): Promise<boolean> {
    try {
      return "fault" in effect && this.#settings.isApplied(effect.fault) && (await effect.handler.isActive?.(effect.fault)) === false;
    } catch {
      return false;
    }
  }

  #end(kept: Kept, reason: EndReason): Promise<Change> {
    if (kept.attempt === undefined) kept.timer?.cancel();
    kept.attempt ??= this.#change(kept.setting, async () => await this.#clear(kept, (await this.#hasEnded(kept)) ? "Interrupted" : reason));
    return kept.attempt;
  }

  #endLater(kept: Kept, reason: EndReason): void {
    this.#end(kept, reason).catch(() => {}); // `failures` and the log report it.
  }

  async #clear(kept: Kept, reason: EndReason): Promise<Change> {
    const { subject, setting, effect } = kept;
    try {
      const change = {
        subject,
        text: "fault" in effect ? await this.#remove(kept, effect) : await effect.clear().then(() => effect.clearedText),
      };
      this.#finish(kept, reason);
      this.log("fault" in effect ? { code: "fault-cleared", ...change } : { code: "object-cleaned-up", uid: effect.uid, ...change });
      return change;
    } catch (error) {
      const text = `cannot be restored yet, retrying: ${messageOf(error)}`;
      if (kept.failure === undefined) this.log({ code: "warning", subject, text });
      kept.failure = messageOf(error);
      if (this.#kept.has(kept))
        kept.timer = this.clock.after(retryMs, () => {
          kept.attempt = this.#change(setting, () => this.#clear(kept, reason));
          this.#endLater(kept, reason);
        });
      throw new Error(`${subject} ${text}`, { cause: error });
    }
  }

  /** Returns what to say of the target. */
  async #remove(kept: Kept, { fault, handler, tally }: Exclude<Kept["effect"], OwnedObject>): Promise<string> {
    const others = this.#othersOf(fault);
    await this.countHits([kept, ...others].map(({ id }) => id));
    // Faults that were interrupted together must not bring each other back.
    const remaining = others.length > 0 && (await this.#hasEnded(kept)) ? [] : others;
    if (this.#kept.has(kept)) await this.#settings.remove(fault, faultsOf(remaining), handler);
    await tally?.update();
    for (const other of others) if (remaining.length === 0) this.#finish(other, "Interrupted");
    const lasting = [...this.#kept].filter((other) => other !== kept && other.attempt === undefined && !other.isRefused);
    const rest = lasting.findLast(({ setting }) => setting === kept.setting);
    if (rest !== undefined) return `still has fault ${rest.id}: ${rest.text}`;
    const affects = (other: Fault): boolean =>
      other.type === fault.type && (overlaps(fault, other) || handler.isSameProcess?.(fault.target, other.target) === true);
    const near = lasting.findLast(({ effect }) => "fault" in effect && affects(effect.fault));
    return near === undefined ? describeCleared(fault) : `is still affected by fault ${near.id}: ${near.subject} ${near.text}`;
  }

  #finish(kept: Kept, reason: EndReason): void {
    const { subject, effect } = kept;
    kept.timer?.cancel();
    delete kept.failure;
    const record = recordOf(kept);
    if (!this.#kept.delete(kept) || record === undefined || kept.isRefused || !("fault" in effect)) return;
    const message = (reason === "Interrupted" && effect.handler.explainEnd?.(effect.fault)) || endMessages[reason];
    this.#record(record, reason, message);
    if (reason === "Interrupted")
      this.log({ code: "fault-interrupted", subject, text: `lost its ${effect.fault.type} fault early: ${message}` });
  }

  #record(fault: ActiveFault, endReason: EndReason, endMessage: string): void {
    if (this.#ended.push({ ...fault, endedAtMs: this.clock.wallMs(), endReason, endMessage }) > endedFaultsMax) this.#ended.shift();
  }
}

const faultsOf = (some: readonly Kept[]): Fault[] => some.flatMap(({ effect }) => ("fault" in effect ? [effect.fault] : []));

function recordOf({ id, effect, lifetime, injectedAtMs, cut, failure }: Kept): ActiveFault | undefined {
  if (!("fault" in effect)) return undefined;
  const { fault, tally } = effect;
  return {
    id,
    fault,
    injectedAtMs,
    ...lifetime,
    ...(tally && { hits: tally.hits }),
    ...combineCaveats([effect.handler.caveatsOf?.(fault) ?? {}]),
    ...(cut && { cut }),
    ...(failure !== undefined && { clearError: failure }),
  };
}
