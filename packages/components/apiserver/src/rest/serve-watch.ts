import { newNotAcceptable } from "@lenj/apimachinery";
import { parseListOptions } from "../core/list-options.js";
import type { WatchItem } from "../core/watch-cache.js";
import type { ResourceRequest } from "../handlers/handler-context.js";
import { watchObjects } from "../handlers/watch.js";
import { createWatchEncoder } from "./encode-watch.js";
import { includeObjectOf, isExpected, representationFor, statusOf } from "./respond.js";

/** Streams a watch. Headers go out at once, so that clients know that the watch stands before anything happens. */
export async function serveWatch({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  if (representation.encoding === "yaml")
    throw newNotAcceptable(["application/json;stream=watch", "application/vnd.kubernetes.protobuf;stream=watch"]);
  const take = (item: WatchItem): boolean => {
    if (stream.hasRoom?.() !== true || representation.transform.as === "PartialObjectMetadataList") return false;
    try {
      // It fails only if the client leaves before the event is out, which also ends the loop.
      write(encoder.event(item)).catch(() => {});
      return true;
    } catch {
      // The loop meets the same trouble, and tells the client.
      return false;
    }
  };
  // Under the old paths below /watch/, the options are those of a list.
  const items = watchObjects(context, call, parseListOptions(exchange.query), take);
  const encoder = createWatchEncoder({
    declaration,
    representation,
    includeObject: representation.transform.as === "Table" ? includeObjectOf(exchange) : "Metadata",
    codec: context.codec,
    nowMs: answer.nowMs,
  });
  const stream = exchange.startStream(200, { "content-type": encoder.contentType });
  const write = (event: Uint8Array): Promise<void> => stream.write(stream.keepsMessages ? event.subarray(encoder.lengthBytes) : event);
  try {
    for await (const item of items) {
      // Upstream finds out only at the first event that it has no such form.
      if (representation.transform.as === "PartialObjectMetadataList") break;
      await write(encoder.event(item));
    }
    stream.end();
  } catch (error) {
    if (call.signal.aborted) {
      stream.end();
      return;
    }
    if (!isExpected(error)) context.logger.error("Watch failed", { resource: declaration.plural, auditID: call.auditID, error });
    await write(encoder.error(statusOf(error))).catch(() => {
      // The client is gone, so nobody is there to be told.
    });
    stream.end();
  }
}
