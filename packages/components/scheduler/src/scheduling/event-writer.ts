// Writes the scheduler's events through events.k8s.io, in the background. Such events have an eventTime and an action, and neither a
// source, a count nor a lastTimestamp.
//
// Owns:  the queue of writes, and the recent events.
// EW1. `record()` never blocks and never throws; with QUEUE_MAX writes waiting, further ones are dropped.
// EW2. Events with the same reason about the same version of a pod form a series. Its second event is written at once, and later ones only
//      when the series ends or is refreshed.
// Upstream: client-go tools/events.
import { formatMicroTime } from "@lenj/apimachinery";
import { BoundedQueue, type Clock, type Logger, pause, type Random, TaskGroup } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ApiClient, isApiError, isNotFound, referenceTo } from "@lenj/client";
import type { corev1, eventsv1 } from "@lenj/proto/k8s";

const events = { group: "events.k8s.io", version: "v1", resource: "events" };
const podKind = { apiVersion: "v1", kind: "Pod" };
const QUEUE_MAX = 1_000;
const BATCH_MAX = 64;
const RECENT_MAX = 4_096;
const ATTEMPTS_MAX = 12;
const RETRY_AFTER_MS = 10_000;
const NOTE_LENGTH_MAX = 1_024;
/** A longer name leaves no space for the time in the name of an event. */
const POD_NAME_LENGTH_MAX = 236;
/** A series ends after this time without an event. */
const FINISH_MS = 360_000;
/** Every so many checks for ended series, the others are written too, so that they do not expire. */
const REFRESH_EVERY = 5;

const kinds = {
  Scheduled: { type: "Normal", action: "Binding" },
  FailedScheduling: { type: "Warning", action: "Scheduling" },
  BindingConditionsPending: { type: "Normal", action: "Scheduling" },
  Preempted: { type: "Normal", action: "Preempting" },
} as const;

/** Reports in the name of the profile that schedules `preemptor`, or else `pod`. */
export type RecordEvent = (pod: corev1.Pod, reason: keyof typeof kinds, note: string, preemptor?: corev1.Pod) => void;

export interface EventWriterPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly hostname: string;
}

interface Series {
  readonly event: eventsv1.Event;
  count: number;
  lastMs: number;
}

export class EventWriter {
  readonly #ports: EventWriterPorts;
  readonly #queue = new BoundedQueue<eventsv1.Event>(QUEUE_MAX);
  readonly #recent = new Map<string, Series>();
  readonly #tasks = new TaskGroup();
  #sequence = 0;

  constructor(ports: EventWriterPorts) {
    this.#ports = ports;
    this.#tasks.run("event writer", (signal) => this.#run(signal));
    this.#tasks.run("event series", (signal) => this.#finishSeries(signal));
  }

  readonly record: RecordEvent = (pod, reason, note, preemptor) => {
    const lastMs = this.#ports.clock.wallMs();
    const key = [reason, pod.metadata?.uid, pod.metadata?.resourceVersion, preemptor?.metadata?.uid].join();
    const series = this.#recent.get(key) ?? { event: this.#newEvent(pod, reason, note, preemptor), count: 0, lastMs };
    series.count += 1;
    series.lastMs = lastMs;
    this.#recent.set(key, series);
    const [oldest = ""] = this.#recent.keys();
    if (this.#recent.size > RECENT_MAX) this.#recent.delete(oldest);
    if (series.count <= 2) this.#enqueue(series);
  };

  /** Drops the events that have not been written yet. */
  close(): Promise<void> {
    this.#queue.fail(new Error("Event writer closed"));
    return this.#tasks.close();
  }

  #newEvent(...[pod, reason, note, preemptor]: Parameters<RecordEvent>): eventsv1.Event {
    const { clock, hostname } = this.#ports;
    const { namespace = "", name = "", uid } = pod.metadata ?? {};
    const reportingController = (preemptor ?? pod).spec?.schedulerName ?? "default-scheduler";
    // Nanoseconds as upstream; the sequence keeps names apart that fall into one millisecond.
    const stamp = BigInt(Math.floor(clock.wallMs())) * 1_000_000n + BigInt(this.#sequence++ % 1_000_000);
    return {
      apiVersion: "events.k8s.io/v1",
      kind: "Event",
      metadata: { name: `${name.length > POD_NAME_LENGTH_MAX ? uid : name}.${stamp.toString(16)}`, namespace },
      eventTime: formatMicroTime(clock.wallMs()),
      reportingController,
      reportingInstance: `${reportingController}-${hostname}`,
      ...kinds[reason],
      reason,
      regarding: referenceTo(pod, podKind),
      ...(preemptor !== undefined && { related: referenceTo(preemptor, podKind) }),
      note: note.length > NOTE_LENGTH_MAX ? `${note.slice(0, NOTE_LENGTH_MAX - 4)} ...` : note,
    };
  }

  #enqueue({ event, count, lastMs }: Series): void {
    const isQueued = this.#queue.offer(count < 2 ? event : { ...event, series: { count, lastObservedTime: formatMicroTime(lastMs) } });
    if (!isQueued) this.#ports.logger.debug("Event dropped", { reason: event.reason, object: event.regarding?.name });
  }

  async #finishSeries(signal: AbortSignal): Promise<void> {
    const { clock } = this.#ports;
    for (let round = 1; !signal.aborted; round += 1) {
      await pause(clock, FINISH_MS, signal);
      for (const [key, series] of signal.aborted ? [] : this.#recent) {
        const isOver = clock.wallMs() - series.lastMs > FINISH_MS;
        if (series.count > 1 && (isOver || round % REFRESH_EVERY === 0)) this.#enqueue(series);
        if (isOver) this.#recent.delete(key);
      }
    }
  }

  async #run(signal: AbortSignal): Promise<void> {
    allowListeners(signal, 10 * BATCH_MAX);
    for (;;) {
      // Of several states of one event, the newest is enough.
      const batch = new Map<string | undefined, eventsv1.Event>();
      const count = Math.min(Math.max(this.#queue.size, 1), BATCH_MAX);
      for (let taken = 0; taken < count; taken += 1) {
        const event = (await this.#queue.next().catch(() => undefined))?.value;
        if (event === undefined || signal.aborted) return;
        batch.set(event.metadata?.name, event);
      }
      await Promise.all([...batch.values()].map((event) => this.#write(event, signal)));
    }
  }

  async #write(event: eventsv1.Event, signal: AbortSignal): Promise<void> {
    const { client, clock, random, logger } = this.#ports;
    const { namespace = "", name = "" } = event.metadata ?? {};
    const create = (): Promise<unknown> => client.create(events, event, { signal });
    for (let attempt = 1; attempt <= ATTEMPTS_MAX && !signal.aborted; attempt += 1) {
      try {
        if (event.series === undefined) await create();
        else
          await client
            .patch(events, { namespace, name }, { type: "strategic", body: { series: event.series } }, { signal })
            .catch((error: unknown) => (isNotFound(error) ? create() : Promise.reject(error)));
        return;
      } catch (error) {
        // The server's refusal is final; only silence is worth another try.
        if (signal.aborted || (isApiError(error) && error.code !== 0 && error.code < 500)) return;
        logger.debug("Unable to write event, will retry", { reason: event.reason, attempt });
        await pause(clock, RETRY_AFTER_MS * random.next(), signal);
      }
    }
  }
}
