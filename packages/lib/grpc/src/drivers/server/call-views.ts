// Calls of @grpc/grpc-js as the port has them. The library sees only encoded responses.
import { Metadata, type ServerReadableStream, type ServiceError, type sendUnaryData, status } from "@grpc/grpc-js";
import type { RpcCall, RpcDuplexStream, RpcFields, RpcMetadata, RpcPeer, RpcServerStream } from "../../port.js";
import { quotaBytesOf, writeQuotaBytes } from "./pipelined-call.js";

interface LibraryCall {
  readonly metadata: Metadata;
  readonly cancelled: boolean;
  sendMetadata(metadata: Metadata): void;
  // biome-ignore lint/suspicious/noExplicitAny: the library types its listeners by event, with `any` behind them.
  on(event: string, listener: (...values: any[]) => void): unknown;
}

/** What the library's writable and duplex streams have in common. */
interface LibraryStream extends LibraryCall {
  write(message: Buffer, onTaken: () => void): unknown;
  end(): unknown;
  emit(event: "error", error: ServiceError): unknown;
}

interface LibraryDuplex extends LibraryStream {
  pause(): unknown;
  resume(): unknown;
}

export interface StreamParts {
  readonly path: string;
  readonly peer: RpcPeer;
  readonly encode: (message: never) => Buffer;
  readonly toError: (error: unknown) => ServiceError;
  readonly done: (code: number) => void;
}

/** Metadata from names and values in turn. */
export class FieldList implements RpcMetadata {
  constructor(readonly fields: readonly string[]) {}

  get(name: string): string | undefined {
    for (let at = 0; at < this.fields.length; at += 2) if (this.fields[at] === name) return this.fields[at + 1];
    return undefined;
  }
}

export const textOf = (value: string | Buffer): string => (typeof value === "string" ? value : value.toString("base64"));

export class CallView implements RpcCall {
  #abort: AbortController | undefined;
  #metadata: RpcMetadata | undefined;
  /** The library reports every end as a cancellation, also that of a call that has been answered. */
  isAnswered = false;

  constructor(
    protected readonly call: LibraryCall,
    readonly path: string,
    readonly peer: RpcPeer,
  ) {}

  get metadata(): RpcMetadata {
    if (this.#metadata !== undefined) return this.#metadata;
    const fields: string[] = [];
    for (const [name, values] of Object.entries(this.call.metadata.toJSON())) for (const value of values) fields.push(name, textOf(value));
    return (this.#metadata = new FieldList(fields));
  }

  sendHeaders(fields: RpcFields): void {
    this.call.sendMetadata(metadataOf(fields));
  }

  get signal(): AbortSignal {
    if (this.#abort === undefined) {
      const abort = new AbortController();
      this.#abort = abort;
      if (this.call.cancelled) abort.abort();
      else this.call.on("cancelled", () => this.isAnswered || abort.abort());
    }
    return this.#abort.signal;
  }
}

export function metadataOf(fields: RpcFields = []): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of fields) metadata.add(name, value);
  return metadata;
}

export class StreamView<Response> extends CallView implements RpcServerStream<Response> {
  onDrain = (): void => {};
  onClose = (): void => {};
  /** By bytes: the library counts messages, whatever their size. */
  needsDrain = false;
  #queuedBytes = 0;
  #isOver = false;

  constructor(
    protected override readonly call: LibraryStream,
    private readonly parts: StreamParts,
  ) {
    super(call, parts.path, parts.peer);
    for (const event of ["cancelled", "close", "error"] as const) call.on(event, () => this.#over(status.CANCELLED));
  }

  write(message: Response): boolean {
    if (this.#isOver) return true;
    const bytes = this.parts.encode(message as never);
    const sizeBytes = quotaBytesOf(bytes);
    this.#queuedBytes += sizeBytes;
    this.needsDrain ||= this.#queuedBytes >= writeQuotaBytes;
    this.call.write(bytes, () => {
      this.#queuedBytes -= sizeBytes;
      if (this.#queuedBytes > 0 || !this.needsDrain || this.#isOver) return;
      this.needsDrain = false;
      this.onDrain();
    });
    return !this.needsDrain;
  }

  end(): void {
    if (this.#isOver) return;
    this.call.end();
    this.#over(status.OK);
  }

  fail(error: unknown): void {
    if (this.#isOver) return;
    const failure = this.parts.toError(error);
    this.#over(failure.code);
    // The library sends the status of an "error" event; a destroyed stream sends none, and leaves the client waiting.
    this.call.emit("error", failure);
  }

  protected get isOver(): boolean {
    return this.#isOver;
  }

  #over(code: number): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.parts.done(code);
    this.onClose();
  }
}

export class DuplexView<Request, Response> extends StreamView<Response> implements RpcDuplexStream<Request, Response> {
  onMessage = (_message: Request): void => {};
  onHalfClose = (): void => {};
  readonly pause: () => void;
  readonly resume: () => void;

  constructor(call: LibraryDuplex, parts: StreamParts) {
    super(call, parts);
    call.on("data", (message: Request) => {
      try {
        if (!this.isOver) this.onMessage(message);
      } catch (error) {
        this.fail(error);
      }
    });
    call.on("end", () => this.isOver || this.onHalfClose());
    this.pause = () => call.pause();
    this.resume = () => call.resume();
  }
}

/** A call where only the client streams, as if both did: the one answer leaves when the stream ends. */
export function uploadAsDuplex(call: ServerReadableStream<unknown, Buffer>, callback: sendUnaryData<Buffer>): LibraryDuplex {
  let answer: Buffer = Buffer.alloc(0);
  return {
    metadata: call.metadata,
    sendMetadata: (metadata) => call.sendMetadata(metadata),
    get cancelled() {
      return call.cancelled;
    },
    on: (event, listener) => call.on(event, listener as () => void),
    pause: () => call.pause(),
    resume: () => call.resume(),
    write: (message, onTaken) => {
      answer = message;
      process.nextTick(onTaken);
    },
    end: () => callback(null, answer),
    emit: (_event, error) => callback(error),
  };
}
