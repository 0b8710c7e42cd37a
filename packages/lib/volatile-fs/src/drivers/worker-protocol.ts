// What a volume and its worker thread tell each other.
import type { MessagePort } from "node:worker_threads";
import type { Loss, LossMode } from "../core/disk-cache.js";
import type { Response } from "./file-system.js";

export interface WorkerOptions {
  readonly directory: string;
  /** The descriptor of /dev/fuse. */
  readonly device: number;
  /** A name in the root that no listing shows. The worker blocks in a read, so it takes its commands at a statfs of this file. */
  readonly sentinel: string;
  readonly port: MessagePort;
}

export type Command =
  | { readonly type: "dirtied" | "syncAll" | "halt" | "close" }
  | { readonly type: "cut"; readonly seed: number; readonly mode: LossMode | undefined };

export type Notice =
  | ({ readonly type: "fsync"; readonly unique: bigint } & NonNullable<Response["sync"]>)
  | { readonly type: "writeback" }
  | { readonly type: "done"; readonly loss?: Loss };
