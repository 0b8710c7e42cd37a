// The kubelet_* metrics that common dashboards and alerts use. Source: pkg/kubelet/metrics/metrics.go.
//
// Owns:  the metrics. Callers update counters and histograms; gauges are computed at each scrape.
import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import type { PodRuntimeState } from "../../cri/core/runtime-state.js";
import type { EndedContainer } from "../../pods/core/terminated-containers.js";
import type { VolumeUsage } from "../../stats/core/usage.js";

export interface PresentState {
  readonly nodeName: string;
  readonly version: string;
  readonly pods: () => readonly PodRuntimeState[];
  /** Pods this node is to run. */
  readonly desiredPods: () => number;
  /** The volumes of those pods. */
  readonly volumes?: () => readonly { readonly plugin: string; readonly isReady: boolean }[];
  /** Wall time of the last complete listing of the runtime, in seconds. */
  readonly lastListSeconds: () => number | undefined;
}

/** Upstream's for calls of the runtime. */
const runtimeBuckets = Array.from({ length: 14 }, (_, step) => 0.005 * 2.5 ** step);

const volumeSeries = [
  ["capacity_bytes", "capacityBytes", "Capacity in bytes of the volume"],
  ["available_bytes", "availableBytes", "Number of available bytes in the volume"],
  ["used_bytes", "usedBytes", "Number of used bytes in the volume"],
  ["inodes", "inodes", "Maximum number of inodes in the volume"],
  ["inodes_free", "inodesFree", "Number of free inodes in the volume"],
  ["inodes_used", "inodesUsed", "Number of used inodes in the volume"],
] as const;

export class KubeletMetrics {
  readonly #operations: Counter<"operation_type">;
  readonly #operationErrors: Counter<"operation_type">;
  readonly #operationSeconds: Histogram<"operation_type">;
  readonly #startedPods: Counter;
  readonly #startedPodErrors: Counter<"message">;
  readonly #endedContainers: Counter<"container_type" | "exit_code" | "reason">;
  readonly #listSeconds: Histogram;
  readonly #listIntervals: Histogram;
  readonly #syncSeconds: Histogram<"operation_type">;
  readonly #startSeconds: Histogram;
  readonly #evictions: Counter<"eviction_signal">;
  readonly #storageSeconds: Histogram<"volume_plugin" | "operation_name" | "status" | "migrated">;
  #lastListMs: number | undefined;

