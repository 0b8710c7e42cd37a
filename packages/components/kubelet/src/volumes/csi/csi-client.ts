// The node service of a storage driver, as volumes need it. plugins/drivers/csi-client.ts has the one behind a socket.
import type { csi } from "@lenj/proto/plugins";
import type { Draft } from "../../cri/core/draft.js";

/** Upstream: csiTimeout. */
export const csiTimeoutMs = 120_000;

export type CSIAbility = "STAGE_UNSTAGE_VOLUME" | "GET_VOLUME_STATS" | "EXPAND_VOLUME" | "SINGLE_NODE_MULTI_WRITER" | "VOLUME_MOUNT_GROUP";

/** Calls reject with errors that describeCRIError() words as Go clients do. */
export interface CSIClient {
  abilities(signal: AbortSignal): Promise<ReadonlySet<CSIAbility>>;
  getInfo(signal: AbortSignal): Promise<csi.NodeGetInfoResponse>;
  stage(request: Draft<csi.NodeStageVolumeRequest>, signal: AbortSignal): Promise<void>;
  unstage(request: csi.NodeUnstageVolumeRequest, signal: AbortSignal): Promise<void>;
  publish(request: Draft<csi.NodePublishVolumeRequest>, signal: AbortSignal): Promise<void>;
  unpublish(request: csi.NodeUnpublishVolumeRequest, signal: AbortSignal): Promise<void>;
  measure(request: csi.NodeGetVolumeStatsRequest, signal: AbortSignal): Promise<csi.NodeGetVolumeStatsResponse>;
  expand(request: Draft<csi.NodeExpandVolumeRequest>, signal: AbortSignal): Promise<void>;
  close(): void;
}
