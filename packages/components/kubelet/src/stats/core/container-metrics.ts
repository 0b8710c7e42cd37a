// /metrics/cadvisor: the container_* and machine_* metrics that common dashboards and alerts use.
// A pod's own cgroup has an empty `container` label, the host's root the id "/". Source: google/cadvisor metrics/prometheus.go,
// labels as pkg/kubelet/server/server.go gives them.
import { type MetricFamily, type Sample, sample } from "./exposition.js";
import type { CPUUsage, GroupCounters, LinkUsage, MemoryUsage, NodeUsage, PodUsage } from "./usage.js";

/** One cgroup with the labels of its series. */
interface Group {
  readonly labels: Readonly<Record<string, string>>;
  readonly startedAtMs: number;
  readonly cpu?: CPUUsage | undefined;
  readonly memory?: MemoryUsage | undefined;
  readonly links: readonly LinkUsage[];
  readonly counters: GroupCounters;
  readonly writtenBytes?: number | undefined;
  readonly limits?: { readonly milliCPU: number; readonly memoryBytes: number } | undefined;
}

type Read = (group: Group) => number | undefined;
type Series = readonly [name: string, type: MetricFamily["type"], help: string, read: Read, labels?: Readonly<Record<string, string>>];

/** Microseconds of the kernel's usual scheduling period, in which limits of the CPU are counted. */
const periodMicroSeconds = 100_000;

const groupSeries: readonly Series[] = [
  ["container_cpu_usage_seconds_total", "counter", "Cumulative cpu time consumed in seconds.", cpuSeconds, { cpu: "total" }],
  ["container_cpu_user_seconds_total", "counter", "Cumulative user cpu time consumed in seconds.", (g) => g.counters.userSeconds],
  ["container_cpu_system_seconds_total", "counter", "Cumulative system cpu time consumed in seconds.", (g) => g.counters.systemSeconds],
  ["container_cpu_cfs_periods_total", "counter", "Number of elapsed enforcement period intervals.", (g) => g.counters.periods],
  ["container_cpu_cfs_throttled_periods_total", "counter", "Number of throttled period intervals.", (g) => g.counters.throttledPeriods],
  [
    "container_cpu_cfs_throttled_seconds_total",
    "counter",
    "Total time duration the container has been throttled.",
    (g) => g.counters.throttledSeconds,
  ],
  ["container_memory_usage_bytes", "gauge", "Current memory usage in bytes, including all memory.", (g) => g.memory?.usageBytes],
  ["container_memory_working_set_bytes", "gauge", "Current working set in bytes.", (g) => g.memory?.workingSetBytes],
  ["container_memory_rss", "gauge", "Size of RSS in bytes.", (g) => g.memory?.rssBytes],
  ["container_memory_cache", "gauge", "Number of bytes of page cache memory.", (g) => g.counters.cacheBytes],
  ["container_memory_mapped_file", "gauge", "Size of memory mapped files in bytes.", (g) => g.counters.mappedFileBytes],
  ["container_memory_swap", "gauge", "Container swap usage in bytes.", (g) => g.counters.swapBytes],
  ["container_oom_events_total", "counter", "Count of out of memory events observed for the container", (g) => g.counters.oomKills],
  ["container_fs_usage_bytes", "gauge", "Number of bytes that are consumed by the container on this filesystem.", (g) => g.writtenBytes],
  ["container_fs_reads_bytes_total", "counter", "Cumulative count of bytes read", (g) => g.counters.readBytes],
  ["container_fs_writes_bytes_total", "counter", "Cumulative count of bytes written", (g) => g.counters.writtenBytes],
  ["container_fs_reads_total", "counter", "Cumulative count of reads completed", (g) => g.counters.reads],
  ["container_fs_writes_total", "counter", "Cumulative count of writes completed", (g) => g.counters.writes],
  ["container_start_time_seconds", "gauge", "Start time of the container since unix epoch in seconds.", startSeconds],
  [
    "container_spec_cpu_period",
    "gauge",
    "CPU period of the container.",
    (g) => (cpuQuota(g) === undefined ? undefined : periodMicroSeconds),
  ],
  ["container_spec_cpu_quota", "gauge", "CPU quota of the container.", cpuQuota],
  ["container_spec_memory_limit_bytes", "gauge", "Memory limit for the container.", (g) => g.limits?.memoryBytes],
];

