// What the node and its pods use, as measured at one moment. Filled by stats/drivers, shown by the documents beside this file.
// A value that the host or the runtime does not report is undefined and omitted from every document.

export interface CPUUsage {
  readonly atMs: number;
  readonly totalNanoSeconds: number;
  /** Average over the last interval between two measurements. */
  readonly nanoCores?: number | undefined;
}

export interface MemoryUsage {
  readonly atMs: number;
  readonly usageBytes?: number | undefined;
  readonly workingSetBytes?: number | undefined;
  /** Up to the limit; absent without one. */
  readonly availableBytes?: number | undefined;
  readonly rssBytes?: number | undefined;
  readonly pageFaults?: number | undefined;
  readonly majorPageFaults?: number | undefined;
}

export interface LinkUsage {
  readonly name: string;
  readonly rxBytes: number;
  readonly rxPackets?: number | undefined;
  readonly rxErrors: number;
  readonly rxDropped?: number | undefined;
  readonly txBytes: number;
  readonly txPackets?: number | undefined;
  readonly txErrors: number;
  readonly txDropped?: number | undefined;
}

export interface FileSystemUsage {
  readonly atMs: number;
  readonly capacityBytes?: number | undefined;
  readonly availableBytes?: number | undefined;
  readonly usedBytes?: number | undefined;
  readonly inodes?: number | undefined;
  readonly inodesFree?: number | undefined;
  readonly inodesUsed?: number | undefined;
}

/** Counters that only a cgroup's own files hold. */
export interface GroupCounters {
  readonly userSeconds?: number | undefined;
  readonly systemSeconds?: number | undefined;
  readonly periods?: number | undefined;
  readonly throttledPeriods?: number | undefined;
  readonly throttledSeconds?: number | undefined;
  readonly cacheBytes?: number | undefined;
  readonly swapBytes?: number | undefined;
  readonly mappedFileBytes?: number | undefined;
  readonly oomKills?: number | undefined;
  readonly readBytes?: number | undefined;
  readonly writtenBytes?: number | undefined;
  readonly reads?: number | undefined;
  readonly writes?: number | undefined;
}

export interface ContainerUsage {
  readonly id: string;
  readonly name: string;
  readonly image: string;
  readonly startedAtMs: number;
  readonly cpu?: CPUUsage | undefined;
  readonly memory?: MemoryUsage | undefined;
  readonly rootfs?: FileSystemUsage | undefined;
  readonly logs?: FileSystemUsage | undefined;
  /** The container's control group. */
  readonly cgroup: string;
  readonly group: GroupCounters;
  readonly limits: { readonly milliCPU: number; readonly memoryBytes: number };
}

/** A volume as one pod has it. */
export interface VolumeUsage extends FileSystemUsage {
  /** The pod's name for it. */
  readonly name: string;
  readonly isEphemeralStorage?: boolean;
  readonly claim?: { readonly namespace: string; readonly name: string };
}

export interface PodUsage {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
  readonly sandboxID: string;
  readonly cgroup: string;
  readonly startedAtMs: number;
  readonly cpu?: CPUUsage | undefined;
  readonly memory?: MemoryUsage | undefined;
  readonly links: readonly LinkUsage[];
  readonly processCount?: number | undefined;
  readonly containers: readonly ContainerUsage[];
  readonly volumes?: readonly VolumeUsage[];
}

export interface NodeUsage {
  readonly name: string;
  readonly bootedAtMs: number;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly cpu: CPUUsage;
  readonly memory: MemoryUsage;
  /** The kubelet's own process. */
  readonly kubelet?: { readonly startedAtMs: number; readonly cpu: CPUUsage; readonly memory: MemoryUsage } | undefined;
  readonly links: readonly LinkUsage[];
  /** Name of the link that holds the default route, or of the first one. */
  readonly defaultLink: string | undefined;
  readonly fs: FileSystemUsage | undefined;
  readonly imageFs: FileSystemUsage | undefined;
  readonly processes: { readonly count: number; readonly max: number } | undefined;
}
