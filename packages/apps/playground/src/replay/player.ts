// Moves one session forward along a recording, and records new actions. To rewind, start another Player with `recording`.
//
// Owns: the actions, and the position in them. Only one method runs at a time.
// P1. An input reaches the session between two events, and its promise jobs settle before the next event or input.
// P2. A new action discards the part of the recording that lies ahead.
// P3. If the trace differs from the recorded one, as it may in another version, each action still runs at its time.
// P4. A restart gives the same session whether its checkpoint was stored or is taken during a replay.
import { type Session, type SessionCheckpoint, type SessionOptions, startSession } from "../session/session.js";
import type { Action, Input, Position, Recording, Target, TracePoint } from "./recording.js";

/** A session after its first `applied` actions. */
export interface Checkpoint {
  readonly applied: number;
  readonly state: SessionCheckpoint;
}

/**
 * Starts at a checkpoint, if it can be restored, and otherwise at the beginning. The checkpoint is that of a restart in the recording,
 * or lies after its last action. In that case the recording gets a new restart.
 */
export async function startPlayer(
  recording: Recording,
  options: Pick<SessionOptions, "content" | "allowsCode">,
  from?: Checkpoint,
): Promise<Player> {
  const { seed, files, actions } = recording;
  const restored = from && (await startSession({ ...options, seed, files, checkpoint: from.state }).catch(() => undefined));
  if (from === undefined || restored === undefined) return new Player(await startSession({ ...options, seed, files }), recording);
  const { steps, timeMs } = from.state.lab;
  const isRecorded = from.applied < actions.length;
  return new Player(
    restored,
    isRecorded ? recording : { actions: [...actions, { steps, timeMs, input: { type: "restart" } }] },
    from.applied + 1,
  );
}

export class Player {
  #actions: readonly Action[];
  #applied: number;
  #end: TracePoint | undefined;
  #isReplaying: boolean;
  /** Whether the trace had the recorded hash at the end of the recording. Undefined until then. */
  isTraceEqual: boolean | undefined;
  beforeAction: (() => void) | undefined;
  /** Called when a restart has replaced `session`. */
  onRestarted: ((checkpoint: Checkpoint) => void) | undefined;

  /** `session` has just started: from the recording's seed, or with the restart that is the last of `applied` actions. */
  constructor(
    public session: Session,
    { actions, end }: Omit<Recording, "seed"> = { actions: [] },
    applied = 0,
  ) {
    this.#applied = applied;
    this.#actions = actions;
    this.#end = end;
    this.#isReplaying = end !== undefined;
  }

  get position(): Position {
    return { steps: this.session.lab.steps, timeMs: this.session.lab.clock.monotonicMs() };
  }

  /** The number of actions that have run. */
  get applied(): number {
    return this.#applied;
  }

  get recording(): Recording & { readonly end: TracePoint } {
    const { position } = this;
    const recorded = this.#isReplaying || (this.isTraceEqual === false && this.#end?.timeMs === position.timeMs) ? this.#end : undefined;
    return { seed: this.session.seed, actions: this.#actions, end: recorded ?? { ...position, hash: this.session.lab.traceHash() } };
  }

  async act(input: Input): Promise<void> {
    // What runs now must equal what a link holds, so it passes through JSON too.
    const action: Action = { ...this.position, input: JSON.parse(JSON.stringify(input)) as Input };
    this.#actions = [...this.#actions.slice(0, this.#applied), action];
    this.#end = undefined;
    this.#isReplaying = false;
    await this.#apply(action);
  }

  /** Runs up to the target. Resolves with false if `mustStop` ended it earlier. */
  async advance(
    { timeMs, steps = Number.POSITIVE_INFINITY, applied = Number.POSITIVE_INFINITY }: Target,
    mustStop = (): boolean => false,
  ): Promise<boolean> {
    for (;;) {
      const action = this.#actions[this.#applied];
      const next = action ?? (this.#isReplaying ? this.#end : undefined);
      const isHeldBack = action !== undefined && this.#applied >= applied;
      if (next === undefined || isHeldBack || next.timeMs > timeMs || (next.timeMs === timeMs && next.steps > steps))
        return this.#runTo({ timeMs, steps }, mustStop);
      if (!(await this.#runTo(next, mustStop))) return false;
      if (action !== undefined) await this.#apply(action);
      else {
        this.isTraceEqual = this.session.lab.traceHash() === this.#end?.hash;
        this.#isReplaying = false;
      }
    }
  }

  /** Runs one event. A lab whose processes are all down may have none. */
  async step(): Promise<void> {
    const { steps, timeMs } = this.position;
    await this.advance({ timeMs: timeMs + 60_000 }, () => this.session.lab.steps > steps);
  }

  async #runTo({ timeMs, steps }: Position, mustStop: () => boolean): Promise<boolean> {
    const { lab } = this.session;
    if (timeMs < lab.clock.monotonicMs()) return true;
    let isStopped = false;
    await lab.runUntil(timeMs, () => {
      if (lab.steps >= steps && lab.clock.monotonicMs() >= timeMs) return true;
      isStopped ||= mustStop();
      return isStopped;
    });
    return !isStopped;
  }

  async #apply({ input }: Action): Promise<void> {
    this.#applied++;
    this.beforeAction?.();
    if (input.type === "restart") return await this.#restart();
    this.session.receive(input);
    await this.session.lab.runUntil(this.position.timeMs, () => true);
  }

  /** It can fail only if the trace differs from the recorded one. The session then simply goes on. */
  async #restart(): Promise<void> {
    const previous = this.session;
    const state = previous.checkpoint();
    const next = state && (await startSession({ ...previous.options, checkpoint: state }).catch(() => undefined));
    if (state === undefined || next === undefined) return;
    this.session = next;
    await previous.close();
    this.onRestarted?.({ applied: this.#applied - 1, state });
  }
}
