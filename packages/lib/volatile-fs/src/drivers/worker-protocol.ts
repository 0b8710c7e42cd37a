// What a volume and its worker thread tell each other.
import type { MessagePort } from "node:worker_threads";
import type { Loss, LossMode } from "../core/disk-cache.js";
import type { ByteRange } from "../core/unsynced-file.js";
import type { Response } from "./file-system.js";
import type { MsyncCall } from "./msync.js";

export interface WorkerOptions {
  readonly directory: string;
  /** The descriptor of /dev/fuse. */
  readonly device: number;
  /** A name in the root that no listing shows. The worker blocks in a read, so it takes its commands at a statfs of this file. */
  readonly sentinel: string;
  readonly port: MessagePort;
}

export type Command =
  | { readonly type: "dirtied" | "syncAll" | "halt" | "release" | "close" }
  | { readonly type: "drained"; readonly writeback: number }
  | { readonly type: "cut"; readonly seed: number; readonly mode: LossMode | undefined }
  /** If the file has unsynced data, its writebacks fail until `drop`. */
  | { readonly type: "fail"; readonly inode: bigint; readonly errno: number }
  | { readonly type: "drop"; readonly inode: bigint };

/** Sent before the reply to an fsync. It gets no notice. */
export interface Synced {
  readonly type: "synced";
  readonly unique: bigint;
  readonly tookMs: number;
  /** Of an msync. */
  readonly range?: ByteRange | undefined;
}

export interface Outcome {
  readonly loss?: Loss;
  readonly isDirty?: boolean;
  /** Absent if no writeback has failed. */
  readonly droppedBytes?: number;
}

export type Notice =
  | ({ readonly type: "fsync"; readonly unique: bigint; readonly msync: MsyncCall | undefined } & NonNullable<Response["sync"]>)
  | { readonly type: "writeback" }
  | { readonly type: "drain"; readonly writeback: number }
  | ({ readonly type: "done" } & Outcome);
