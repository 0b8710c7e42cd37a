// When which fault happens, and to whom. Pure: the same seed and the same lab give the same faults.
import type { Random } from "@lenj/base";
import { isLasting } from "@lenj/faults";
import type { LabStatus } from "@lenj/lab/api/control";
import type { Experiment, ScheduledFault } from "./experiment.js";

/** All faults of a run in order of time; random ones are drawn here. */
export function planFaults({ faults, random }: Experiment, chance: Random): ScheduledFault[] {
  const drawn: ScheduledFault[] = [];
  if (random !== undefined) {
    for (let atMs = random.fromMs; atMs < random.untilMs; atMs += random.everyMs) {
      const fault = random.choices[chance.below(random.choices.length)];
      if (fault !== undefined) drawn.push({ atMs, ...fault });
    }
  }
  return [...faults, ...drawn].sort((a, b) => a.atMs - b.atMs);
}

/** A fault without `for` lasts at least this long, even if it begins at the very end. */
const lastingMsMin = 1_000;

/** When the run ends: after its duration, or when its last fault does. */
export function planEndMs(durationMs: number, faults: readonly ScheduledFault[]): number {
  return faults.reduce(
    (endMs, fault) => Math.max(endMs, fault.atMs + (fault.forMs ?? (fault.faults.some(isLasting) ? lastingMsMin : 0))),
    durationMs,
  );
}

/** A fault's target cannot be resolved now. */
export class NoTargetError extends Error {
  override readonly name = "NoTargetError";
}

/** Whether a target has to be looked for in the lab as it is. */
export const isRole = (target: string): boolean => /\/(?:leader|follower|random)(?:\/|$)/.test(target);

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
