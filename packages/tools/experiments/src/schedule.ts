// When which fault happens, and to whom. Pure: the same seed and the same lab give the same faults.
import type { Random } from "@lenj/base";
import { scheduleOffsets } from "@lenj/chaos-mesh";
import { isLasting, scopeOf } from "@lenj/faults";
import type { LabStatus } from "@lenj/lab";
import type { Experiment, ScheduledFault } from "./experiment.js";
import type { FieldPath } from "./file/file-problems.js";

export interface PlannedFault extends ScheduledFault {
  /** Its entry in the file. */
  readonly path: FieldPath;
  readonly seed: number;
  /** It is one run of a Schedule. */
  readonly isRepeated?: boolean;
}

/** All faults of a run in order of time; random ones are drawn here. Each has its own seed, so that none changes the targets of another. */
export function planFaults({ faults, random, durationMs }: Experiment, chance: Random, startWallMs = 0): PlannedFault[] {
  const planned = faults.flatMap(({ schedule, atMs, ...fault }, index) => {
    const offsets = schedule === undefined ? [0] : scheduleOffsets(schedule, startWallMs + atMs, durationMs - atMs);
    return offsets.map((offsetMs) => ({ ...fault, atMs: atMs + offsetMs, path: ["faults", index], ...(schedule && { isRepeated: true }) }));
  });
  if (random !== undefined) {
    for (let atMs = random.fromMs; atMs < random.untilMs; atMs += random.everyMs) {
      const index = chance.below(random.choices.length);
      const fault = random.choices[index];
      if (fault !== undefined) planned.push({ atMs, ...fault, path: ["random", "choose", index] });
    }
  }
  return planned.sort((a, b) => a.atMs - b.atMs).map((fault) => ({ seed: chance.below(2 ** 31), ...fault }));
}

/** A fault without `for` lasts at least this long, even if it begins at the very end. */
const lastingMsMin = 1_000;

/** When the run ends: after its duration, or when its last fault does. Conditions and steps can prolong it. */
export function planEndMs(durationMs: number, faults: readonly ScheduledFault[]): number {
  return faults
    .filter(({ until }) => until === undefined)
    .reduce((endMs, fault) => Math.max(endMs, fault.atMs + (fault.forMs ?? (fault.faults.some(isLasting) ? lastingMsMin : 0))), durationMs);
}

/** A fault's target cannot be resolved now. */
export class NoTargetError extends Error {
  override readonly name = "NoTargetError";
}

/** Whether a target has to be looked for in the lab as it is. */
export const isRole = (target: string): boolean => scopeOf(target) === "lab" && /\/(?:leader|follower|random)(?:\/|$)/.test(target);

/**
 * The name that a target means in a lab as it is: names stand for themselves, "store/leader" and "store/follower" go by role,
 * "KIND/random" is any of a kind, "node/random/kubelet" the process of any node. Throws NoTargetError.
 */
export function resolveTarget(target: string, status: Pick<LabStatus, "processes" | "nodes">, chance: Random): string {
  const [kind = "", which, part] = target.split("/");
  if (which === "leader" || which === "follower") {
    const found = status.processes.filter(
      (process) => process.kind === kind && process.store?.role === which && process.state === "running",
    );
    return pick(found, chance, `no ${kind} that is a ${which}`);
  }
  if (which !== "random") return target;
  if (kind === "node") {
    const node = pick(
      status.nodes.filter(({ power }) => power === "on"),
      chance,
      "no node that is powered on",
    );
    return part === undefined ? node : `${node}/${part}`;
  }
  const running = status.processes.filter((process) => process.kind === kind && process.state === "running");
  return pick(running, chance, `no ${kind} that runs`);
}

function pick(from: readonly { readonly name: string }[], chance: Random, otherwise: string): string {
  const found = from[chance.below(Math.max(1, from.length))];
  if (found === undefined) throw new NoTargetError(`There is ${otherwise}`);
  return found.name;
}
