// Asks the lab for an experiment's faults at their times. The lab times and undoes them.
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, SeededRandom } from "@lenj/base";
import type { ControlClient, Session } from "@lenj/lab/api/drivers/control-client";
import { callOf, isLasting } from "../calls.js";
import type { Experiment, ScheduledFault } from "../experiment.js";
import { seconds } from "../judge.js";
import type { TimelineEntry } from "../record.js";
import { isRole, planEndMs, planFaults, resolveTarget } from "../schedule.js";

/** How long a fault waits for its target, which may be restarting or in an election. */
const targetWaitMsMax = 10_000;
const retryMs = 250;

export interface InjectOptions {
  readonly experiment: Experiment;
  readonly control: Pick<ControlClient, "look">;
  readonly session: Session;
  readonly random: Random;
  readonly nowMs: () => number;
  readonly onEntry: (entry: TimelineEntry) => void;
  /** Called with each node or process that a fault has killed. */
  readonly onKilled: (target: string) => void;
  readonly signal: AbortSignal;
}

/** Resolves at the end of the run, when every timed fault is over. Rejects when `signal` aborts. */
export async function injectFaults(options: InjectOptions): Promise<{ faultsInjected: number; faultsMissed: string[] }> {
  const { experiment, random, nowMs, signal } = options;
  setMaxListeners(0, signal);
  const faults = planFaults(experiment, random);
  const endMs = planEndMs(experiment.durationMs, faults);
  const injections: Promise<string | undefined>[] = [];
  for (const fault of faults) {
    await sleep(Math.max(0, fault.atMs - nowMs()), undefined, { signal });
    // A slow fault does not delay the next. Each has its own seed, so that retries do not change the targets of later ones.
    injections.push(inject(fault, random.below(2 ** 31), endMs, options));
  }
  await sleep(Math.max(0, endMs - nowMs()), undefined, { signal });
  const faultsMissed = (await Promise.all(injections)).flatMap((failure) => failure ?? []);
  signal.throwIfAborted();
  return { faultsInjected: faults.length - faultsMissed.length, faultsMissed };
}

/** Resolves with why the fault could not be injected, or undefined. Never rejects. */
async function inject(fault: ScheduledFault, seed: number, endMs: number, options: InjectOptions): Promise<string | undefined> {
  const { control, session, nowMs, onEntry, signal } = options;
  const pause = (ms: number): Promise<void> => sleep(ms, undefined, { signal }).catch(() => {}); // The caller reports the interruption.
  const deadlineMs = Math.min(fault.atMs + targetWaitMsMax, endMs);
  for (;;) {
    try {
      const target = isRole(fault.target) ? resolveTarget(fault.target, await control.look(), new SeededRandom(seed)) : fault.target;
      const { path, parameters } = callOf(fault, target);
      // A fault without `for` gets a duration too, in case this process is suspended.
      const forMs = isLasting(fault) ? (fault.forMs ?? Math.max(1, Math.ceil((endMs - nowMs()) / 1_000)) * 1_000) : undefined;
      const text = await session.post(path, { ...parameters, forMs: forMs?.toString() });
      onEntry({
        atMs: nowMs(),
        subject: target,
        text: text.startsWith(`${target} `) ? text.slice(target.length + 1) : text,
        isFault: true,
      });
      if (["powerOff", "kill", "restart"].includes(fault.verb)) options.onKilled(target);
      await pause(fault.forMs ?? 0);
      return undefined;
    } catch (error) {
      if (nowMs() < deadlineMs) await pause(retryMs);
      if (nowMs() < deadlineMs && !signal.aborted) continue;
      const reason = error instanceof Error ? error.message : String(error);
      if (!signal.aborted) onEntry({ atMs: nowMs(), subject: fault.target, text: `${fault.verb} not injected: ${reason}`, isFault: false });
      return `the fault "${fault.verb}: ${fault.target}" at ${seconds(fault.atMs)} was not injected: ${reason}`;
    }
  }
}
