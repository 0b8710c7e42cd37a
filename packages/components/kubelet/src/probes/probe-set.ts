// The probes of all pods: a timer and a state machine each.
//
// Owns:  the timers and the state machines (core/probe-worker.ts).
// Q1. One probe of a container runs at a time; a slow one delays its next, not others.
// Q2. `onChange` is called after the new verdict can be read, also when a tick first finds that its container has exited.
// Q3. A probe runs only at its period, counted from the pod's first sync: an initial delay lasts until the next tick. Only a readiness
//     probe ticks as soon as its container has started and at each sync while it is unready, and counts from then.
// Source: pkg/kubelet/prober/worker.go, UpdatePodStatus in prober_manager.go.

import type { Clock, Logger, Random, Timer } from "@lenj/base";
import { getOrInsert } from "@lenj/base";
import { lastingContainers } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import type { PodProbes } from "../pods/pod-ports.js";
import { ProbeCounts, type ProbedPod } from "./core/probe-counts.js";
import { type ProbeKind, type ProbeSubject, type ProbeVerdict, ProbeWorker, probeDefaults } from "./core/probe-worker.js";
import type { Prober } from "./prober.js";

export interface ProbeSetOptions {
  readonly probe: Prober;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The container as it is now, or undefined while there is none. */
  readonly subject: (uid: string, containerName: string, kind: ProbeKind) => ProbeSubject | undefined;
  readonly podIP: (uid: string) => string;
  readonly onChange: (uid: string) => void;
  readonly onUnhealthy: (uid: string, containerName: string, reason: string, message: string) => void;
}

interface Running {
  readonly pod: ProbedPod;
  readonly worker: ProbeWorker;
  readonly container: corev1.Container;
  timer: Timer | undefined;
  /** The container whose start last triggered it (Q3). */
  triggeredID?: string;
  tickedID?: string | undefined;
  busy: boolean;
  closed: boolean;
}

const kinds: readonly (readonly [ProbeKind, "livenessProbe" | "readinessProbe" | "startupProbe"])[] = [
  ["liveness", "livenessProbe"],
  ["readiness", "readinessProbe"],
  ["startup", "startupProbe"],
];

export class ProbeSet implements PodProbes {
  readonly #pods = new Map<string, Map<string, Running>>();
  /** "<uid>/<container>". */
  readonly #held = new Set<string>();
  readonly counts = new ProbeCounts();

  constructor(readonly options: ProbeSetOptions) {}

