// The status manager: writes pod statuses to the api-server, and deletes terminated pods there.
//
// Owns:  the newest status of each pod and whether the api-server has it.
// U1. Writes of one pod happen one after the other, each with the newest status.
// U2. A status is written only onto the pod it was computed for (UID) and only over the version it was compared with;
//     a conflict reads the pod again.
// U3. Conditions of others (readiness gates, disruption) survive every write.
// U4. A pod is deleted for good (grace 0, by UID) only after its last status is written and nothing of it is left here.
// Source: pkg/kubelet/status/status_manager.go.

import { type Clock, type Logger, pause } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ApiClient, isConflict, isNotFound, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { kubeletConditionTypes } from "./core/conditions.js";
import { podKey, podName, podNamespace, podUID } from "./core/identity.js";
import { type EndedContainer, endedContainers } from "./core/terminated-containers.js";
import type { PodStatuses } from "./pod-ports.js";
import { describeStatus, StatusCauses } from "./status-causes.js";

export interface StatusReporterOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The pod as the api-server last showed it (for a static pod: its mirror), or undefined. */
  readonly lookup: (pod: corev1.Pod) => corev1.Pod | undefined;
  readonly onContainerEnded?: ((container: EndedContainer) => void) | undefined;
  /** With the time from a pod's first status until it was Running. */
  readonly onPodStarted?: ((seconds: number) => void) | undefined;
}

interface Entry {
  pod: corev1.Pod;
  status: corev1.PodStatus;
  /** Monotonic. */
  readonly firstSeenMs: number;
  /** Newer than what was last written. */
  dirty: boolean;
  /** Nothing of the pod is left on this node. */
  cleaned: boolean;
  writing: boolean;
  deleted: boolean;
  /** The response to the last write, which is briefly newer than the watch. */
  written: corev1.Pod | undefined;
}

const retryMs = 2_000;
const ownedFields = [
  "observedGeneration",
  "phase",
  "conditions",
  "reason",
  "message",
  "hostIP",
  "hostIPs",
  "podIP",
  "podIPs",
  "startTime",
  "initContainerStatuses",
  "containerStatuses",
  "ephemeralContainerStatuses",
  "qosClass",
  "resources",
  "allocatedResources",
] as const;

export class StatusReporter implements PodStatuses {
  readonly #entries = new Map<string, Entry>();
  readonly #causes = new StatusCauses();
  readonly #abort = new AbortController();
  readonly #writes = new Set<Promise<void>>();

