// Pods waiting for a node: to be tried now, after a back-off, or when something in the cluster changed.
//
// Q1. A pod is in exactly one place: active, backing off, unschedulable, gated or in flight.
// Q2. Active pods leave by priority, then by the time they were queued or last failed.
// Q3. An event that arrives while a pod is in flight counts for it: had it come a moment later it would have woken the pod.
// Q4. While no pod is active, a rejected pod that was woken need not wait for its back-off. After an error, it must.
// Q5. A gated pod is not tried. It is checked again when it or a ResourceClaim changes.
// Upstream: pkg/scheduler/backend/queue.
import type { Clock } from "@lenj/base";
import { eventRevision, withRevision } from "@lenj/client/cause";
import type { corev1 } from "@lenj/proto/k8s";
import BTreeModule from "sorted-btree";
import type { ClusterEvent, EventSubject, Plugin } from "./framework.js";
import { priorityOf } from "./preemption.js";

// The library is CommonJS: seen from here, its class is the `default` of the default import.
const BTree = BTreeModule.default;

export interface QueuedPod {
  readonly key: string;
  pod: corev1.Pod;
  readonly queuedAtMs: number;
  sequence: number;
  attempts: number;
  /** Names of the plugins that rejected it last. */
  rejectedBy: ReadonlySet<string>;
  failedAtMs: number;
  /** Others are evicted for it: it waits for the last of them, or for room that is enough. */
  isPreempting: boolean;
  /** The revisions of the write that queued the pod, and of the one that last woke it. */
  causes?: readonly number[];
}

export interface SchedulingQueueOptions {
  readonly clock: Clock;
  readonly plugins: readonly Plugin[];
  /** Whether a plugin's `preEnqueue` holds the pod back. */
  readonly isGated: (pod: corev1.Pod) => boolean;
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
  /** A pod waits for events at most this long. */
  readonly unschedulableMaxMs: number;
  /** A pod came to a place where it waits, and why: an event's name, or upstream's word for what happened. */
  readonly onIncoming?: (place: Exclude<Place, "inFlight">, cause: string) => void;
}

type Place = "active" | "backoff" | "unschedulable" | "gated" | "inFlight";

const failure = "ScheduleAttemptFailure";

interface Entry {
  readonly queued: QueuedPod;
  place: Place;
  /** When it leaves back-off. */
  dueMs: number;
  /** Errors since it was last rejected. */
  errors: number;
  rejections: number;
}

interface Happening {
  readonly event: ClusterEvent;
  readonly subject: EventSubject;
}

