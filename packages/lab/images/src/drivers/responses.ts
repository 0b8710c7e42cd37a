// The responses that the lab's mirror and its local registry have in common.

import { statSync } from "node:fs";
import { open } from "node:fs/promises";
import type { ServerResponse } from "node:http";
import { messageOf } from "@lenj/base";
import { DistributionError } from "../local-registry/protocol.js";

const chunkBytesMax = 1024 * 1024;

/** Sends a blob or a manifest, or the single range that the request asks for. */
export function sendBlob(response: ServerResponse, file: string, digest: string, mediaType = "application/octet-stream"): void {
  const size = statSync(file, { throwIfNoEntry: false })?.size;
  if (size === undefined) return sendError(response, 404, "BLOB_UNKNOWN", "blob unknown to registry");
  const range = parseRange(response.req.headers.range ?? "", size);
  if (range !== undefined && range.start > range.end)
    return sendError(response.setHeader("content-range", `bytes */${size}`), 416, "SIZE_INVALID", "the range is outside the blob");
  response.writeHead(range === undefined ? 200 : 206, {
    "content-type": mediaType,
    "content-length": range === undefined ? size : range.end - range.start + 1,
    "docker-content-digest": digest,
    "accept-ranges": "bytes",
    "x-content-type-options": "nosniff",
    ...(range === undefined ? {} : { "content-range": `bytes ${range.start}-${range.end}/${size}` }),
  });
  if (response.req.method === "HEAD") response.end();
  else sendFile(response, file, range ?? { start: 0, end: size - 1 }).catch(() => response.destroy());
}

/** Reuses one buffer. A read stream allocates each chunk, which costs more than sending it. */
async function sendFile(response: ServerResponse, file: string, { start, end }: { start: number; end: number }): Promise<void> {
  const buffer = Buffer.allocUnsafe(Math.min(chunkBytesMax, end + 1 - start));
  // A write to a closed connection does not always call back.
  const closed = new Promise((resolve) => response.once("close", resolve));
  const handle = await open(file);
  try {
    for (let position = start; position <= end && !response.destroyed;) {
      const { bytesRead } = await handle.read(buffer, 0, Math.min(buffer.length, end + 1 - position), position);
      if (bytesRead === 0) throw new Error(`${file} was truncated`);
      await Promise.race([closed, new Promise((resolve) => response.write(buffer.subarray(0, bytesRead), resolve))]);
      position += bytesRead;
    }
    response.end();
  } finally {
    await handle.close();
  }
}

/** RFC 9110, 14.1.2. Several ranges get the whole blob, which it allows. */
function parseRange(header: string, size: number): { start: number; end: number } | undefined {
  const [, first, last] = /^bytes=(\d+)?-(\d+)?$/.exec(header) ?? [];
  if (first !== undefined) return { start: Number(first), end: Math.min(Number(last ?? size), size - 1) };
  return last === undefined ? undefined : { start: Math.max(size - Number(last), 0), end: size - 1 };
}

export function sendError(response: ServerResponse, status: number, code: string, message: string): void {
  // containerd shows only the status line of a failed request, so the message is there too.
  const reason = message.replace(/[^\x20-\x7e]/g, "?").slice(0, 1_000);
  response.writeHead(status, reason, { "content-type": "application/json" }).end(JSON.stringify({ errors: [{ code, message }] }));
}

/** Reports what a handler has thrown. */
export function sendFailure(response: ServerResponse, error: unknown): void {
  if (response.headersSent) response.destroy();
  else if (error instanceof DistributionError) sendError(response, error.status, error.code, error.message);
  else sendError(response, error instanceof RangeError ? 400 : 500, "UNKNOWN", messageOf(error));
}
