// What a kubelet tells its lab about the volumes of pods, as JSON over HTTP, so that a power-off can drop their unsynced writes.

/** On the node. A node outside a lab has none. */
export const volumeSocket = "/run/lenj/volumes.sock";

export interface VolumeUse {
  readonly podUID: string;
  readonly namespace: string;
  /** "pvc/NAMESPACE/NAME", or "pod/NAMESPACE/NAME/VOLUME". */
  readonly name: string;
  /** The volume's directory on the node, without symbolic links. */
  readonly path: string;
  /** The pod's own directory for it, at which the lab may mount a volatile view of `path`. */
  readonly target: string;
  readonly isWritable: boolean;
  /** Its PersistentVolume asks to be volatile. */
  readonly isVolatile: boolean;
  /** Why it cannot be volatile. */
  readonly obstacle?: string | undefined;
}

export type VolumeMessage =
  | ({ readonly type: "use" } & VolumeUse)
  | { readonly type: "release"; readonly podUID: string }
  /** From an io-fault. `path` leads to an open file, through the lab's /proc. */
  | { readonly type: "failWriteback"; readonly path: string; readonly errno: number };

export interface VolumeResponse {
  readonly isMounted?: boolean;
  /** Absent if the file had no unsynced data, or is not on a volatile volume. */
  readonly droppedBytes?: number | undefined;
  readonly error?: string;
}