  constructor(readonly registry: Registry) {
    const registers = [registry];
    const labelNames = ["operation_type"] as const;
    this.#operations = new Counter({
      name: "kubelet_runtime_operations_total",
      help: "Cumulative number of runtime operations by operation type.",
      labelNames,
      registers,
    });
    this.#operationErrors = new Counter({
      name: "kubelet_runtime_operations_errors_total",
      help: "Cumulative number of runtime operation errors by operation type.",
      labelNames,
      registers,
    });
    this.#operationSeconds = new Histogram({
      name: "kubelet_runtime_operations_duration_seconds",
      help: "Duration in seconds of runtime operations. Broken down by operation type.",
      labelNames,
      buckets: runtimeBuckets,
      registers,
    });
    this.#startedPods = new Counter({ name: "kubelet_started_pods_total", help: "Cumulative number of pods started", registers });
    this.#startedPodErrors = new Counter({
      name: "kubelet_started_pods_errors_total",
      help: "Cumulative number of errors when starting pods",
      labelNames: ["message"],
      registers,
    });
    this.#endedContainers = new Counter({
      name: "kubelet_terminated_containers_total",
      help: "Cumulative number of terminated containers, by type, exit code and reason.",
      labelNames: ["container_type", "exit_code", "reason"],
      registers,
    });
    this.#listSeconds = new Histogram({
      name: "kubelet_pleg_relist_duration_seconds",
      help: "Duration in seconds for relisting pods in PLEG.",
      registers,
    });
    this.#listIntervals = new Histogram({
      name: "kubelet_pleg_relist_interval_seconds",
      help: "Interval in seconds between relisting in PLEG.",
      registers,
    });
    this.#syncSeconds = new Histogram({
      name: "kubelet_pod_worker_duration_seconds",
      help: "Duration in seconds to sync a single pod. Broken down by operation type.",
      labelNames,
      registers,
    });
    this.#startSeconds = new Histogram({
      name: "kubelet_pod_start_duration_seconds",
      help: "Seconds from first seeing a pod until it was running.",
      buckets: [0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 180, 240, 300, 360, 480, 600, 900, 1_200, 1_800, 2_700, 3_600],
      registers,
    });
    this.#evictions = new Counter({
      name: "kubelet_evictions",
      help: "Evicted pods, by eviction signal.",
      labelNames: ["eviction_signal"],
      registers,
    });
    this.#storageSeconds = new Histogram({
      name: "storage_operation_duration_seconds",
      help: "Duration in seconds of setting up a volume.",
      labelNames: ["volume_plugin", "operation_name", "status", "migrated"],
      buckets: [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600],
      registers,
    });
  }

  /** Series that are read off the present. Call once. */
  show(present: PresentState): void {
    const gauge = (name: string, help: string, read: (gauge: Gauge) => void, labelNames: string[] = []): void => {
      new Gauge({
        name,
        help,
        labelNames,
        registers: [this.registry],
        collect() {
          this.reset();
          read(this);
        },
      });
    };
    gauge("kubelet_node_name", "The node's name. The count is always 1.", (it) => it.set({ node: present.nodeName }, 1), ["node"]);
    gauge("kubelet_running_pods", "Number of pods that have a running pod sandbox", (it) =>
      it.set(present.pods().filter(({ sandboxes }) => sandboxes.some(({ ready }) => ready)).length),
    );
    gauge(
      "kubelet_running_containers",
      "Number of containers currently running",
      (it) => {
        for (const { containers } of present.pods()) for (const { state } of containers) it.inc({ container_state: state }, 1);
      },
      ["container_state"],
    );
    gauge("kubelet_desired_pods", "The number of pods the kubelet is being instructed to run.", (it) => it.set(present.desiredPods()));
    gauge(
      "volume_manager_total_volumes",
      "Number of volumes in the desired and in the actual state.",
      (it) => {
        for (const { plugin, isReady } of present.volumes?.() ?? []) {
          it.inc({ plugin_name: `kubernetes.io/${plugin}`, state: "desired_state_of_world" }, 1);
          if (isReady) it.inc({ plugin_name: `kubernetes.io/${plugin}`, state: "actual_state_of_world" }, 1);
        }
      },
      ["plugin_name", "state"],
    );
    gauge("kubelet_pleg_last_seen_seconds", "Timestamp in seconds when PLEG was last seen active.", (it) => {
      const seconds = present.lastListSeconds();
      if (seconds !== undefined) it.set(seconds);
    });
    const [major = "", minor = ""] = present.version.replace(/^v/, "").split(".");
    gauge(
      "kubernetes_build_info",
      "A metric with a constant '1' value labeled by major, minor, git version and platform.",
      (it) => it.set({ major, minor, git_version: present.version, platform: `${process.platform}/${process.arch}` }, 1),
      ["major", "minor", "git_version", "platform"],
    );
  }

  /** How full claims are, measured once for all series of a scrape. Call once. */
  showVolumes(measure: () => Promise<readonly VolumeUsage[]>): void {
    let running: Promise<readonly VolumeUsage[]> | undefined;
    const shared = (): Promise<readonly VolumeUsage[]> => {
      running ??= measure().finally(() => (running = undefined));
      return running;
    };
    for (const [suffix, field, help] of volumeSeries) {
      new Gauge({
        name: `kubelet_volume_stats_${suffix}`,
        help,
        labelNames: ["namespace", "persistentvolumeclaim"],
        registers: [this.registry],
        async collect() {
          const usage = await shared();
          this.reset();
          for (const { claim, [field]: amount } of usage)
            if (claim !== undefined && amount !== undefined)
              this.set({ namespace: claim.namespace, persistentvolumeclaim: claim.name }, amount);
        },
      });
    }
  }

  /** A call of the runtime interface ended. `method`: "RunPodSandbox". */
  onRuntimeCall(method: string, seconds: number, error: string | undefined): void {
    const labels = { operation_type: operationType(method) };
    this.#operations.inc(labels);
    this.#operationSeconds.observe(labels, seconds);
    if (error !== undefined) this.#operationErrors.inc(labels);
    if (method !== "RunPodSandbox") return;
    this.#startedPods.inc();
    if (error !== undefined) this.#startedPodErrors.inc({ message: "CreatePodSandboxError" });
  }

  /** The runtime was listed; both times are monotonic. */
  onListed(startedMs: number, endedMs: number): void {
    this.#listSeconds.observe((endedMs - startedMs) / 1000);
    if (this.#lastListMs !== undefined) this.#listIntervals.observe((endedMs - this.#lastListMs) / 1000);
    this.#lastListMs = endedMs;
  }

  onContainerEnded({ type, exitCode, reason }: EndedContainer): void {
    this.#endedContainers.inc({ container_type: type, exit_code: exitCode, reason });
  }

  onPodStarted(seconds: number): void {
    this.#startSeconds.observe(seconds);
  }

  onEvicted(signal: string): void {
    this.#evictions.inc({ eviction_signal: signal });
  }

  /** Returns the function to call when the setup ends. */
  onVolumeSetUp(plugin: string): (isSuccess: boolean) => void {
    const end = this.#storageSeconds.startTimer({
      volume_plugin: `kubernetes.io/${plugin}`,
      operation_name: "volume_mount",
      migrated: "false",
    });
    return (isSuccess) => void end({ status: isSuccess ? "success" : "fail-unknown" });
  }

  onPodSynced(operation: string, seconds: number): void {
    this.#syncSeconds.observe({ operation_type: operation }, seconds);
  }
}

/** "RunPodSandbox" → "run_podsandbox", as upstream names them. */
export function operationType(method: string): string {
  if (method === "UpdateContainerResources") return "update_container";
  return method
    .replace("PodSandbox", "Podsandbox")
    .replace(/(?!^)[A-Z]/g, (letter) => `_${letter}`)
    .toLowerCase();
}
