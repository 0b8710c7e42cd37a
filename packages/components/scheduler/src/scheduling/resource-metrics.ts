// What every pod asks for and may take, for Prometheus. Source: pkg/scheduler/metrics/resources.

import { Gauge, Registry } from "@lenj/component-base/metrics";
import type { corev1 } from "@lenj/proto/k8s";
import { podLimits, podRequests, type ResourceAmounts } from "@lenj/scheduler-framework";

/** `pods` is asked at each look; those that have ended take nothing. */
export function createResourceMetrics(pods: () => readonly corev1.Pod[]): Registry {
  const registry = new Registry();
  const gauge = (name: string, help: string, amountsOf: (pod: corev1.Pod) => ResourceAmounts): void =>
    void new Gauge({
      name,
      help,
      registers: [registry],
      labelNames: ["namespace", "pod", "node", "scheduler", "priority", "resource", "unit"],
      collect() {
        this.reset();
        for (const pod of pods()) {
          const { metadata, spec, status } = pod;
          if (spec?.nodeName && (status?.phase === "Succeeded" || status?.phase === "Failed")) continue;
          const about = {
            namespace: metadata?.namespace ?? "",
            pod: metadata?.name ?? "",
            node: spec?.nodeName ?? "",
            scheduler: spec?.schedulerName ?? "",
            priority: spec?.priority === undefined ? "" : String(spec.priority),
          };
          for (const [resource, unit, value] of amountsIn(amountsOf(pod))) if (value !== 0) this.set({ ...about, resource, unit }, value);
        }
      },
    });
  gauge(
    "kube_pod_resource_request",
    "Resources requested by workloads on the cluster, broken down by pod.",
    (pod) => podRequests(pod).actual,
  );
  gauge("kube_pod_resource_limit", "Resources limit for workloads on the cluster, broken down by pod.", podLimits);
  return registry;
}

function amountsIn({ milliCPU, memoryBytes, ephemeralBytes, scalars }: ResourceAmounts): [resource: string, unit: string, value: number][] {
  const unitOf = (name: string): string =>
    name.startsWith("hugepages-") ? "bytes" : name.startsWith("attachable-volumes-") ? "integer" : "";
  return [
    ["cpu", "cores", milliCPU / 1_000],
    ["memory", "bytes", memoryBytes],
    ["ephemeral-storage", "bytes", ephemeralBytes],
    ...[...scalars].map(([name, value]): [string, string, number] => [name, unitOf(name), value]),
  ];
}