export class SchedulingQueue {
  readonly #entries = new Map<string, Entry>();
  readonly #places: Readonly<Record<Place, number>> & Record<Place, number> = {
    active: 0,
    backoff: 0,
    unschedulable: 0,
    gated: 0,
    inFlight: 0,
  };
  /** In the order in which they are tried. */
  readonly #active = new BTree<Entry, undefined>(undefined, compareActive);
  readonly #backingOff = new BTree<Entry, undefined>(undefined, compareBackingOff);
  /** Those of them that may leave early (Q4). Back-offs that end within the same second go by priority. */
  readonly #early = new BTree<Entry, undefined>(
    undefined,
    (a, b) => Math.floor(a.dueMs / 1_000) - Math.floor(b.dueMs / 1_000) || compareActive(a, b),
  );
  /** The one that failed first comes first. */
  readonly #unschedulable = new Set<Entry>();
  readonly #gated = new Set<Entry>();
  readonly #plugins: ReadonlyMap<string, { readonly plugin: Plugin; readonly wakesOn: ReadonlySet<ClusterEvent> }>;
  /** What happened since the pod in flight was taken. */
  #missed: Happening[] = [];
  #sequence = 0;

  constructor(readonly options: SchedulingQueueOptions) {
    this.#plugins = new Map(options.plugins.map((plugin) => [plugin.name, { plugin, wakesOn: new Set(plugin.wakesOn) }]));
  }

  /** Pods by place, for metrics. */
  counts(): Readonly<Record<Place, number>> {
    return { ...this.#places };
  }

  /** Pods that wait because of a plugin, by its name. */
  rejections(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { queued } of this.#unschedulable) for (const name of queued.rejectedBy) counts.set(name, (counts.get(name) ?? 0) + 1);
    return counts;
  }

  /** A pod without a node appeared or changed. */
  put(key: string, pod: corev1.Pod): void {
    const known = this.#entries.get(key);
    const isGated = this.options.isGated(pod);
    if (known === undefined) {
      const nowMs = this.options.clock.monotonicMs();
      const queued = {
        key,
        pod,
        queuedAtMs: nowMs,
        sequence: this.#sequence++,
        attempts: 0,
        rejectedBy: new Set<string>(),
        failedAtMs: 0,
        isPreempting: false,
        causes: withRevision([], eventRevision()),
      };
      const entry: Entry = { queued, place: "gated", dueMs: 0, errors: 0, rejections: 0 };
      this.#entries.set(key, entry);
      this.#places.gated += 1;
      this.#move(entry, isGated ? "gated" : "active", "PodAdd");
      return;
    }
    const { place } = known;
    // Its priority is part of its place among the active.
    if (place === "active") this.#active.delete(known);
    known.queued.pod = pod;
    if (place === "active") this.#active.set(known, undefined);
    else if (place === "gated" && !isGated) this.#move(known, "active", "PodUpdate");
    else if (place === "unschedulable") this.#wake(known, "PodUpdate");
    else if (place === "inFlight") this.#missed.push({ event: "Other", subject: { pod } });
  }

  remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#leave(entry);
    this.#entries.delete(key);
  }

  /** The next pod to try, now in flight; undefined when none is due. */
  take(): QueuedPod | undefined {
    this.#promoteDue();
    const next = (): Entry | undefined => this.#active.minKey() ?? this.#early.minKey();
    let entry = next();
    for (; entry !== undefined && this.options.isGated(entry.queued.pod); entry = next()) this.#move(entry, "gated", "PreEnqueue");
    if (entry === undefined) return undefined;
    this.#move(entry, "inFlight", "");
    entry.queued.attempts += 1;
    entry.queued.isPreempting = false;
    this.#missed = [];
    return entry.queued;
  }

  /** A pod in flight has a node. */
  done(key: string): void {
    if (this.#entries.get(key)?.place === "inFlight") this.remove(key);
  }

  /** A pod in flight found no node; `isPreempting`: `onPreempted` will follow. */
  requeueRejected(key: string, rejectedBy: ReadonlySet<string>, isPreempting = false): void {
    const entry = this.#entries.get(key);
    if (entry?.place !== "inFlight") return;
    entry.queued.isPreempting = isPreempting;
    entry.queued.rejectedBy = rejectedBy;
    entry.queued.sequence = this.#sequence++;
    entry.errors = 0;
    entry.rejections += 1;
    entry.queued.failedAtMs = this.options.clock.monotonicMs();
    if (this.#missed.some((happening) => this.#isWokenBy(entry.queued, happening))) this.#wake(entry, failure);
    else this.#move(entry, "unschedulable", failure);
  }

  /** A pod in flight met an error that has nothing to do with nodes (the binding was refused, say): tried again after back-off. */
  requeueFailed(key: string): void {
    const entry = this.#entries.get(key);
    if (entry?.place !== "inFlight") return;
    entry.queued.rejectedBy = new Set();
    entry.queued.sequence = this.#sequence++;
    entry.errors += 1;
    entry.queued.failedAtMs = this.options.clock.monotonicMs();
    this.#backOff(entry, failure);
  }

  /** There is nobody left to wait for. `hasFailed`: a victim could not be evicted. */
  onPreempted(key: string, hasFailed = false): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    entry.queued.isPreempting = false;
    if (hasFailed) entry.errors = entry.queued.attempts;
    if (entry.place === "unschedulable") this.#wake(entry, "PodDelete");
  }

  /** Something changed: pods that it may help are tried again. */
  onEvent(event: ClusterEvent, subject: EventSubject = {}): void {
    const happening = { event, subject };
    if (this.#places.inFlight > 0) this.#missed.push(happening);
    for (const entry of this.#unschedulable) if (this.#isWokenBy(entry.queued, happening)) this.#wake(entry, event);
    if (event !== "ResourceClaim") return;
    for (const entry of this.#gated) if (!this.options.isGated(entry.queued.pod)) this.#move(entry, "active", event);
  }

  /** Milliseconds until a waiting pod becomes due by time alone; undefined: none will. */
  nextDueInMs(): number | undefined {
    if (this.#active.size + this.#early.size > 0) return 0;
    const dueMs = [this.#backingOff.minKey()?.dueMs, this.#firstFlushMs()].filter((one) => one !== undefined);
    return dueMs.length === 0 ? undefined : Math.max(0, Math.min(...dueMs) - this.options.clock.monotonicMs());
  }

  #promoteDue(): void {
    const nowMs = this.options.clock.monotonicMs();
    for (const entry of this.#unschedulable) {
      if (nowMs - entry.queued.failedAtMs < this.options.unschedulableMaxMs) break;
      this.#wake(entry, "UnschedulableTimeout");
    }
    for (let entry = this.#backingOff.minKey(); entry !== undefined && entry.dueMs <= nowMs; entry = this.#backingOff.minKey())
      this.#move(entry, "active", "BackoffComplete");
  }

  #firstFlushMs(): number | undefined {
    for (const { queued } of this.#unschedulable) return queued.failedAtMs + this.options.unschedulableMaxMs;
    return undefined;
  }

  /** Tried again now, or when its back-off is over. */
  #wake(entry: Entry, cause: string): void {
    if (this.options.clock.monotonicMs() >= this.#backoffEndsMs(entry)) this.#move(entry, "active", cause);
    else this.#backOff(entry, cause);
  }

  #backOff(entry: Entry, cause: string): void {
    this.#leave(entry);
    entry.dueMs = this.#backoffEndsMs(entry);
    this.#enter(entry, "backoff", cause);
  }

  #move(entry: Entry, place: Place, cause: string): void {
    this.#leave(entry);
    this.#enter(entry, place, cause);
  }

  #leave(entry: Entry): void {
    this.#places[entry.place] -= 1;
    if (entry.place === "backoff") this.#early.delete(entry);
    if (entry.place === "active") this.#active.delete(entry);
    else if (entry.place === "backoff") this.#backingOff.delete(entry);
    else if (entry.place === "unschedulable") this.#unschedulable.delete(entry);
    else this.#gated.delete(entry);
  }

  #enter(entry: Entry, place: Place, cause: string): void {
    if (place !== "inFlight") this.options.onIncoming?.(place, cause);
    const revision = eventRevision();
    if (revision !== undefined) entry.queued.causes = withRevision(entry.queued.causes?.slice(0, 1) ?? [], revision);
    entry.place = place;
    this.#places[place] += 1;
    if (place === "backoff" && entry.errors === 0 && entry.queued.rejectedBy.size > 0) this.#early.set(entry, undefined);
    if (place === "active") this.#active.set(entry, undefined);
    else if (place === "backoff") this.#backingOff.set(entry, undefined);
    else if (place === "unschedulable") this.#unschedulable.add(entry);
    else if (place === "gated") this.#gated.add(entry);
  }

  #backoffEndsMs({ queued, errors, rejections }: Entry): number {
    const { initialBackoffMs, maxBackoffMs } = this.options;
    return queued.failedAtMs + Math.min(maxBackoffMs, initialBackoffMs * 2 ** Math.max(0, (errors || rejections) - 1));
  }

  #isWokenBy({ pod, rejectedBy, isPreempting }: QueuedPod, { event, subject }: Happening): boolean {
    if (event === "Other" && subject.pod !== undefined) return subject.pod === pod;
    if (isPreempting && event === "PodDelete" && subject.hasRoomFor?.(pod) === false) return false;
    // Rejected by nobody in particular (no nodes at all): everything is worth a try.
    if (rejectedBy.size === 0 || event === "Other") return true;
    for (const name of rejectedBy) {
      const known = this.#plugins.get(name);
      if (known === undefined || (known.wakesOn.has(event) && known.plugin.isHelpedBy?.(pod, event, subject) !== false)) return true;
    }
    return false;
  }
}

function compareBackingOff(a: Entry, b: Entry): number {
  return a.dueMs - b.dueMs || a.queued.sequence - b.queued.sequence;
}

function compareActive({ queued: a }: Entry, { queued: b }: Entry): number {
  return priorityOf(b.pod) - priorityOf(a.pod) || a.sequence - b.sequence;
}