  addPod(uid: string, pod: corev1.Pod): void {
    const running = getOrInsert(this.#pods, uid, () => new Map<string, Running>());
    for (const container of lastingContainers(pod)) {
      for (const [kind, field] of kinds) {
        const probe = container[field];
        const key = `${container.name}/${kind}`;
        if (probe === undefined || running.has(key)) continue;
        const { name = "", namespace = "" } = pod.metadata ?? {};
        const entry: Running = {
          pod: { uid, name, namespace },
          worker: new ProbeWorker(kind, probe),
          container,
          timer: undefined,
          busy: false,
          closed: false,
        };
        running.set(key, entry);
        // After a restart of the kubelet, the probes of running containers are spread.
        const isKnown = this.#subject(uid, entry) !== undefined;
        this.#schedule(uid, entry, isKnown ? this.options.random.next() * Math.min(1_000, periodMs(probe)) : periodMs(probe));
      }
    }
  }

  removePod(uid: string): void {
    for (const entry of this.#pods.get(uid)?.values() ?? []) {
      entry.closed = true;
      entry.timer?.cancel();
    }
    this.#pods.delete(uid);
    this.counts.forget(uid);
  }

  verdict(uid: string, containerName: string, kind: ProbeKind, containerID: string): ProbeVerdict {
    return this.#pods.get(uid)?.get(`${containerName}/${kind}`)?.worker.verdict(containerID) ?? "unknown";
  }

  poke(uid: string, isNewSync = false): void {
    for (const entry of this.#pods.get(uid)?.values() ?? []) {
      const subject = this.#subject(uid, entry);
      if (subject === undefined) continue;
      // Before the caller reports: a container that passed under the kubelet before this one is ready still.
      if (entry.worker.verdict(subject.containerID) === "unknown") entry.worker.tick(subject, this.options.clock.wallMs());
      // Q3.
      if (entry.worker.kind !== "readiness" || !subject.running || !subject.started) continue;
      const isUnready = entry.worker.verdict(subject.containerID) !== "success";
      if (subject.containerID === entry.triggeredID && !(isNewSync && isUnready)) continue;
      entry.triggeredID = subject.containerID;
      this.#schedule(uid, entry, 0);
    }
  }

  hold(uid: string, containerName: string): () => void {
    this.#held.add(`${uid}/${containerName}`);
    return () => this.#held.delete(`${uid}/${containerName}`);
  }

  close(): void {
    for (const uid of [...this.#pods.keys()]) this.removePod(uid);
  }

  #schedule(uid: string, entry: Running, delayMs: number): void {
    if (entry.closed || entry.busy) return;
    entry.timer?.cancel();
    entry.timer = this.options.clock.after(delayMs, () => this.#tick(uid, entry));
  }

  #subject(uid: string, { container, worker }: Running): ProbeSubject | undefined {
    return this.#held.has(`${uid}/${container.name}`) ? undefined : this.options.subject(uid, container.name, worker.kind);
  }

  #tick(uid: string, entry: Running): void {
    const { clock } = this.options;
    const subject = this.#subject(uid, entry);
    const before = subject && entry.worker.verdict(subject.containerID);
    const tick = entry.worker.tick(subject, clock.wallMs());
    const isNews =
      subject !== undefined && (subject.containerID !== entry.tickedID || entry.worker.verdict(subject.containerID) !== before);
    entry.tickedID = subject?.containerID;
    if (isNews && !subject.running) this.options.onChange(uid);
    if (tick.verb === "wait") {
      this.#schedule(uid, entry, periodMs(entry.worker.probe));
      return;
    }
    entry.busy = true;
    const startedMs = clock.monotonicMs();
    // A prober does not reject.
    void this.#probe(uid, entry, tick.containerID).finally(() => {
      entry.busy = false;
      this.#schedule(uid, entry, Math.max(periodMs(entry.worker.probe) - (clock.monotonicMs() - startedMs), 10));
    });
  }

  async #probe(uid: string, entry: Running, containerID: string): Promise<void> {
    const { worker, container } = entry;
    const timeoutMs = (worker.probe.timeoutSeconds ?? probeDefaults.timeoutSeconds) * 1000;
    const outcome = await this.options.probe(worker.probe, { containerID, container, podIP: this.options.podIP(uid) }, timeoutMs);
    if (entry.closed) return;
    if (outcome.result !== "error")
      this.counts.add(entry.pod, container.name, worker.kind, outcome.result === "failure" ? "failed" : "successful");
    if (outcome.result !== "success") {
      const name = `${worker.kind.charAt(0).toUpperCase()}${worker.kind.slice(1)}`;
      const verb = { warning: "warning", failure: "failed", error: `errored and resulted in ${outcome.state ?? "unknown"} state` }[
        outcome.result
      ];
      this.options.onUnhealthy(
        uid,
        container.name,
        outcome.result === "warning" ? "ProbeWarning" : "Unhealthy",
        `${name} probe ${verb}: ${outcome.output}`,
      );
    }
    // Upstream treats a probe that could not be made as no outcome at all.
    if (outcome.result === "error") return;
    if (worker.onOutcome(containerID, outcome.result !== "failure")) this.options.onChange(uid);
  }
}

function periodMs(probe: corev1.Probe): number {
  return (probe.periodSeconds ?? probeDefaults.periodSeconds) * 1000;
}
