// The real etcd client, on the lab's network instead of gRPC.
import { BoundedQueue, delay, startDeadline } from "@lenj/base";
import { concatBytes } from "@lenj/base/bytes";
import { type EtcdClient, EtcdError, etcdErrorFromStatus } from "@lenj/etcd-client";
import { assembleEtcdClient, type Streams, status } from "@lenj/etcd-client/assembly";
import { CallError, type RpcCall, type RpcDuplexStream, type RpcMethod, type UnaryCaller, type UnaryCallOptions } from "@lenj/grpc";
import { etcdserverpb } from "@lenj/proto/etcd";
import { toGrpcStatus } from "@lenj/store/core";
import { Connection, latencyMs, PacketWire } from "@lenj/virtual-world";
import type { Handler } from "@lenj/virtual-world/store";
import type { Incarnation } from "../kernel/incarnation.js";
import { members, type StoreHost } from "./store-host.js";

export const storeEndpoints = members.map(({ clientUrls }) => clientUrls[0]);

export function connectStore(client: Incarnation, stores: readonly StoreHost[], endpoints: readonly string[] = storeEndpoints): EtcdClient {
  for (const url of endpoints) storeAt(stores, url);
  return assembleEtcdClient({ endpoints }, client.clock, (url) => {
    const channel = new StoreChannel(client, storeAt(stores, url));
    // The streams share the connection of the calls, and close with it.
    return { calls: channel, streams: { open: channel.open, close: () => {} } };
  });
}

/** A database file that etcd can restore, followed by its SHA-256. Default: from the first member that responds. */
export function saveBackup(client: Incarnation, stores: readonly StoreHost[], endpoint?: string): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const store = endpoint === undefined ? stores.find((one) => one.process.isResponsive) : storeAt(stores, endpoint);
    if (store === undefined) throw new EtcdError("UNAVAILABLE", "No store member is responding");
    const channel = new StoreChannel(client, store);
    const blobs: Uint8Array[] = [];
    channel.open(etcdserverpb.MaintenanceService.snapshot, {
      onMessage: ({ blob }) => void blobs.push(blob),
      onEnd: (error) => {
        channel.close();
        if (error === undefined) resolve(concatBytes(blobs));
        else reject(etcdErrorFromStatus(error.code, error.details));
      },
    });
  });
}

function storeAt(stores: readonly StoreHost[], url: string): StoreHost {
  const store = stores[storeEndpoints.indexOf(url)];
  if (store !== undefined) return store;
  throw new EtcdError("INVALID_ARGUMENT", `Unknown endpoint ${JSON.stringify(url)}: must be one of ${storeEndpoints.join(", ")}`);
}

type Bytes = Parameters<UnaryCaller["call"]>[1];

/** Calls of a retired channel get this long. */
const retireMs = 60_000;
const labelOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);
const refused = (): CallError => new CallError(status.UNAVAILABLE, "No connection established: connection refused", true);

class StoreChannel implements UnaryCaller {
  #connection: Connection<Incarnation> | undefined;

  constructor(
    readonly client: Incarnation,
    readonly store: StoreHost,
  ) {}

  async call(path: string, message: Bytes, { signal, timeoutMs = retireMs, headers }: UnaryCallOptions): Promise<Bytes> {
    const connection = this.#connect() ?? (await this.#refuse());
    const deadline = startDeadline(this.client.clock, timeoutMs, signal);
    const serve = (): Promise<Bytes> =>
      this.#serve(path, headers && Object.fromEntries(headers), async (handler, call, method) =>
        method.responseSerialize((await handler(method.requestDeserialize(message), call)) as never),
      );
    try {
      return await connection.call(labelOf(path), message, serve, deadline.signal);
    } catch (error) {
      throw deadline.signal.aborted ? new CallError(status.DEADLINE_EXCEEDED, "Deadline exceeded", false) : error;
    } finally {
      deadline.cancel();
    }
  }

  readonly open: Streams["open"] = ({ path, requestSerialize, responseDeserialize }, { metadata, onMessage, onEnd }) => {
    const connection = this.#connect();
    const cancelled = new AbortController();
    const server = new ServerSide();
    const serve = (signal: AbortSignal): AsyncIterable<Bytes> => {
      this.#serve(path, metadata, async (handler, call, method) => {
        const stream = server.accept({ ...call, signal }, method);
        // Snapshot, the only server-streaming call, has an empty request.
        return method.requestStream ? handler(stream) : handler({}, stream);
      }).catch(server.fail);
      return server.responses;
    };
    const read = async (): Promise<void> => {
      for await (const bytes of (connection ?? (await this.#refuse())).stream(labelOf(path), undefined, serve, cancelled.signal))
        onMessage(responseDeserialize(bytes));
    };
    read().then(() => onEnd(), onEnd);
    return {
      write: (request) => {
        const bytes = requestSerialize(request);
        connection?.send(labelOf(path), bytes, () => server.receive(bytes));
      },
      // There is no flow control.
      pause: () => {},
      resume: () => {},
      cancel: () => cancelled.abort(new CallError(status.CANCELLED, "Cancelled on client", false)),
    };
  };

  retire(onDone: () => void): void {
    this.client.after(retireMs, () => {
      this.close();
      onDone();
    });
  }

  close(): void {
    this.#connection?.close("Connection closed");
  }

  #connect(): Connection<Incarnation> | undefined {
    if (this.#connection?.isOpen === true) return this.#connection;
    const { incarnation } = this.store.process;
    if (incarnation === undefined || !this.client.isAlive) return undefined;
    const errorOf = (reason: string): Error => new CallError(status.UNAVAILABLE, reason, false);
    return (this.#connection = new Connection(
      this.client,
      incarnation,
      (...ends) => new PacketWire(this.store.network.hosts, ...ends),
      errorOf,
    ));
  }

  async #refuse(): Promise<never> {
    await delay(this.client.clock, 2 * latencyMs);
    throw refused();
  }

  /** Runs in the member. */
  #serve<T>(
    path: string,
    metadata: Readonly<Record<string, string>> | undefined,
    act: (handler: Handler, call: RpcCall, method: RpcMethod) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => reject(callErrorOf(error));
      if (this.store.member?.serve(path, (...served) => void act(...served).then(resolve, fail), fail, metadata) !== true)
        reject(refused());
    });
  }
}

/** The member's end of a stream. */
class ServerSide {
  /** The connection takes each response at once. */
  readonly responses = new BoundedQueue<Bytes>(Number.POSITIVE_INFINITY);
  receive: (bytes: Bytes) => void = ignore;
  readonly fail = (error: unknown): void => this.responses.fail(callErrorOf(error));

  accept(call: RpcCall, method: RpcMethod): RpcDuplexStream<unknown, never> {
    const end = (): void => {
      if (this.receive === ignore) return;
      this.receive = ignore;
      this.responses.close();
      stream.onClose();
    };
    const stream: RpcDuplexStream<unknown, never> = {
      ...call,
      onMessage: ignore,
      onHalfClose: ignore,
      onDrain: ignore,
      onClose: ignore,
      pause: ignore,
      resume: ignore,
      needsDrain: false,
      write: (message) => this.responses.offer(method.responseSerialize(message)),
      end,
      fail: (error) => {
        this.fail(error);
        end();
      },
    };
    this.receive = (bytes) => stream.onMessage(method.requestDeserialize(bytes));
    call.signal.addEventListener("abort", end);
    return stream;
  }
}

function ignore(): void {}

function callErrorOf(error: unknown): CallError {
  if (error instanceof CallError) return error;
  const { code, details } = toGrpcStatus(error);
  return new CallError(code, details, false);
}
