// The client's side of lenj.calls.v1.
//
// B1. It takes calls only after the server has accepted the stream. Another server, such as etcd, never gets one.
// B2. Each call that it took ends once, unless it is cancelled. When the stream breaks, those that had not left are unseen.
// B3. A call to a busy server waits for others, up to `gatherMs`: for the store, each batch costs a round of Raft and a sync on every member.
import { type Client, type ClientDuplexStream, status } from "@grpc/grpc-js";
import { BatchService, type Request, type Requests, type Response, type Responses } from "@lenj/proto/calls";
import { CallError, type CallHeaders } from "../../client-port.js";
import type { RpcStatus } from "../../port.js";
import { batchBytesMax, batchedCallsMax, batchedRequestBytesMax, queuedRequestBytesMax } from "../batch-limits.js";
import { BatchQueue } from "../batch-queue.js";

export type OnOutcome = (outcome: Buffer | CallError) => void;

/** A server counts as busy while it has this many calls, and more than are waiting here. */
const busyCallsMin = 4;
const gatherMs = 5;

const noBytes = Buffer.alloc(0);

export class BatchClient {
  readonly #stream: ClientDuplexStream<Requests, Responses>;
  readonly #calls = new Map<number, OnOutcome>();
  readonly #queue = new BatchQueue<Request>({
    batchBytesMax,
    isBusy: () => this.#isWriting || this.#isGathering(),
    send: (requests) => this.#write(requests),
  });
  #lastID = 0;
  #isWriting = false;
  #queuedCount = 0;
  #gathering: NodeJS.Timeout | "over" | undefined;
  #isOpen = false;
  #isLeaving = false;

  constructor(client: Client) {
    const { path, requestSerialize, responseDeserialize } = BatchService.exchange;
    this.#stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    this.#stream.on("metadata", () => {
      this.#isOpen = true;
    });
    this.#stream.on("data", ({ responses }: Responses) => {
      for (const response of responses) this.#settle(response.id, outcomeOf(response));
      this.#queue.flush();
    });
    this.#stream.on("error", () => {});
    this.#stream.on("status", ({ details }: RpcStatus) => {
      this.#isLeaving = true;
      // The status may precede the last responses.
      setImmediate(() => this.#onEnd(details));
    });
  }

  /** Returns how to cancel the call, or undefined if it has to be an ordinary one. */
  start(path: string, message: Buffer, headers: CallHeaders, onOutcome: OnOutcome): (() => void) | undefined {
    if (!this.#isOpen || this.#isLeaving || this.#calls.size >= batchedCallsMax) return undefined;
    const metadata = headers.flat();
    const sizeBytes = metadata.reduce((sum, text) => sum + text.length, message.length);
    if (sizeBytes > batchedRequestBytesMax || this.#queue.waitingBytes > queuedRequestBytesMax) return undefined;
    const id = (this.#lastID = (this.#lastID + 1) >>> 0);
    this.#calls.set(id, onOutcome);
    this.#queuedCount += 1;
    this.#queue.push({ id, path, metadata, message }, sizeBytes);
    return () => {
      if (!this.#calls.delete(id)) return;
      this.#queue.push({ id, path: "", metadata: [], message: noBytes }, 0);
      this.#cancelWhenDone();
    };
  }

  /** Takes no more calls, and ends the stream after the last response. */
  leave(): void {
    this.#isLeaving = true;
    this.#cancelWhenDone();
  }

  #isGathering(): boolean {
    const sentCount = this.#calls.size - this.#queuedCount;
    if (this.#gathering === "over" || sentCount < busyCallsMin || sentCount <= this.#queuedCount) return false;
    this.#gathering ??= setTimeout(() => {
      this.#gathering = "over";
      this.#queue.flush();
    }, gatherMs);
    return true;
  }

  #write(requests: Request[]): void {
    this.#queuedCount -= requests.filter(({ path }) => path !== "").length;
    if (this.#gathering !== "over") clearTimeout(this.#gathering);
    this.#gathering = undefined;
    this.#isWriting = true;
    this.#stream.write({ requests }, () => {
      this.#isWriting = false;
      this.#queue.flush();
    });
  }

  #settle(id: number, outcome: Buffer | CallError): void {
    const onOutcome = this.#calls.get(id);
    this.#calls.delete(id);
    onOutcome?.(outcome);
    this.#cancelWhenDone();
  }

  #cancelWhenDone(): void {
    if (!this.#isLeaving || this.#calls.size > 0) return;
    this.#queue.clear();
    this.#stream.cancel();
  }

  #onEnd(details: string): void {
    const unsent = new Set(this.#queue.clear().map(({ id }) => id));
    for (const id of [...this.#calls.keys()]) this.#settle(id, new CallError(status.UNAVAILABLE, details, unsent.has(id)));
  }
}

function outcomeOf({ code, details, trailers, message }: Response): Buffer | CallError {
  if (code === status.OK) return message;
  const binary = new Map<string, Buffer>();
  for (let at = 0; at + 1 < trailers.length; at += 2)
    if (trailers[at]?.endsWith("-bin")) binary.set(trailers[at] as string, Buffer.from(trailers[at + 1] as string, "base64"));
  return new CallError(code, details, false, binary);
}
