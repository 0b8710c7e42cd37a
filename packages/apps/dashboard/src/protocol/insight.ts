// The components' journals, and experiments. service/insight/handlers.ts implements these calls.
import type { RecordedWrite } from "@lenj/apiserver/write-journal";
import type { Timed } from "@lenj/base/journal";
import type { RunState } from "@lenj/experiments/submitted/runs";
import type { Example, Submission } from "@lenj/experiments/submitted/submission";
import type { RecordedAttempt } from "@lenj/scheduler/attempt-journal";
import type { RecordedElectionEvent } from "@lenj/store/election-journal";
import type { Placement } from "../model/insight/placement.js";
import { defineCommand, defineQuery, defineStream, type NoParams, type Stream } from "./calls.js";

export interface JournalSelection {
  readonly processes: readonly string[];
  /** Only the entries about this object. */
  readonly uid?: string | undefined;
}

export interface JournalBatch<Entry> {
  readonly process: string;
  /** Those since the last batch. */
  readonly entries: readonly Timed<Entry>[];
  /** Why the journal cannot be read now, or "". */
  readonly problem: string;
}

export type JournalStream<Entry> = Stream<JournalSelection, JournalBatch<Entry>>;

/** Of each process, in the service and in the page. Older entries are dropped. */
export const journalEntriesMax = 8_192;

export const watchWrites: JournalStream<RecordedWrite> = defineStream("watchWrites");
export const watchElections: JournalStream<RecordedElectionEvent> = defineStream("watchElections");
export const watchAttempts: JournalStream<RecordedAttempt> = defineStream("watchAttempts");
/** Runs the default profile on the current state of the cluster, as if the pod had no node. */
export const recomputePlacement = defineQuery<{ readonly namespace: string; readonly name: string }, Placement>("recomputePlacement");

export const listExperiments = defineQuery<NoParams, readonly Example[]>("listExperiments");
/** The current or last run. */
export const watchExperiment = defineStream<NoParams, RunState | null>("watchExperiment");
/** Of the last run, as the HTML page that `lenj experiment run --report` writes. */
export const readExperimentReport = defineQuery<NoParams, string>("readExperimentReport");
export const startExperiment = defineCommand<Submission, void>("startExperiment");
export const stopExperiment = defineCommand<NoParams, void>("stopExperiment");
