// Pods waiting for a node: to be tried now, after a back-off, or when something in the cluster changed.
//
// Q1. A pod is in exactly one place: active, backing off, unschedulable, gated or in flight.
// Q2. Active pods leave by priority, then by the time they were queued or last failed.
// Q3. An event that arrives while a pod is in flight counts for it: had it come a moment later it would have woken the pod.
// Q4. While no pod is active, a rejected pod that was woken need not wait for its back-off. After an error, it must.
// Q5. A gated pod is not tried. It is checked again when it or a ResourceClaim changes.
// Q6. A rejected pod is woken only by the hint of a plugin that rejected it, or by the flush. That holds for its own changes, too.
// Upstream: pkg/scheduler/backend/queue.
import type { Clock } from "@lenj/base";
import { eventRevision, withRevision } from "@lenj/client/cause";
import type { corev1 } from "@lenj/proto/k8s";
import BTreeModule from "sorted-btree";
import { askHints, type Change, type ClusterEvent, type HintView, podEvents } from "./cluster-events.js";
import type { Plugin } from "./framework.js";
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
  /** Those of the pod's profile. */
  readonly pluginsOf: (pod: corev1.Pod) => readonly Plugin[];
  readonly view: () => HintView;
  /** Whether a plugin's `preEnqueue` holds the pod back. */
  readonly isGated: (pod: corev1.Pod) => boolean;
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
  /** A pod that has waited longer for an event is woken by the next flush. */
  readonly unschedulableMaxMs: number;
  /** A pod came to a place where it waits, and why: an event's name, or upstream's word for what happened. */
  readonly onIncoming?: (place: Exclude<Place, "inFlight">, cause: string) => void;
}

type Place = "active" | "backoff" | "unschedulable" | "gated" | "inFlight";

const failure = "ScheduleAttemptFailure";

/** Counted from the creation of the queue. */
const flushIntervalMs = 30_000;

interface Entry {
  readonly queued: QueuedPod;
  place: Place;
  /** When it leaves back-off. */
  dueMs: number;
  /** Errors since it was last rejected. */
  errors: number;
  rejections: number;
  /** While others are evicted for it: whether a hint welcomed any of the deletions so far. Undefined: there was none. */
  isHelped?: boolean | undefined;
}

interface Happening {
  readonly event: ClusterEvent;
  readonly change: Change;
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
  readonly #startedMs: number;
  /** Until an extender rejects a pod, the frequent event "Other" concerns nobody. */
  #hasExtenders = false;
  /** The pod that was taken last, and what happened since. Others in flight are being bound. */
  #taken: Entry | undefined;
  #missed: Happening[] = [];
  #sequence = 0;

  constructor(readonly options: SchedulingQueueOptions) {
    this.#startedMs = options.clock.monotonicMs();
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
    const change = { before: known.queued.pod, after: pod };
    const happenings = podEvents(change.before, pod).map((event) => ({ event, change }));
    known.queued.pod = pod;
    if (place === "active") this.#active.set(known, undefined);
    else if (place === "gated" && !isGated) this.#move(known, "active", "PodUpdate");
    else if (place === "unschedulable" && this.#isWokenByAny(known, happenings)) this.#wake(known, "PodUpdate");
    else if (place === "inFlight" && known === this.#taken) this.#missed.push(...happenings);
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
    entry.isHelped = undefined;
    this.#taken = entry;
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
    this.#hasExtenders ||= [...rejectedBy].some((name) => this.#pluginOf(entry.queued.pod, name) === undefined);
    if (this.#isWokenByAny(entry, this.#missed)) this.#wake(entry, failure);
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
    if (entry.place === "unschedulable" && (hasFailed || entry.isHelped !== false)) this.#wake(entry, "PodDelete");
  }

  /** Something changed: pods that it may help are tried again. */
  onEvent(event: ClusterEvent, change: Change = {}): void {
    if (event === "Other" && !this.#hasExtenders) return;
    const happening = { event, change };
    if (this.#taken?.place === "inFlight") this.#missed.push(happening);
    let view: HintView | undefined;
    for (const entry of this.#unschedulable) {
      view ??= this.options.view();
      if (this.#isWokenBy(entry, happening, view)) this.#wake(entry, event);
    }
    if (event === "ResourceClaim") this.checkGates();
  }

  /** Q5. */
  checkGates(): void {
    for (const entry of this.#gated) if (!this.options.isGated(entry.queued.pod)) this.#move(entry, "active", "ResourceClaim");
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
      if (nowMs < this.#flushMs(entry)) break;
      this.#wake(entry, "UnschedulableTimeout");
    }
    for (let entry = this.#backingOff.minKey(); entry !== undefined && entry.dueMs <= nowMs; entry = this.#backingOff.minKey())
      this.#move(entry, "active", "BackoffComplete");
  }

  #firstFlushMs(): number | undefined {
    for (const entry of this.#unschedulable) return this.#flushMs(entry);
    return undefined;
  }

  #flushMs({ queued }: Entry): number {
    const overdueMs = queued.failedAtMs + this.options.unschedulableMaxMs - this.#startedMs;
    return this.#startedMs + (Math.floor(overdueMs / flushIntervalMs) + 1) * flushIntervalMs;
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

  #isWokenByAny(entry: Entry, happenings: readonly Happening[]): boolean {
    return happenings.some((happening) => this.#isWokenBy(entry, happening, this.options.view()));
  }

  #isWokenBy(entry: Entry, { event, change }: Happening, view: HintView): boolean {
    const { pod, rejectedBy, isPreempting } = entry.queued;
    if (change.priorityMax !== undefined && priorityOf(pod) > change.priorityMax) return false;
    // Rejected by nobody in particular (no nodes at all) or by an extender: everything is worth a try.
    let isHelped = rejectedBy.size === 0;
    for (const name of rejectedBy) {
      const plugin = this.#pluginOf(pod, name);
      isHelped ||= plugin === undefined || askHints(plugin.wakesOn, pod, event, change, view);
    }
    if (!isPreempting || event !== "PodDelete") return isHelped;
    entry.isHelped ||= isHelped;
    return isHelped && change.hasRoomFor?.(pod) !== false;
  }

  #pluginOf(pod: corev1.Pod, name: string): Plugin | undefined {
    return this.options.pluginsOf(pod).find((plugin) => plugin.name === name);
  }
}

function compareBackingOff(a: Entry, b: Entry): number {
  return a.dueMs - b.dueMs || a.queued.sequence - b.queued.sequence;
}

function compareActive({ queued: a }: Entry, { queued: b }: Entry): number {
  return priorityOf(b.pod) - priorityOf(a.pod) || a.sequence - b.sequence;
}
