// The experiments that are submitted to one lab. One runs at a time, and it does not depend on the page that started it.
//
// Owns:  the current run, and the result of the last one.
// S1. `observe` has no side effects, so a simulation may be observed at any time.

import { messageOf } from "@lenj/base";
import { judge, type Verdict } from "../judge/judge.js";
import type { ExperimentRecord, Progress, TimelineEntry } from "../record.js";
import { type PlotData, plotDataOf, spansOf } from "../report/plot-data.js";
import { checkLab, runExperiment } from "../run/run-experiment.js";
import { createSubmissionPorts, type SubmissionAccess } from "./ports.js";
import { directoryOf, type Example, listExamples, readSubmission, type Submission } from "./submission.js";

export interface RunState {
  readonly name: string;
  readonly seed: number;
  readonly phase: "Preparing" | "Running" | "Recovering" | "Stopping" | "Stopped" | "Finished" | "Error";
  readonly isActive: boolean;
  /** What delays the start, or the error. */
  readonly message: string;
  readonly durationMs: number;
  readonly elapsedMs: number;
  readonly plots: PlotData;
  /** In the order of the plots' bands. */
  readonly spans: ReturnType<typeof spansOf>;
  readonly timeline: readonly TimelineEntry[];
  readonly verdict?: Verdict;
  /** The path of the saved run. */
  readonly savedAs?: string;
}

interface Run extends Pick<RunState, "name" | "seed" | "durationMs"> {
  readonly stop: AbortController;
  readonly timeline: TimelineEntry[];
  message: string;
  observe?: () => Progress;
  /** Set when the run has ended. */
  final?: RunState;
}

/** Older entries are left out. */
const timelineEntriesMax = 500;

export class SubmittedRuns {
  #run: Run | undefined;
  #ended: Promise<void> = Promise.resolve();

  constructor(private readonly access: SubmissionAccess) {}

  examples(): Example[] {
    return listExamples(this.access.examples);
  }

  /** Throws if the text is refused or a run is active. Later failures appear in the state. */
  start(submission: Submission): void {
    if (this.#run !== undefined && this.#run.final === undefined)
      throw new Error(`The experiment "${this.#run.name}" is running. Stop it first.`);
    const read = readSubmission(submission, this.access.examples);
    const { file, experiment } = read;
    const ports = createSubmissionPorts(this.access, directoryOf(submission));
    const { name, durationMs, seed = Math.floor(ports.clock.wallMs()) % 2 ** 31 } = experiment;
    const run: Run = { name, durationMs, seed, stop: new AbortController(), timeline: [], message: "" };
    const { signal } = run.stop;
    let saving: Partial<RunState> = {};
    const keep = (record: ExperimentRecord): void => {
      try {
        const savedAs = this.access.archive?.keep({ ...read, directory: directoryOf(submission), record });
        saving = savedAs === undefined ? {} : { savedAs };
      } catch (error) {
        saving = { message: `Cannot save the run: ${messageOf(error)}` };
      }
    };
    const execute = async (): Promise<Partial<RunState>> => {
      await checkLab(file, experiment, ports, signal);
      const record = await runExperiment({
        experiment,
        ports,
        seed,
        signal,
        onEntry: (entry) => run.timeline.push(entry),
        onWait: (reason) => (run.message = `Waiting: ${reason}`),
        onStart: (observe) => Object.assign(run, { observe, message: "" }),
        onInterrupted: keep,
      });
      keep(record);
      const verdict = judge(record, experiment.expect);
      const plots = plotDataOf(record, verdict.violations[0]?.atMs);
      const timeline = record.timeline.filter(({ atMs, source }) => atMs >= 0 && source !== "event").slice(-timelineEntriesMax);
      return { phase: "Finished", message: "", verdict, plots, timeline };
    };
    this.#run = run;
    this.#ended = execute()
      .catch(({ message }: Error): Partial<RunState> => (signal.aborted ? { phase: "Stopped", message: "" } : { phase: "Error", message }))
      .then((outcome) => {
        run.final = { ...stateOf(run), ...outcome, ...saving, isActive: false };
        delete run.observe;
      });
  }

  /** Resolves when the run's faults are cleared and its objects deleted. */
  stop(): Promise<void> {
    this.#run?.stop.abort(new Error("The experiment was stopped"));
    return this.#ended;
  }

  /** Shows the result of a run that has ended elsewhere. */
  restore(final: RunState): void {
    this.#run = { ...final, timeline: [], stop: new AbortController(), final };
  }

  /** The HTML report of the last run. Throws Error if that run was not saved. */
  report(): string {
    const path = this.#run?.final?.savedAs;
    if (path === undefined || this.access.archive === undefined) throw new Error("The last run was not saved, so it has no report");
    return this.access.archive.report(path);
  }

  /** Returns the same object each time once the run has ended. */
  observe(): RunState | undefined {
    return this.#run && (this.#run.final ?? stateOf(this.#run));
  }
}

function stateOf({ name, seed, durationMs, stop, timeline, message, observe }: Run): RunState {
  const progress = observe?.() ?? { requests: [], endedMs: 0 };
  const started = progress.endedMs < durationMs ? "Running" : "Recovering";
  return {
    name,
    seed,
    durationMs,
    message,
    phase: stop.signal.aborted ? "Stopping" : observe === undefined ? "Preparing" : started,
    isActive: true,
    elapsedMs: progress.endedMs,
    plots: plotDataOf(progress),
    spans: spansOf(progress),
    timeline: timeline.slice(-timelineEntriesMax),
  };
}
