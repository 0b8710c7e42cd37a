// The server's side of lenj.calls.v1: unary calls that arrive in batches on one stream.
//
// B1. A handler sees what it would see of an ordinary call. Its signal aborts when the call is cancelled or the stream ends.
// B2. No request is read while responses wait for a client that does not read.
import { status } from "@grpc/grpc-js";
import type { Request, Requests, Response, Responses } from "@lenj/proto/calls";
import type { RpcCall, RpcDuplexStream, RpcMetadata, RpcPeer, RpcStatus } from "../../port.js";
import { batchBytesMax, batchedCallsMax } from "../batch-limits.js";
import { BatchQueue } from "../batch-queue.js";
import { FieldList, textOf } from "./call-views.js";

/** The encoded response, or the status of a failure. */
export type Outcome = Buffer | RpcStatus;

const noBytes = Buffer.alloc(0);

class BatchedCall implements RpcCall {
  readonly #abort = new AbortController();

  constructor(
    readonly path: string,
    readonly metadata: RpcMetadata,
    readonly peer: RpcPeer,
  ) {}

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  cancel(): void {
    this.#abort.abort();
  }
}

/** `serve` never rejects. */
export function serveBatches(
  stream: RpcDuplexStream<Requests, Responses>,
  serve: (message: Buffer, call: RpcCall) => Promise<Outcome>,
): void {
  const calls = new Map<number, BatchedCall>();
  const queue = new BatchQueue<Response>({
    batchBytesMax,
    isBusy: () => stream.needsDrain,
    send: (responses) => {
      if (!stream.write({ responses })) stream.pause();
    },
  });
  const start = ({ id, path, metadata, message }: Request): void => {
    const call = new BatchedCall(path, new FieldList(metadata.concat(stream.metadata.fields)), stream.peer);
    calls.set(id, call);
    void serve(message, call).then((outcome) => {
      if (calls.get(id) !== call) return;
      calls.delete(id);
      const response = responseOf(id, outcome);
      queue.push(response, response.message.length);
    });
  };
  stream.onMessage = ({ requests }) => {
    for (const request of requests) {
      calls.get(request.id)?.cancel();
      calls.delete(request.id);
      if (request.path === "") continue;
      if (calls.size < batchedCallsMax) start(request);
      else return stream.fail({ code: status.RESOURCE_EXHAUSTED, details: `more than ${batchedCallsMax} unanswered calls on one stream` });
    }
  };
  stream.onDrain = () => {
    stream.resume();
    queue.flush();
  };
  stream.onHalfClose = () => stream.end();
  stream.onClose = () => {
    for (const call of calls.values()) call.cancel();
    calls.clear();
  };
  stream.sendHeaders?.([]);
}

function responseOf(id: number, outcome: Outcome): Response {
  if (outcome instanceof Uint8Array) return { id, code: status.OK, details: "", trailers: [], message: outcome };
  const { code, details, fields = [] } = outcome;
  return { id, code, details, trailers: fields.flatMap(([name, value]) => [name, textOf(value)]), message: noBytes };
}
