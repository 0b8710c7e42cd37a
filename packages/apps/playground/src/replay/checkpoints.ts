// Names the checkpoints of a recording, and chooses the one from which a target is reached.
//
// K1. A checkpoint only saves a replay. Its key covers all that determines it, so no other timeline or build can find it.
// K2. A timeline gets a new restart only at its end, and only in place of a long replay.
import { createHash } from "@lenj/base/hash";
import type { Checkpoint } from "./player.js";
import type { Action, Recording, Target } from "./recording.js";

/** About two minutes of an idle cluster. Fewer steps are replayed. */
export const replayStepsMax = 15_000;
/** An older checkpoint is not used, because the session has been in a state that has none. */
const ageMsMax = 300_000;

export interface Timeline {
  readonly recording: Recording;
  readonly allowsCode: boolean;
}

export interface CheckpointKeys {
  /** By the number of actions: the key of the latest checkpoint after them. */
  readonly latest: readonly string[];
  /** By the index of each restart. */
  readonly restarts: ReadonlyMap<number, string>;
}

export function keysOf(build: string, { recording: { seed, files = {}, actions }, allowsCode }: Timeline): CheckpointKeys {
  const hash = createHash("sha256").update(JSON.stringify([build, allowsCode, seed, files]));
  const latest = [hash.copy().digest("hex")];
  const restarts = new Map<number, string>();
  for (const [index, action] of actions.entries()) {
    const key = hash.update(JSON.stringify(action)).copy().digest("hex");
    latest.push(key);
    if (action.input.type === "restart") restarts.set(index, `restart-${key}`);
  }
  return { latest, restarts };
}

export interface CheckpointQuery {
  readonly recording: Recording;
  readonly target?: Target | undefined;
  readonly keys: CheckpointKeys;
  /** Whether the timeline may get a new restart. */
  readonly mayRestart: boolean;
}

export async function findCheckpoint(
  { recording: { actions, end }, target, keys, mayRestart }: CheckpointQuery,
  read: (key: string) => Promise<Checkpoint | undefined>,
): Promise<Checkpoint | undefined> {
  if (target === undefined || end === undefined) return undefined;
  const { timeMs, steps = Number.POSITIVE_INFINITY, applied = actions.length } = target;
  const isReached = (action: Action): boolean => action.timeMs < timeMs || (action.timeMs === timeMs && action.steps <= steps);
  const replayedSteps = end.steps - (actions.findLast(({ input }) => input.type === "restart")?.steps ?? 0);
  if (mayRestart && applied === actions.length && timeMs >= end.timeMs && replayedSteps > replayStepsMax) {
    const latest = await read(keys.latest.at(-1) as string);
    if (latest !== undefined && end.timeMs - latest.state.lab.timeMs <= ageMsMax) return latest;
  }
  for (const [index, key] of [...keys.restarts].reverse()) {
    const found = index < applied && isReached(actions[index] as Action) ? await read(key) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
