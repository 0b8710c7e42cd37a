// Probe result counters for /metrics/probes. Upstream: pkg/kubelet/prober/prober_manager.go.
//
// Owns:  a count per pod, container, kind and result; it goes with its pod.
import { getOrInsert } from "@lenj/base";
import type { MetricFamily } from "../../stats/core/exposition.js";
import type { ProbeKind } from "./probe-worker.js";

export type ProbeResult = "successful" | "failed";

export interface ProbedPod {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
}

export class ProbeCounts {
  readonly #pods = new Map<string, Map<string, { readonly labels: Readonly<Record<string, string>>; value: number }>>();

  add(pod: ProbedPod, container: string, kind: ProbeKind, result: ProbeResult): void {
    const counts = getOrInsert(this.#pods, pod.uid, () => new Map());
    const key = `${container}/${kind}/${result}`;
    const entry = counts.get(key) ?? {
      labels: {
        probe_type: `${kind.charAt(0).toUpperCase()}${kind.slice(1)}`,
        result,
        container,
        pod: pod.name,
        namespace: pod.namespace,
        pod_uid: pod.uid,
      },
      value: 0,
    };
    entry.value += 1;
    counts.set(key, entry);
  }

  forget(uid: string): void {
    this.#pods.delete(uid);
  }

  metrics(): MetricFamily[] {
    return [
      {
        name: "prober_probe_total",
        help: "Cumulative number of a liveness, readiness or startup probe for a container by result.",
        type: "counter",
        samples: [...this.#pods.values()].flatMap((counts) => [...counts.values()].map(({ labels, value }) => ({ labels, value }))),
      },
    ];
  }
}
