// /metrics/resource: what metrics-server reads. Source: pkg/kubelet/metrics/collectors/resource_metrics.go.
import { type MetricFamily, sample } from "./exposition.js";
import type { NodeUsage, PodUsage } from "./usage.js";

/** `failed`: a measurement is missing, which collectors want to know. */
export function resourceMetrics(node: NodeUsage, pods: readonly PodUsage[], failed: boolean): MetricFamily[] {
  const ofPods = (read: (pod: PodUsage) => number | undefined) =>
    pods.flatMap((pod) => sample(read(pod), { namespace: pod.namespace, pod: pod.name }));
  const ofContainers = (read: (container: PodUsage["containers"][number]) => number | undefined) =>
    pods.flatMap((pod) =>
      pod.containers.flatMap((container) =>
        sample(read(container), { container: container.name, namespace: pod.namespace, pod: pod.name }),
      ),
    );
  return [
    {
      name: "container_cpu_usage_seconds_total",
      help: "Cumulative cpu time consumed by the container in core-seconds",
      type: "counter",
      samples: ofContainers(({ cpu }) => seconds(cpu?.totalNanoSeconds)),
    },
    {
      name: "container_memory_working_set_bytes",
      help: "Current working set of the container in bytes",
      type: "gauge",
      samples: ofContainers(({ memory }) => memory?.workingSetBytes),
    },
    {
      name: "container_start_time_seconds",
      help: "Start time of the container since unix epoch in seconds",
      type: "gauge",
      samples: ofContainers(({ startedAtMs }) => (startedAtMs === 0 ? undefined : startedAtMs / 1000)),
    },
    {
      name: "container_swap_usage_bytes",
      help: "Current amount of the container swap usage in bytes",
      type: "gauge",
      samples: ofContainers(({ group }) => group.swapBytes),
    },
    {
      name: "node_cpu_usage_seconds_total",
      help: "Cumulative cpu time consumed by the node in core-seconds",
      type: "counter",
      samples: sample(seconds(node.cpu.totalNanoSeconds)),
    },
    {
      name: "node_memory_working_set_bytes",
      help: "Current working set of the node in bytes",
      type: "gauge",
      samples: sample(node.memory.workingSetBytes),
    },
    {
      name: "pod_cpu_usage_seconds_total",
      help: "Cumulative cpu time consumed by the pod in core-seconds",
      type: "counter",
      samples: ofPods(({ cpu }) => seconds(cpu?.totalNanoSeconds)),
    },
    {
      name: "pod_memory_working_set_bytes",
      help: "Current working set of the pod in bytes",
      type: "gauge",
      samples: ofPods(({ memory }) => memory?.workingSetBytes),
    },
    {
      name: "resource_scrape_error",
      help: "1 if there was an error while getting container metrics, 0 otherwise",
      type: "gauge",
      samples: sample(failed ? 1 : 0),
    },
  ];
}

function seconds(nanoSeconds: number | undefined): number | undefined {
  return nanoSeconds === undefined ? undefined : nanoSeconds / 1e9;
}
