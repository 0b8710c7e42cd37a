// Records what may explain a verdict: the logs of containers, Events, and changes of pods, endpoints and Leases. It decides nothing.
//
// Owns:  four watches, and a request for the log of each container.
import { plural, SeededRandom } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { InformerFactory, type KubeObject, resources, type TypedResource } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { ExperimentRecord, TimelineEntry } from "../record.js";
import type { RunPorts } from "../run/ports.js";
import { type Change, changesOfEvent, changesOfLease, changesOfPod, changesOfSlice, containersOf } from "./changes.js";
import { LogFollower } from "./log-follower.js";
import { LogStore } from "./log-store.js";

const entriesMax = 20_000;
const followersMax = 200;

export interface JournalOptions {
  readonly ports: Pick<RunPorts, "client" | "clock" | "streamPath">;
  /** The one that subjects leave out. */
  readonly namespace: string;
  readonly covers: (namespace: string | undefined) => boolean;
  /** Gets the entries that have a code, without their time. */
  readonly onNotable: (entry: Omit<TimelineEntry, "atMs">) => void;
}

export class Journal {
  /** With the times of the wall clock. */
  readonly #entries: TimelineEntry[] = [];
  readonly #logs = new LogStore();
  /** By the pod's UID and the container's name. */
  readonly #followers = new Map<string, LogFollower>();
  readonly #unfollowed = new Set<string>();
  readonly #informers: InformerFactory;
  readonly #closed = new AbortController();
  readonly #sinceWallMs: number;
  #droppedEntries = 0;

  constructor(readonly options: JournalOptions) {
    const { client, clock } = options.ports;
    allowListeners(this.#closed.signal);
    this.#sinceWallMs = clock.wallMs();
    this.#informers = new InformerFactory({ client, clock, random: new SeededRandom(1) });
    const named = (kind: string, namespace?: string, name?: string): string => this.#subjectOf(kind, namespace, name);
    this.#watch(resources.pods, "change", changesOfPod, ({ metadata }) => named("pod", metadata?.namespace, metadata?.name));
    this.#watch(resources.leases, "change", changesOfLease, ({ metadata }) => named("lease", metadata?.namespace, metadata?.name));
    this.#watch(resources.endpointSlices, "change", changesOfSlice, ({ metadata }) =>
      named("service", metadata?.namespace, metadata?.labels?.["kubernetes.io/service-name"]),
    );
    this.#watch(resources.events, "event", changesOfEvent, ({ involvedObject: { kind = "", namespace, name } }) =>
      named(kind.toLowerCase(), namespace, name),
    );
    this.#informers.informer<corev1.Pod>(resources.pods).addHandler({
      onAdd: (pod) => this.#follow(pod),
      onUpdate: (_, pod) => this.#follow(pod),
      onDelete: (pod) => this.#unfollow(pod),
    });
    this.#informers.start();
  }

  /** With times since `startWallMs`. */
  read(startWallMs: number): Required<Pick<ExperimentRecord, "timeline" | "containerLogs" | "omissions">> {
    const { logs, omissions } = this.#logs.read(startWallMs);
    if (this.#droppedEntries > 0) omissions.push(`the oldest ${plural(this.#droppedEntries, "Event")} and changes`);
    if (this.#unfollowed.size > 0)
      omissions.push(`logs of ${plural(this.#unfollowed.size, "container")} beyond the ${followersMax} at a time`);
    return { timeline: this.#entries.map((entry) => ({ ...entry, atMs: entry.atMs - startWallMs })), containerLogs: logs, omissions };
  }

  close(): Promise<void> {
    this.#closed.abort();
    return this.#informers.close();
  }

  #subjectOf(kind: string, namespace: string | undefined, name: string | undefined): string {
    return [kind, ...(namespace && namespace !== this.options.namespace ? [namespace] : []), name].join("/");
  }

  #watch<T extends KubeObject>(
    resource: TypedResource<T>,
    source: "change" | "event",
    changesOf: (old: T | undefined, now: T | undefined) => Change[],
    subjectOf: (object: T) => string,
  ): void {
    const note = (object: T, old: T | undefined, now: T | undefined): void => {
      if (!this.options.covers(object.metadata?.namespace)) return;
      for (const change of changesOf(old, now)) {
        const entry = { subject: subjectOf(object), ...change, isFault: false, source };
        this.#entries.push({ atMs: this.options.ports.clock.wallMs(), ...entry });
        if (change.code !== undefined) this.options.onNotable(entry);
      }
      if (this.#entries.length > entriesMax) this.#droppedEntries += this.#entries.splice(0, entriesMax / 10).length;
    };
    this.#informers.informer<T>(resource).addHandler({
      onAdd: (object, isEarlier) => void (isEarlier || note(object, undefined, object)),
      onUpdate: (old, object) => note(object, old, object),
      onDelete: (object) => note(object, object, undefined),
    });
  }

  #follow(pod: corev1.Pod): void {
    const { clock, streamPath: stream } = this.options.ports;
    const { uid, namespace, name } = pod.metadata ?? {};
    if (stream === undefined || namespace === "kube-system" || !this.options.covers(namespace)) return;
    for (const status of containersOf(pod)) {
      const key = `${uid} ${status.name}`;
      const subject = `${this.#subjectOf("pod", namespace, name)}/${status.name}`;
      const path = `/api/v1/namespaces/${namespace}/pods/${name}/log?container=${status.name}`;
      const onLine = (wallMs: number, text: string): void => this.#logs.add(subject, wallMs, text);
      const sinceWallMs = this.#sinceWallMs;
      if (this.#followers.has(key)) this.#followers.get(key)?.update(status);
      else if (this.#followers.size >= followersMax) this.#unfollowed.add(key);
      else this.#followers.set(key, new LogFollower({ path, sinceWallMs, stream, onLine, clock, signal: this.#closed.signal }, status));
    }
  }

  #unfollow(pod: corev1.Pod): void {
    for (const { name } of [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]) {
      this.#followers.get(`${pod.metadata?.uid} ${name}`)?.update(undefined);
      this.#followers.delete(`${pod.metadata?.uid} ${name}`);
    }
  }
}
