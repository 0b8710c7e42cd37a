// Persistent volumes whose file system the kubelet makes and mounts itself.

export interface FileSystemVolume {
  /** A block device; or else a folder whose capacity is a limit, and whose data is in a file beside it. */
  readonly path: string;
  readonly isDevice: boolean;
  readonly fsType: string;
  readonly sizeBytes: number;
  readonly mountOptions: readonly string[];
  /** Who is to own what is on it. `always` false: only where its root is another's. */
  readonly group: { readonly id: number; readonly always: boolean } | undefined;
}

export interface FileSystems {
  /** Makes the file system where there is none. Does nothing when `target` is mounted. */
  mount(volume: FileSystemVolume, target: string): Promise<void>;
  /** To its size. One that is mounted anywhere grows only where the kubelet has CAP_SYS_RESOURCE; rejects otherwise. */
  grow(volume: FileSystemVolume): Promise<void>;
}
