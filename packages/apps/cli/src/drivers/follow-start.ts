// Reports a lab's start step by step, and ends with what was observed: ready, ready with warnings, or an error.

import { setTimeout } from "node:timers/promises";
import { messageOf } from "@lenj/base";
import {
  describeWait,
  findProblems,
  formatProblem,
  isReady,
  type LabStatus,
  needsUser,
  readStatusWithReconciles,
  StartWatch,
} from "@lenj/lab";
import { createLabClient, type Lab, type LabChannel, openChannel, supervisorMethods } from "@lenj/lab/drivers";
import { NotReadyError } from "../start-errors.js";

export type Progress = (text: string) => void;

/** Returns a function that prints a step with the seconds since this call. The command then finishes even if nobody reads its steps. */
export function startProgress(): Progress {
  process.stdout.on("error", () => {});
  const startedMs = performance.now();
  return (text) => void process.stdout.write(`[${((performance.now() - startedMs) / 1000).toFixed(1).padStart(5)} s] ${text}\n`);
}

export interface FollowOptions {
  /** This command did not start the lab. */
  readonly wasUp?: boolean;
  /** By `performance.now()`. It replaces the bound on the time without progress. */
  readonly deadlineMs?: number | undefined;
}

/** How long a warning gets to pass by itself. */
const settlingMsMax = 15_000;
/** A status is costly for processes that are starting. */
const checkMs = { starting: 2_000, started: 250 };
/** After this time without a step, the user is told what the start is waiting for. */
const reportMs = 15_000;
/** How long the supervisor may take to respond, with and without a deadline that has passed. */
const statusMs = { min: 10_000, max: 120_000 };

/** Throws Error unless the lab becomes ready. The supervisor keeps trying, so the lab may still recover. */
export async function followStart(lab: Lab, say: Progress, { wasUp = false, deadlineMs }: FollowOptions = {}): Promise<void> {
  const channel = await openChannel(lab);
  const done = new AbortController();
  const watch = new StartWatch(deadlineMs === undefined ? undefined : Number.POSITIVE_INFINITY);
  // A lab that became ready earlier has only outdated steps to report, and a Compose lab has none.
  let isStarting = lab.config.containers === undefined;
  let saidMs = performance.now();
  const advice = [`Logs: ${lab.paths.logs}`];
  try {
    if (wasUp) isStarting = (await readStatus(channel, deadlineMs)).phase !== "ready";
    const onStep = (text: string): void => {
      saidMs = performance.now();
      watch.onProgress(saidMs);
      say(text);
    };
    const steps = (isStarting ? followSteps(channel, onStep, done.signal) : Promise.resolve()).then(() => (isStarting = false));
    let readyMs: number | undefined;
    for (await Promise.race([steps, pause(checkMs.starting, done)]); ;) {
      const [status, nowMs] = [await readStatus(channel, deadlineMs), performance.now()];
      const isLate = nowMs > (deadlineMs ?? Number.POSITIVE_INFINITY);
      if (isReady(status)) {
        await steps;
        if (readyMs === undefined && (status.faults ?? []).length > 0) say("injected faults are in effect: see `lenj faults`");
        readyMs ??= nowMs;
        const warnings = findProblems(status);
        const isLasting = warnings.some((warning) => needsUser(warning) || warning.code === "store-member-failing");
        if (warnings.length === 0 || isLasting || isLate || nowMs - readyMs > settlingMsMax) {
          // In a lab that has just started, no reconcile has failed for long enough.
          const whole = wasUp ? await readStatusWithReconciles({ ...createLabClient(channel), status: async () => status }) : status;
          return say(describeReady(findProblems(whole).map(formatProblem)));
        }
      } else {
        const reason = watch.onStatus(status, nowMs) ?? (isLate ? `--timeout has passed: ${describeWait(status)}` : undefined);
        if (reason !== undefined) {
          advice.unshift("The lab keeps trying until `lenj down`.");
          throw new Error(reason);
        }
        if (nowMs - saidMs >= reportMs) {
          saidMs = nowMs;
          say(`still waiting: ${describeWait(status).split("\n  ").slice(0, 3).join("; ")}`);
        }
      }
      await (isStarting ? Promise.race([steps, pause(checkMs.starting, done)]) : pause(checkMs.started, done));
    }
  } catch (error) {
    const verdict = isStarting ? "The lab did not start" : "The lab is not ready";
    throw new NotReadyError(`${verdict}: ${messageOf(error)}`, advice.join("\n"), { cause: error });
  } finally {
    done.abort();
  }
}

const describeReady = (warnings: readonly string[]): string =>
  warnings.length === 0 ? "lab is ready" : `lab works, but not all of it:${warnings.map((text) => `\n          ${text}`).join("")}`;

const pause = (durationMs: number, { signal }: AbortController): Promise<void> =>
  setTimeout(durationMs, undefined, { signal }).catch(() => {});

async function readStatus(channel: LabChannel, deadlineMs = Number.POSITIVE_INFINITY): Promise<LabStatus> {
  const waitMs = Math.min(statusMs.max, Math.max(statusMs.min, deadlineMs - performance.now()));
  const answered = new AbortController();
  const status = await Promise.race([createLabClient(channel).status(), pause(waitMs, answered)])
    .catch((cause: unknown) => Promise.reject(new Error(`its supervisor exited or failed (${messageOf(cause)})`, { cause })))
    .finally(() => answered.abort());
  if (status === undefined) throw new Error("its supervisor is not responding");
  return status;
}

/** Resolves when the supervisor has finished the start. */
async function followSteps(channel: LabChannel, onStep: Progress, signal: AbortSignal): Promise<void> {
  let failure = "it was stopped";
  try {
    for await (const event of channel.stream(supervisorMethods.watchProgress, {}, signal)) {
      if (event.type === "ready") return;
      if (event.type === "step") onStep(event.text ?? "");
      else failure = event.error ?? failure;
    }
  } catch {
    failure = "its supervisor exited";
  }
  throw new Error(failure);
}