  constructor(readonly options: StatusReporterOptions) {
    // One write a pod waits on it.
    allowListeners(this.#abort.signal);
  }

  get(uid: string): corev1.PodStatus | undefined {
    return this.#entries.get(uid)?.status;
  }

  report(pod: corev1.Pod, status: corev1.PodStatus): void {
    const uid = podUID(pod);
    const entry = this.#entries.get(uid);
    for (const container of endedContainers(entry?.status ?? pod.status, status)) this.options.onContainerEnded?.(container);
    if (entry === undefined) {
      const fresh: Entry = {
        pod,
        status,
        firstSeenMs: this.options.clock.monotonicMs(),
        dirty: true,
        cleaned: false,
        writing: false,
        deleted: false,
        written: undefined,
      };
      this.#entries.set(uid, fresh);
      this.#kick(fresh);
      return;
    }
    entry.pod = pod;
    if (sameJSON(entry.status, status)) return;
    if (entry.status.phase === "Pending" && status.phase === "Running")
      this.options.onPodStarted?.((this.options.clock.monotonicMs() - entry.firstSeenMs) / 1_000);
    entry.status = status;
    entry.dirty = true;
    this.#kick(entry);
  }

  /** U4. */
  onCleaned(pod: corev1.Pod): void {
    const entry = this.#entries.get(podUID(pod));
    if (entry === undefined) return;
    entry.pod = pod;
    entry.cleaned = true;
    this.#kick(entry);
  }

  /**
   * The pod changed at the api-server: what was written may be gone (someone else wrote), or it may now be deleted.
   * `shown` is the mirror of a static pod `uid`; it may be new, and know nothing yet.
   */
  onPod(shown: corev1.Pod, uid: string = podUID(shown)): void {
    this.#causes.onPod(uid, shown);
    const entry = this.#entries.get(uid);
    if (entry === undefined || entry.deleted) return;
    const written = entry.written?.metadata?.uid === shown.metadata?.uid ? entry.written : undefined;
    if (newerOf(written, shown) === shown && !sameJSON(pick(shown.status ?? {}), pick(merged(entry.status, shown.status ?? {}))))
      entry.dirty = true;
    this.#kick(entry);
  }

  forget(uid: string): void {
    this.#entries.delete(uid);
    this.#causes.forget(uid);
  }

  /** Resolves when all that was reported until now is written, or could not be. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#writes);
  }

  async close(): Promise<void> {
    this.#abort.abort(new Error("Status reporter closed"));
    await Promise.allSettled(this.#writes);
  }

  #kick(entry: Entry): void {
    if (entry.writing || this.#abort.signal.aborted) return;
    entry.writing = true;
    const write = this.#drain(entry).finally(() => {
      this.#writes.delete(write);
    });
    this.#writes.add(write);
  }

  async #drain(entry: Entry): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted && this.#entries.get(podUID(entry.pod)) === entry) {
      try {
        if (entry.dirty) {
          entry.dirty = false;
          await this.#write(entry, signal);
        } else if (this.#mayDelete(entry)) await this.#delete(entry, signal);
        else break;
      } catch (error) {
        if (signal.aborted) return;
        entry.dirty = true;
        if (isConflict(error)) {
          entry.written = await this.#read(entry, signal).catch(() => entry.written);
          continue;
        }
        this.options.logger.warn("Writing a pod status failed", { pod: podKey(entry.pod), error: (error as Error).message });
        await pause(this.options.clock, retryMs, signal);
      }
    }
    // In the same tick as the last check of `dirty`: a status reported in between would never be written.
    entry.writing = false;
  }

  #current(entry: Entry): corev1.Pod | undefined {
    const seen = this.options.lookup(entry.pod);
    if (seen === undefined) return undefined;
    return newerOf(entry.written?.metadata?.uid === seen.metadata?.uid ? entry.written : undefined, seen);
  }

  async #write(entry: Entry, signal: AbortSignal): Promise<void> {
    const current = this.#current(entry);
    // The pod does not exist. A static pod is reported when its mirror pod appears; other pods need no status.
    if (current === undefined) return;
    const before = current.status ?? {};
    const after = merged(entry.status, before);
    if (sameJSON(pick(before), pick(after))) return;
    // An empty value is no reason for a write, but is part of one.
    const isChanged = (field: keyof corev1.PodStatus): boolean =>
      !(sameJSON(before[field], after[field]) && field in before === field in after);
    const change = Object.fromEntries(ownedFields.filter(isChanged).map((field) => [field, after[field] ?? null]));
    const body = { metadata: { uid: current.metadata?.uid, resourceVersion: current.metadata?.resourceVersion }, status: change };
    const key = { namespace: podNamespace(entry.pod), name: podName(entry.pod) };
    try {
      entry.written = await this.options.client.patch<corev1.Pod>(
        resources.pods,
        key,
        { type: "merge", body },
        { subresource: "status", signal, cause: this.#causes.causeOf(podUID(entry.pod), describeStatus(after)) },
      );
      this.#causes.onWritten(podUID(entry.pod), after);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }

  async #read(entry: Entry, signal: AbortSignal): Promise<corev1.Pod | undefined> {
    const pod = await this.options.client.get<corev1.Pod>(
      resources.pods,
      { namespace: podNamespace(entry.pod), name: podName(entry.pod) },
      { signal },
    );
    const seen = this.options.lookup(entry.pod);
    return pod.metadata?.uid === seen?.metadata?.uid ? pod : undefined;
  }

  #mayDelete(entry: Entry): boolean {
    return entry.cleaned && !entry.deleted && this.#current(entry)?.metadata?.deletionTimestamp !== undefined;
  }

  async #delete(entry: Entry, signal: AbortSignal): Promise<void> {
    const uid = this.#current(entry)?.metadata?.uid;
    const key = { namespace: podNamespace(entry.pod), name: podName(entry.pod) };
    try {
      await this.options.client.delete(resources.pods, key, {
        gracePeriodSeconds: 0,
        cause: this.#causes.causeOf(podUID(entry.pod), "its containers have terminated"),
        ...(uid === undefined ? {} : { preconditions: { uid } }),
        signal,
      });
    } catch (error) {
      // Gone already, or another pod of that name lives now.
      if (!isNotFound(error) && !isConflict(error)) throw error;
    }
    entry.deleted = true;
  }
}

/** Our status with the conditions of others as they are (U3), and fields only others set. */
function merged(own: corev1.PodStatus, theirs: corev1.PodStatus): corev1.PodStatus {
  const ownTypes = new Set<string>([...kubeletConditionTypes, ...(own.conditions ?? []).map((condition) => condition.type)]);
  const others = (theirs.conditions ?? []).filter((condition) => !ownTypes.has(condition.type));
  const conditions = [...others, ...(own.conditions ?? [])];
  return conditions.length === 0 ? own : { ...own, conditions };
}

/** The order of conditions is no reason for a write. */
function pick(status: corev1.PodStatus): object {
  const conditions = Object.fromEntries((status.conditions ?? []).map((condition) => [condition.type, condition]));
  return { ...Object.fromEntries(ownedFields.map((field) => [field, status[field]])), conditions };
}

function newerOf(written: corev1.Pod | undefined, seen: corev1.Pod): corev1.Pod {
  if (written === undefined) return seen;
  return Number(written.metadata?.resourceVersion ?? 0) > Number(seen.metadata?.resourceVersion ?? 0) ? written : seen;
}

/** Equal but for the order of keys, nulls and absent members: what a round trip through the api-server may change. */
export function sameJSON(left: unknown, right: unknown): boolean {
  if (left === right) return true;
  if (left === null || right === null || left === undefined || right === undefined) return isEmpty(left) && isEmpty(right);
  if (Array.isArray(left) && Array.isArray(right))
    return left.length === right.length && left.every((item, position) => sameJSON(item, right[position]));
  if (typeof left !== "object" || typeof right !== "object") return false;
  return sameMembers(left as Record<string, unknown>, right as Record<string, unknown>);
}

function sameMembers(left: Record<string, unknown>, right: Record<string, unknown>): boolean {
  for (const key in left) if (!sameJSON(left[key], right[key])) return false;
  for (const key in right) if (!(key in left || isEmpty(right[key]))) return false;
  return true;
}

function isEmpty(value: unknown): boolean {
  if (value === null || value === undefined) return true;
  return typeof value === "object" && Object.keys(value).length === 0;
}
