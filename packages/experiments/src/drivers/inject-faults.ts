// Asks the lab for an experiment's faults at their times. The lab times and undoes them.
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, SeededRandom } from "@lenj/base";
import { faultDescriptors, isLasting } from "@lenj/faults";
import type { LabClient, LabSession } from "@lenj/lab/api/lab-client";
import type { Experiment, ScheduledFault } from "../experiment.js";
import type { TimelineEntry } from "../record.js";
import { isRole, planEndMs, planFaults, resolveTarget } from "../schedule.js";
import { seconds } from "../verdict/judge.js";

/** How long a fault waits for its target, which may be restarting or in an election. */
const targetWaitMsMax = 10_000;
const retryMs = 250;

export interface InjectOptions {
  readonly experiment: Experiment;
  readonly lab: Pick<LabClient, "status">;
  readonly session: LabSession;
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
async function inject(step: ScheduledFault, seed: number, endMs: number, options: InjectOptions): Promise<string | undefined> {
  const { lab, session, nowMs, onEntry, signal } = options;
  const pause = (ms: number): Promise<void> => sleep(ms, undefined, { signal }).catch(() => {}); // The caller reports the interruption.
  const deadlineMs = Math.min(step.atMs + targetWaitMsMax, endMs);
  let { target } = step;
  let injected = 0;
  for (;;) {
    try {
      if (isRole(step.target) && injected === 0) target = resolveTarget(step.target, await lab.status(), new SeededRandom(seed));
      for (const fault of step.faults.slice(injected)) {
        // A fault without `for` gets a duration too, in case this process is suspended.
        const durationMs = step.forMs ?? Math.max(1, Math.ceil((endMs - nowMs()) / 1_000)) * 1_000;
        const { text } = await session.inject({ ...fault, target }, isLasting(fault) ? { durationMs } : {});
        injected++;
        onEntry({ atMs: nowMs(), subject: target, text, isFault: true });
        if (faultDescriptors[fault.type].terminates) options.onKilled(target);
      }
      await pause(step.forMs ?? 0);
      return undefined;
    } catch (error) {
      if (nowMs() < deadlineMs) await pause(retryMs);
      if (nowMs() < deadlineMs && !signal.aborted) continue;
      const reason = error instanceof Error ? error.message : String(error);
      if (!signal.aborted) onEntry({ atMs: nowMs(), subject: step.target, text: `${step.key} not injected: ${reason}`, isFault: false });
      return `the fault "${step.key}: ${step.target}" at ${seconds(step.atMs)} was not injected: ${reason}`;
    }
  }
}
