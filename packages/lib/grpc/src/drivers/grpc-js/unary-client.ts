// UnaryCaller on @grpc/grpc-js.
import { type Client, type ClientUnaryCall, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { CallError, type ConnectionOptions, type UnaryCaller, type UnaryCallOptions } from "../../client-port.js";
import { asBytes, dial, isNeverSent } from "./channel.js";

export class GrpcJsUnaryClient implements UnaryCaller {
  /** By user agent, which grpc-js sets for a whole channel. */
  readonly #clients = new Map<string, Client>();
  readonly #calls = new Set<ClientUnaryCall>();
  /** Set once it is retired. */
  #onDone: (() => void) | undefined;
  #isClosed = false;

  constructor(private readonly options: ConnectionOptions) {}

  call(path: string, message: Buffer, { timeoutMs, signal, headers = [] }: UnaryCallOptions): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#onDone !== undefined) throw new CallError(status.UNAVAILABLE, "switched to another server", true);
      if (this.#isClosed) throw new CallError(status.CANCELLED, "closed", true);
      if (timeoutMs <= 0) throw new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", true);
      const metadata = new Metadata();
      let userAgent = "lenj";
      for (const [name, value] of headers) {
        if (name === "user-agent") userAgent = value;
        else metadata.add(name, name.endsWith("-bin") ? Buffer.from(value, "base64") : value);
      }
      const onAbort = (): void => call.cancel();
      const onResponse = (error: ServiceError | null, response?: Buffer): void => {
        signal?.removeEventListener("abort", onAbort);
        this.#calls.delete(call);
        this.#closeWhenDone();
        if (error === null) resolve(response as Buffer);
        else reject(callErrorOf(error));
      };
      const deadline = Date.now() + timeoutMs;
      const call = this.#clientFor(userAgent).makeUnaryRequest(path, asBytes, asBytes, message, metadata, { deadline }, onResponse);
      this.#calls.add(call);
      signal?.addEventListener("abort", onAbort, { once: true });
    });
  }

  retire(onDone: () => void): void {
    this.#onDone = onDone;
    this.#closeWhenDone();
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.cancel();
    for (const client of this.#clients.values()) client.close();
  }

  #closeWhenDone(): void {
    if (this.#onDone === undefined || this.#isClosed || this.#calls.size > 0) return;
    this.close();
    this.#onDone();
  }

  #clientFor(userAgent: string): Client {
    const known = this.#clients.get(userAgent);
    if (known !== undefined) return known;
    // A failed channel rejects calls until its backoff ends. Replacing it lets the next call connect at once.
    const client = dial(this.options, { "grpc.primary_user_agent": userAgent }, () => {
      this.#clients.delete(userAgent);
      // Deferred, so that the waiting calls fail with the cause first.
      setImmediate(() => client.close());
    });
    this.#clients.set(userAgent, client);
    return client;
  }
}

function callErrorOf({ code, details, metadata }: ServiceError): CallError {
  const binary = Object.entries(metadata.getMap()).filter((entry): entry is [string, Buffer] => typeof entry[1] !== "string");
  return new CallError(code, details, code === status.UNAVAILABLE && isNeverSent(details), new Map(binary));
}
