// Fetches a snapshot from a running member into a file. Upstream: client/v3/snapshot.
import { createHash, randomBytes } from "node:crypto";
import { rmSync, statSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { renameDurably } from "@lenj/base/durable";
import { etcdserverpb } from "@lenj/proto/etcd";
import { StoreError } from "../core/errors.js";
import { SnapshotFile } from "./backup/snapshot-file.js";
import { authenticate, channelOf, type EndpointAccess } from "./endpoint-channel.js";

export interface SnapshotDownloadOptions extends EndpointAccess {
  /** `host:port`, or a URL. */
  readonly endpoint: string;
  readonly path: string;
  readonly signal: AbortSignal;
}

/**
 * Writes a new temporary file and renames it to `path` once all of it is on disk. Returns the server's version.
 * Throws CONFIG_INVALID if that would replace anything but an earlier snapshot or an empty file.
 */
export async function downloadSnapshot(options: SnapshotDownloadOptions): Promise<string> {
  await checkReplaceable(options.path);
  const part = `${options.path}.${randomBytes(4).toString("hex")}.part`;
  const client = new etcdserverpb.MaintenanceClient(...channelOf(options.endpoint, options));
  const file = await open(part, "wx", 0o600);
  try {
    const call = client.snapshot({}, await authenticate(options.endpoint, options));
    const cancel = (): void => call.cancel();
    options.signal.addEventListener("abort", cancel);
    try {
      const version = await receive(call as AsyncIterable<etcdserverpb.SnapshotResponse>, file);
      await file.sync();
      renameDurably(part, options.path);
      return version;
    } finally {
      options.signal.removeEventListener("abort", cancel);
    }
  } catch (error) {
    rmSync(part, { force: true });
    throw error;
  } finally {
    await file.close();
    client.close();
  }
}

async function checkReplaceable(path: string): Promise<void> {
  const existing = statSync(path, { throwIfNoEntry: false });
  if (existing === undefined || (existing.isFile() && (existing.size === 0 || (await SnapshotFile.isSnapshot(path))))) return;
  throw new StoreError(
    "CONFIG_INVALID",
    `Cannot save the snapshot: ${path} exists and is not a snapshot. Remove it or choose another path`,
  );
}

/** The last message holds the SHA-256 of those before; a stream that was cut off has none. */
async function receive(call: AsyncIterable<etcdserverpb.SnapshotResponse>, file: FileHandle): Promise<string> {
  const hash = createHash("sha256");
  let version = "";
  let last: Buffer = Buffer.alloc(0);
  for await (const response of call) {
    hash.update(last);
    last = response.blob;
    version = response.version;
    await file.appendFile(response.blob);
  }
  if (!hash.digest().equals(last))
    throw new StoreError("DATA_DAMAGED", "Cannot save snapshot: the received data does not match its sha256");
  return version;
}
