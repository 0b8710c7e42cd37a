// Takes a checkpoint whenever the end of a long session has changed, so that a reload finds one.
import type { Clock } from "@lenj/base";
import { replayStepsMax } from "../replay/checkpoints.js";
import type { Checkpoint, Player } from "../replay/player.js";

/** In real time: the least time between two checkpoints, if an action lies between them and if none does. */
const gapsMs = { action: 250, change: 2_000 };
/** In virtual time. Containers change their files and logs without a write to the store. */
const ageMsMax = 30_000;

export class Checkpointer {
  #last = { applied: 0, changeCount: 0, timeMs: 0, realMs: Number.NEGATIVE_INFINITY };

  constructor(
    private readonly player: Player,
    private readonly realClock: Pick<Clock, "monotonicMs">,
  ) {}

  /** Undefined if none is due, or if the session cannot give one now. */
  take(): Checkpoint | undefined {
    const { session, applied, position, recording } = this.player;
    const { actions, end } = recording;
    const startSteps = session.options.checkpoint?.lab.steps ?? 0;
    if (applied === 0 || applied < actions.length || position.timeMs < end.timeMs || position.steps - startSteps <= replayStepsMax)
      return undefined;
    const now = { applied, changeCount: session.lab.changeCount, timeMs: position.timeMs, realMs: this.realClock.monotonicMs() };
    const last = this.#last;
    const hasChanged = now.changeCount !== last.changeCount || now.timeMs - last.timeMs >= ageMsMax;
    const gapMs = now.realMs - last.realMs;
    const isDue = applied === last.applied ? hasChanged && gapMs >= gapsMs.change : gapMs >= gapsMs.action;
    const state = isDue ? session.checkpoint() : undefined;
    if (state !== undefined) this.#last = now;
    return state && { applied, state };
  }
}