const linkSeries: readonly (readonly [name: string, help: string, read: (link: LinkUsage) => number | undefined])[] = [
  ["container_network_receive_bytes_total", "Cumulative count of bytes received", (link) => link.rxBytes],
  ["container_network_receive_packets_total", "Cumulative count of packets received", (link) => link.rxPackets],
  ["container_network_receive_packets_dropped_total", "Cumulative count of packets dropped while receiving", (link) => link.rxDropped],
  ["container_network_receive_errors_total", "Cumulative count of errors encountered while receiving", (link) => link.rxErrors],
  ["container_network_transmit_bytes_total", "Cumulative count of bytes transmitted", (link) => link.txBytes],
  ["container_network_transmit_packets_total", "Cumulative count of packets transmitted", (link) => link.txPackets],
  ["container_network_transmit_packets_dropped_total", "Cumulative count of packets dropped while transmitting", (link) => link.txDropped],
  ["container_network_transmit_errors_total", "Cumulative count of errors encountered while transmitting", (link) => link.txErrors],
];

export function containerMetrics(node: NodeUsage, pods: readonly PodUsage[], nowMs: number): MetricFamily[] {
  const groups = [rootGroup(node), ...pods.flatMap(groupsOf)];
  return [
    ...groupSeries.map(([name, type, help, read, extra]) => ({
      name,
      type,
      help,
      samples: groups.flatMap((group): Sample[] => sample(read(group), { ...group.labels, ...extra })),
    })),
    ...linkSeries.map(([name, help, read]) => ({
      name,
      type: "counter" as const,
      help,
      samples: groups.flatMap((group) => group.links.flatMap((link) => sample(read(link), { ...group.labels, interface: link.name }))),
    })),
    {
      name: "container_last_seen",
      type: "gauge",
      help: "Last time a container was seen by the exporter",
      samples: groups.flatMap(({ labels }) => sample(Math.floor(nowMs / 1000), labels)),
    },
    { name: "machine_cpu_cores", type: "gauge", help: "Number of logical CPU cores.", samples: sample(node.cores) },
    { name: "machine_memory_bytes", type: "gauge", help: "Amount of memory installed on the machine.", samples: sample(node.memoryBytes) },
  ];
}

function rootGroup(node: NodeUsage): Group {
  return {
    labels: { id: "/", name: "", image: "", namespace: "", pod: "", container: "" },
    startedAtMs: node.bootedAtMs,
    cpu: node.cpu,
    memory: node.memory,
    links: node.links,
    counters: {},
  };
}

function groupsOf(pod: PodUsage): Group[] {
  const { namespace, name } = pod;
  return [
    {
      labels: { id: pod.cgroup, name: pod.sandboxID, image: "", namespace, pod: name, container: "" },
      startedAtMs: pod.startedAtMs,
      cpu: pod.cpu,
      memory: pod.memory,
      links: pod.links,
      counters: {},
    },
    ...pod.containers.map((container) => ({
      labels: {
        id: container.cgroup,
        name: container.id,
        image: container.image,
        namespace,
        pod: name,
        container: container.name,
      },
      startedAtMs: container.startedAtMs,
      cpu: container.cpu,
      memory: container.memory,
      links: [],
      counters: container.group,
      writtenBytes: container.rootfs?.usedBytes,
      limits: container.limits,
    })),
  ];
}

function cpuSeconds({ cpu }: Group): number | undefined {
  return cpu === undefined ? undefined : cpu.totalNanoSeconds / 1e9;
}

function startSeconds({ startedAtMs }: Group): number | undefined {
  return startedAtMs === 0 ? undefined : Math.floor(startedAtMs / 1000);
}

function cpuQuota({ limits }: Group): number | undefined {
  return limits === undefined || limits.milliCPU === 0 ? undefined : (limits.milliCPU * periodMicroSeconds) / 1000;
}
