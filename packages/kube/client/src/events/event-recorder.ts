// Records Event objects in the background.
//
// E1. `event()` never blocks and never throws; with QUEUE_MAX events waiting, further ones are dropped and counted.
// E2. Writes about one object happen in order, one at a time. Those that wait and are about others go with them.
// Upstream: client-go tools/record.

import { formatTime } from "@lenj/apimachinery";
import { BoundedQueue, type Clock, defined, type Logger, pause, type Random, TaskGroup } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import type { corev1 } from "@lenj/proto/k8s";
import type { ApiClient, KubeObject } from "../api-client.js";
import { isAlreadyExists, isApiError, isNotFound } from "../errors.js";
import { resources } from "../resources.js";
import { EventCorrelator, type ObservedEvent } from "./event-correlator.js";

const QUEUE_MAX = 1000;
const BATCH_MAX = 64;
const ATTEMPTS_MAX = 12;
const RETRY_AFTER_MS = 10_000;

export type EventType = "Normal" | "Warning";

export interface EventRecorder {
  /** Queues an event; never blocks or throws. `reason` is one UpperCamelCase word, and `message` a sentence for people. */
  event(object: corev1.ObjectReference, type: EventType, reason: string, message: string, annotations?: ObservedEvent["annotations"]): void;
}

export interface EventRecorderOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The source of the events, such as "deployment-controller" or "kubelet". */
  readonly component: string;
  /** Node name, for components of a node. */
  readonly host?: string;
}

/** The reference that an event about `object` carries. List items name no kind, so the caller does. */
export function referenceTo(object: KubeObject, kind: { readonly apiVersion: string; readonly kind: string }): corev1.ObjectReference {
  const { namespace, name, uid, resourceVersion } = object.metadata ?? {};
  return {
    apiVersion: kind.apiVersion,
    kind: kind.kind,
    name: name ?? "",
    ...defined({ namespace, uid, resourceVersion }),
  };
}

/** Writes queued events until closed. One sink may serve recorders of several names. */
export class EventSink {
  readonly #options: Omit<EventRecorderOptions, "component" | "host">;
  readonly #queue = new BoundedQueue<ObservedEvent>(QUEUE_MAX);
  readonly #correlator = new EventCorrelator();
  readonly #tasks = new TaskGroup();
  #sequence = 0;

  constructor(options: Omit<EventRecorderOptions, "component" | "host">) {
    this.#options = options;
    this.#tasks.run("event sink", (signal) => this.#run(signal));
  }

  recorder(component: string, host?: string): EventRecorder {
    const source = { component, ...(host !== undefined && { host }) };
    return {
      event: (object, type, reason, message, annotations) => {
        const isQueued = this.#queue.offer({ object, source, type, reason, message, annotations, nowMs: this.#options.clock.wallMs() });
        if (!isQueued) this.#options.logger.debug("Event dropped", { reason, object: object.name });
      },
    };
  }

  /** Drops the events that have not been written yet. */
  close(): Promise<void> {
    this.#queue.fail(new Error("Event sink closed"));
    return this.#tasks.close();
  }

  async #run(signal: AbortSignal): Promise<void> {
    allowListeners(signal, 10 * BATCH_MAX);
    for (;;) {
      const writes = new Map<string, Promise<void>>();
      const count = Math.min(Math.max(this.#queue.size, 1), BATCH_MAX);
      for (let taken = 0; taken < count; taken += 1) {
        const event = (await this.#queue.next().catch(() => undefined))?.value;
        if (event === undefined) break;
        const key = `${event.object.kind}/${event.object.namespace}/${event.object.name}`;
        writes.set(key, writes.get(key)?.then(() => this.#write(event, signal)) ?? this.#write(event, signal));
      }
      await Promise.all(writes.values());
      if (writes.size === 0 || signal.aborted) return;
    }
  }

  async #write(event: ObservedEvent, signal: AbortSignal): Promise<void> {
    for (let attempt = 1; attempt <= ATTEMPTS_MAX && !signal.aborted; attempt += 1) {
      try {
        await this.#writeOnce(event, signal);
        return;
      } catch (error) {
        // Another sink has reported on the object in the same millisecond. The next attempt has another name.
        if (isAlreadyExists(error)) continue;
        // The server's refusal is final (the namespace is going); only silence is worth another try.
        if (signal.aborted || (isApiError(error) && error.code !== 0 && error.code < 500)) return;
        this.#options.logger.debug("Unable to write event, will retry", { reason: event.reason, attempt });
        await pause(this.#options.clock, RETRY_AFTER_MS * this.#options.random.next(), signal);
      }
    }
  }

  async #writeOnce(event: ObservedEvent, signal: AbortSignal): Promise<void> {
    const decision = this.#correlator.decide(event);
    if (decision.verb === "drop") return;
    const namespace = namespaceOf(event.object);
    if (decision.verb === "update") {
      const body = { count: decision.count, lastTimestamp: formatTime(event.nowMs), message: decision.message };
      try {
        await this.#options.client.patch(resources.events, { namespace, name: decision.name }, { type: "merge", body }, { signal });
        this.#correlator.onWritten(decision.key, decision);
        return;
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    }
    // An Event that was deleted or has expired comes back with its count and its first time.
    const { count, firstMs } = decision.verb === "update" ? decision : { count: 1, firstMs: event.nowMs };
    const object = { ...this.#newEvent(event, decision, namespace), count, firstTimestamp: formatTime(firstMs) };
    await this.#options.client.create(resources.events, object, { signal });
    this.#correlator.onWritten(decision.key, { name: object.metadata.name, count, firstMs });
  }

  #newEvent(
    event: ObservedEvent,
    { message, isAggregate }: { message: string; isAggregate: boolean },
    namespace: string,
  ): corev1.Event & { metadata: { name: string } } {
    // Nanoseconds as upstream; the sequence keeps names apart that fall into one millisecond.
    const stamp = BigInt(Math.floor(event.nowMs)) * 1_000_000n + BigInt(this.#sequence++ % 1_000_000);
    return {
      apiVersion: "v1",
      kind: "Event",
      metadata: {
        name: `${event.object.name ?? ""}.${stamp.toString(16)}`,
        namespace,
        ...(!isAggregate && defined({ annotations: event.annotations })),
      },
      involvedObject: event.object,
      reason: event.reason,
      message,
      source: event.source,
      lastTimestamp: formatTime(event.nowMs),
      type: event.type,
      ...(!isAggregate && { reportingComponent: event.source.component ?? "", reportingInstance: event.source.host ?? "" }),
    };
  }
}

/** Events about cluster-scoped objects live in "default". */
function namespaceOf(object: corev1.ObjectReference): string {
  return object.namespace === undefined || object.namespace === "" ? "default" : object.namespace;
}
