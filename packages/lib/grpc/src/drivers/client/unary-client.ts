// Concurrent unary calls to one server: in batches where the server has them, and otherwise as ordinary calls.
//
// U1. A call fails with CallError exactly when its server said so, its time is over, it was cancelled, or its connection ended.
// U2. Time is that of the client's clock. The server learns of its end by a cancellation.
// U3. Who retires the client loses no call: those under way go on to their end, and new ones fail as unseen.
import { type Client, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { CallError, type CallHeaders, type ConnectionOptions, type UnaryCaller, type UnaryCallOptions } from "../../client-port.js";
import { BatchClient, type OnOutcome } from "./batch-client.js";
import { codeOf, isNeverSent } from "./call-failure.js";
import { asBytes, Connection } from "./connection.js";

/** Connects at the first call. */
export function createUnaryClient(options: ConnectionOptions): UnaryCaller {
  return new UnaryClient(options);
}

class UnaryClient implements UnaryCaller {
  readonly #connection: Connection;
  #batches: BatchClient | undefined;
  /** For each call under way, what stops it. */
  readonly #calls = new Set<(code: number, details: string) => void>();
  /** Set once it is retired. */
  #onDone: (() => void) | undefined;
  #isClosed = false;

  constructor(private readonly options: ConnectionOptions) {
    this.#connection = new Connection(options, {}, () => {
      this.#batches?.leave();
      this.#batches = undefined;
    });
  }

  call(path: string, message: Buffer, { timeoutMs, signal, headers = [], hasLargeResponse }: UnaryCallOptions): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#onDone !== undefined) throw new CallError(status.UNAVAILABLE, "switched to another server", true);
      if (this.#isClosed) throw new CallError(status.CANCELLED, "closed", true);
      if (signal?.aborted) throw new CallError(status.CANCELLED, "Cancelled on client", true);
      if (timeoutMs <= 0) throw new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", true);
      const onOutcome: OnOutcome = (outcome) => {
        if (!this.#calls.delete(stop)) return;
        timer.cancel();
        signal?.removeEventListener("abort", onAbort);
        if (outcome instanceof CallError) reject(outcome);
        else resolve(outcome);
        this.#closeWhenDone();
      };
      const stop = (code: number, details: string): void => {
        cancel();
        onOutcome(new CallError(code, details, false));
      };
      const onAbort = (): void => stop(status.CANCELLED, "Cancelled on client");
      const { client } = this.#connection;
      this.#batches ??= new BatchClient(client);
      const batched = hasLargeResponse === true ? undefined : this.#batches.start(path, message, headers, onOutcome);
      const cancel = batched ?? startOrdinaryCall(client, path, message, headers, onOutcome);
      const timer = this.options.clock.after(timeoutMs, () => stop(status.DEADLINE_EXCEEDED, "Deadline exceeded"));
      this.#calls.add(stop);
      signal?.addEventListener("abort", onAbort);
    });
  }

  retire(onDone: () => void): void {
    this.#onDone = onDone;
    this.#closeWhenDone();
  }

  close(): void {
    this.#isClosed = true;
    for (const stop of this.#calls) stop(status.CANCELLED, "closed");
    this.#batches?.leave();
    this.#connection.close();
  }

  #closeWhenDone(): void {
    if (this.#onDone === undefined || this.#isClosed || this.#calls.size > 0) return;
    this.close();
    this.#onDone();
  }
}

/** Returns how to cancel it. */
function startOrdinaryCall(client: Client, path: string, message: Buffer, headers: CallHeaders, onOutcome: OnOutcome): () => void {
  const metadata = new Metadata();
  for (const [name, value] of headers) metadata.add(name, name.endsWith("-bin") ? Buffer.from(value, "base64") : value);
  const call = client.makeUnaryRequest(path, asBytes, asBytes, message, metadata, (error, response) =>
    onOutcome(error === null ? (response as Buffer) : callErrorOf(error)),
  );
  return () => call.cancel();
}

function callErrorOf(error: ServiceError): CallError {
  const binary = Object.entries(error.metadata.getMap()).filter((entry): entry is [string, Buffer] => typeof entry[1] !== "string");
  return new CallError(codeOf(error), error.details, isNeverSent(error), new Map(binary));
}
