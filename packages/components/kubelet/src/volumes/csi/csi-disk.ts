// What is kept on the node's disk of volumes of storage drivers, so that a later kubelet can take them down.
import type { CSISource } from "../core/csi/source.js";

export type StagedVolume = Pick<CSISource, "driver" | "volumeHandle" | "specName" | "isBlock">;

export interface PublishedVolume extends StagedVolume {
  readonly uid: string;
  /** Where the driver shows it to the pod. */
  readonly target: string;
}

/** Directories and records are those of upstream's kubelet, which can take over a node, and leave one. */
export interface CSIDisk {
  stagingPath(source: StagedVolume): string;
  targetPath(source: Pick<CSISource, "specName" | "isBlock">, uid: string): string;
  /** It is there, with all that was to be done to it. */
  isSetUp(target: string): Promise<boolean>;
  /** From now on it counts as set up. */
  finish(target: string): Promise<void>;
  /** Makes the directory to stage into, and remembers whose it is. */
  prepareStaging(source: CSISource): Promise<void>;
  /** Makes the directory that the driver makes the target in, and remembers whose it is. */
  preparePublishing(source: CSISource, uid: string): Promise<void>;
  /** Of one pod, or of all. */
  published(uid?: string): Promise<readonly PublishedVolume[]>;
  /** All that have a directory to stage into. */
  staged(): Promise<readonly StagedVolume[]>;
  hasStaged(volume: StagedVolume): Promise<boolean>;
  forgetPublished(volume: PublishedVolume): Promise<void>;
  forgetStaged(volume: StagedVolume): Promise<void>;
  /** Gives everything in the volume to the group. `always` false: only where the volume's own directory is not the group's yet. */
  giveToGroup(path: string, group: number, always: boolean): Promise<void>;
}
