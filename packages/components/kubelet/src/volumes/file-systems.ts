// Persistent volumes that the kubelet mounts itself.

export interface FileSystemVolume {
  readonly path: string;
  /** "limited": a directory whose capacity is a limit, and whose data is in a file beside it. */
  readonly kind: "device" | "limited" | "directory";
  readonly fsType: string;
  readonly sizeBytes: number;
  readonly mountOptions: readonly string[];
  readonly group: VolumeGroup | undefined;
}

/** Who is to own what is on a volume. */
export interface VolumeGroup {
  readonly id: number;
  /** False: only where its root is another's. */
  readonly always: boolean;
}

export interface FileSystems {
  /** Makes the file system where there is none. Does nothing when `target` is mounted. Resolves with its group if another pod kept that from changing. */
  mount(volume: FileSystemVolume, target: string): Promise<number | undefined>;
  /** To its size. One that is mounted anywhere grows only where the kubelet has CAP_SYS_RESOURCE; rejects otherwise. */
  grow(volume: FileSystemVolume): Promise<void>;
}
