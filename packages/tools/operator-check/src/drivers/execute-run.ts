// One run: a new cluster, the operator and the steps, with or without faults.
//
// Owns:  the testbed, the operator and a directory, until executeRun returns.
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Check } from "../check.js";
import { Recorder } from "../core/recorder.js";
import { findTimes } from "../core/times.js";
import type { Trace } from "../core/trace.js";
import { startTestbed } from "../testbed/drivers/start-testbed.js";
import type { TestbedOptions } from "../testbed.js";
import { type Fault, FaultyRun } from "./faulty-run.js";
import { Operator } from "./operator.js";
import { Quiescence } from "./quiescence.js";
import { ReferenceRun } from "./reference-run.js";

export interface RunRequest {
  readonly check: Check;
  readonly seed: number;
  /** Replaces that of the check. */
  readonly quietMs: number;
  /** The silence to skip after each step of a reference run, or after a fault, to see what the operator's timers do. */
  readonly lookAheadMs: number;
  readonly runsCronJobs: boolean;
  readonly authority: TestbedOptions["authority"];
  readonly lab?: string | undefined;
  /** Undefined for a reference run. */
  readonly fault?: Fault | undefined;
}

export async function executeRun(request: RunRequest, parent: string, signal: AbortSignal, onLongWait: () => void): Promise<Trace> {
  const { check, seed, quietMs, lookAheadMs, lab, runsCronJobs, authority, fault } = request;
  const directory = mkdtempSync(join(parent, "run-"));
  const recorder = new Recorder(check, { wallMs: Date.now(), givenTimes: findTimes([check.setup, check.steps]) });
  const testbed = await startTestbed(check, {
    seed,
    directory,
    lab,
    runsCronJobs,
    authority,
    onChange: (change) => recorder.onChange(change),
  });
  const operator = new Operator({ ...check, quietMs }, testbed, recorder, directory);
  try {
    const quiescence = new Quiescence(operator, signal, onLongWait);
    if (fault === undefined) return await new ReferenceRun(operator, quiescence, lookAheadMs).execute();
    return await new FaultyRun(operator, quiescence, lookAheadMs, fault).execute();
  } finally {
    await operator.close();
    await testbed.close();
    rmSync(directory, { recursive: true, force: true });
  }
}
