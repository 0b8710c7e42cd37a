// What a kind of volume has to be able to do, and the place that volumes are made in. drivers/ has both for a host,
// @lenj/fake-nodes for a node that has no disk.
import type { IDCounts } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { DownwardFacts } from "../pods/core/env/field-ref.js";
import type { AcquireVolume, PodVolumesPort, ReadyVolume } from "../pods/pod-ports.js";
import type { VolumePluginName } from "./core/plan.js";

export interface VolumeRequest {
  readonly volume: corev1.Volume;
  readonly facts: DownwardFacts;
  /** The volume's own place below the pod's directory; its parent exists. */
  readonly directory: string;
  readonly signal: AbortSignal;
  /** Undefined: a PersistentVolume may be used at once. */
  readonly acquire?: AcquireVolume | undefined;
  /** The pod has the volume already. */
  readonly isRefresh?: boolean;
}

export interface VolumePlugin {
  /** The volume if an earlier kubelet finished setting it up; undefined: it has to be set up. */
  find(request: VolumeRequest): Promise<ReadyVolume | undefined>;
  /**
   * Makes the volume, or brings its content up to date.
   * A kill at any time leaves something that `find` does not take for finished, or that is.
   */
  setUp(request: VolumeRequest): Promise<ReadyVolume>;
}

export interface VolumePlace extends Omit<PodVolumesPort, "prepare"> {
  /** The user and group IDs that can own files. */
  readonly idCounts?: IDCounts;
  readonly plugins: Readonly<Record<VolumePluginName, VolumePlugin>>;
  /** Host path of a pod's volumes. */
  directoryOf(uid: string): string;
  /** Makes the directory that `path` is to lie in. */
  makeParent(path: string): Promise<void>;
}
