// Reports a lab's start step by step, and ends with what was observed: ready, working in part, or an error.
import { setTimeout } from "node:timers/promises";
import { SystemClock } from "@lenj/base";
import { openChannel } from "@lenj/lab/api/drivers/connect";
import { createLabClient } from "@lenj/lab/api/drivers/grpc-lab-client";
import { type LabChannel, supervisorMethods } from "@lenj/lab/api/drivers/lab-channel";
import type { LabClient } from "@lenj/lab/api/lab-client";
import type { Lab } from "@lenj/lab/state/drivers/lab-state";
import { lastingProblems } from "@lenj/lab/status/lasting-problems";
import { problemsOf } from "@lenj/lab/status/problems";
import { isServing, startBlocker } from "@lenj/lab/status/start-problems";

export type Progress = (text: string) => void;

/** Returns a function that prints a step with the seconds since this call. */
export function startProgress(): Progress {
  const startedMs = performance.now();
  return (text) => void process.stdout.write(`[${((performance.now() - startedMs) / 1000).toFixed(1).padStart(5)} s] ${text}\n`);
}

/** A node may be NotReady again for a moment after its kubelet has first reported. */
const settlingMsMax = 15_000;
const checkMs = 3_000;
/** After this many checks without a step, the user is told what the start is waiting for. */
const checksPerReport = 5;

/** Throws Error if the lab cannot serve. The supervisor keeps trying, so the lab may still recover. */
export async function followStart(lab: Lab, say: Progress, isRunning = false): Promise<void> {
  const channel = await openChannel(lab);
  const control = createLabClient(channel);
  const fail = (reason: string): Error => new Error(`${reason}\nLogs: ${lab.paths.logs}`);
  // A lab that became ready earlier has only outdated steps to report.
  if (!isRunning || (await control.status()).phase !== "ready") {
    const error = await followSteps(channel, control, say);
    if (error !== undefined) throw fail(`The lab did not start: ${error}`);
  }
  const problems = await lastingProblems(control, new SystemClock(), settlingMsMax);
  const listed = problems.map((text) => `\n          ${text}`).join("");
  if (problems.length === 0) say("lab is ready");
  else if (isServing(await control.status())) say(`lab works, but not all of it:${listed}`);
  else throw fail(`The lab is running, but its API does not work:${listed}`);
}

/** Resolves with the reason if the start failed. */
async function followSteps(channel: LabChannel, control: LabClient, say: Progress): Promise<string | undefined> {
  const done = new AbortController();
  let steps = 0;
  const follow = async (): Promise<string | undefined> => {
    for await (const event of channel.stream(supervisorMethods.watchProgress, {}, done.signal)) {
      if (event.type !== "step") return event.type === "failed" ? event.error : undefined;
      steps += 1;
      say(event.text ?? "");
    }
    return "it was stopped";
  };
  const watch = async (): Promise<string> => {
    for (;;) {
      await setTimeout(checkMs, undefined, { signal: done.signal });
      const [before, step] = [await control.status(), steps];
      for (let checks = 1; step === steps; checks++) {
        await setTimeout(checkMs, undefined, { signal: done.signal });
        const now = await control.status();
        const blocker = startBlocker(before, now);
        if (blocker !== undefined) return `${blocker}. The lab keeps trying until \`lenj down\`.`;
        if (checks % checksPerReport === 0) say(`still waiting: ${problemsOf(now).slice(0, 3).join("; ") || "for the next step"}`);
      }
    }
  };
  try {
    return await Promise.race([follow(), watch()]);
  } catch {
    return "its supervisor exited";
  } finally {
    done.abort();
  }
}
