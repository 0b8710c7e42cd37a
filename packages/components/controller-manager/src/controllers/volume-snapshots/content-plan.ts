// What is behind a snapshot: a copy of the volume's folder, which is gone before the content goes. Pure.

import { formatTime } from "@lenj/apimachinery";
import type { Plan } from "@lenj/controller-runtime";
import { changed } from "../../core/changed.js";
import { contentProtection, lookAgainMs, snapshotResources, type VolumeSnapshotContent } from "./kinds.js";

export interface ObservedContent {
  readonly object: VolumeSnapshotContent;
  /** What the folder is called, once it is complete. */
  readonly handle: string | undefined;
  /** Why there is none. */
  readonly problem: string | undefined;
  /** It is to go, but its snapshot is not. */
  readonly isInUse?: boolean;
  /** Of the volume. */
  readonly sizeBytes: number | undefined;
  readonly nowMs: number;
}

/** The folder is to be removed, if it goes with the content at all, and then the content may go. */
export function isToEnd({ metadata }: VolumeSnapshotContent): boolean {
  return metadata?.deletionTimestamp !== undefined && (metadata.finalizers ?? []).includes(contentProtection);
}

export function planContent({ object: content, handle, problem, isInUse, sizeBytes, nowMs }: ObservedContent): Plan {
  const { metadata, status } = content;
  if (isInUse === true) return { requeueAfterMs: lookAgainMs };
  if (metadata?.deletionTimestamp !== undefined) {
    const finalizers = (metadata.finalizers ?? []).filter((finalizer) => finalizer !== contentProtection);
    const object = changed(content, { metadata: { finalizers } });
    return {
      actions: [{ verb: "update", resource: snapshotResources.contents, object, because: "its directory was deleted or is retained" }],
    };
  }
  if (problem !== undefined) {
    const message = `Failed to create snapshot: ${problem}`;
    return {
      events: [{ type: "Warning", reason: "SnapshotCreationFailed", message }],
      status: () => ({ ...status, readyToUse: false, error: { message, time: status?.error?.time ?? formatTime(nowMs) } }),
      problem,
    };
  }
  return {
    status: () => ({
      snapshotHandle: handle,
      readyToUse: true,
      creationTime: status?.creationTime ?? nowMs * 1e6,
      ...(sizeBytes !== undefined && { restoreSize: sizeBytes }),
    }),
  };
}
