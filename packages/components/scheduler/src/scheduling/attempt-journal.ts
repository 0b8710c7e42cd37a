// The journal of scheduling attempts: the results of the filter and score plugins, as the scheduler computed them.
import type { Clock } from "@lenj/base";
import { Journal } from "@lenj/base/journal";
import type { CycleReport, Plugin, QueuedPod } from "@lenj/scheduler-framework";

export interface RecordedAttempt extends CycleReport {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Counts from 1 for each pod. */
  readonly attempt: number;
  /** The profile's filter plugins, in the order in which they run. */
  readonly filters: readonly string[];
  /** In the order of `scorers`. */
  readonly weights: readonly number[];
}

interface Stored extends Pick<RecordedAttempt, "namespace" | "name" | "uid" | "attempt"> {
  readonly plugins: readonly Plugin[];
  readonly report: CycleReport;
}

const attemptsMax = 2_048;

export class AttemptJournal extends Journal<Stored, RecordedAttempt> {
  constructor(clock: Clock) {
    super(clock, attemptsMax, ({ plugins, report, ...pod }) => ({
      ...pod,
      ...report,
      filters: plugins.flatMap((plugin) => (plugin.filter === undefined ? [] : [plugin.name])),
      weights: report.scorers.map((scorer) => plugins.find(({ name }) => name === scorer)?.weight ?? 1),
    }));
  }

  record({ pod, attempts }: QueuedPod, plugins: readonly Plugin[], report: CycleReport): void {
    const { namespace = "", name = "", uid = "" } = pod.metadata ?? {};
    this.append({ namespace, name, uid, attempt: attempts, plugins, report });
  }
}
