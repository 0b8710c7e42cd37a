// Puts the scheduler together on a client and a clock: no sockets, no files, no election.
//
// Owns:  informers, events and the scheduling loop; close() ends them, work first.
// Not:   the client (its maker closes it), who leads (see main.ts).
import { type Clock, type Logger, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, InformerFactory, limitRate, type RequestRate } from "@lenj/client";
import type { Emulation } from "@lenj/component-base/emulation";
import type { Profile } from "@lenj/scheduler-framework/config";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import type { Registry } from "prom-client";
import type { AttemptJournal } from "./scheduling/attempt-journal.js";
import { EventWriter } from "./scheduling/event-writer.js";
import type { Extender } from "./scheduling/extender.js";
import { SchedulingLoop } from "./scheduling/scheduling-loop.js";

export interface SchedulerPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Registry;
  /** Absent: the default release and its gates. */
  readonly emulation?: Emulation | undefined;
  readonly extenders?: readonly Extender[];
  /** Part of its events' reportingInstance. */
  readonly hostname?: string;
}

export interface SchedulerSettings {
  /** At least one. */
  readonly profiles: readonly Profile[];
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
  /** Events have a limit of their own, of the same size. Undefined: no limit. */
  readonly requestRate?: RequestRate | undefined;
}

export const defaultSettings: SchedulerSettings = {
  profiles: [{ schedulerName: "default-scheduler", plugins: defaultPlugins, isPreempting: true }],
  initialBackoffMs: 1_000,
  maxBackoffMs: 10_000,
};

export interface Scheduler {
  /** Resolves when it cannot go on. */
  readonly failed: Promise<Error>;
  readonly hasSynced: boolean;
  /** Resources whose cache is not complete yet. */
  unsynced(): readonly string[];
  /** Upstream's /metrics/resources. */
  resourceMetrics(): Registry;
  /** Begins to fill its caches. */
  watch(): void;
  /** Begins to bind pods. */
  start(): void;
  /** Ends binding; what is under way finishes. The caches go on. */
  stop(): Promise<void>;
  close(): Promise<void>;
}

export function createScheduler(
  ports: SchedulerPorts,
  settings: SchedulerSettings = defaultSettings,
): Scheduler & { readonly journal: AttemptJournal } {
  const { clock, random, logger, hostname = "localhost" } = ports;
  const limited = (): ApiClient => limitRate(ports.client, settings.requestRate, clock);
  const client = limited();
  const informers = new InformerFactory({ client, clock, random, logger });
  const events = new EventWriter({ client: limited(), clock, random, logger, hostname });
  const loop = new SchedulingLoop({
    ...ports,
    ...settings,
    client,
    informers,
    recordEvent: events.record,
  });
  const work = new TaskGroup();
  return {
    failed: Promise.race([work.failed, informers.failed]),
    get hasSynced() {
      return loop.hasSynced;
    },
    journal: loop.journal,
    unsynced: () => informers.unsynced(),
    resourceMetrics: () => loop.resourceMetrics(),
    watch: () => informers.start(),
    start: () => work.run("scheduling loop", (signal) => loop.run(signal)),
    stop: () => work.close(),
    close: async () => {
      await work.close();
      await informers.close();
      await events.close();
    },
  };
}
