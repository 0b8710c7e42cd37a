// A process's connection to the API. With several servers it stays with one while that is ready, as behind a real lab's load balancer.
import type { APIServer } from "@lenj/apiserver/assembly";
import { createInProcessDiscovery, InProcessTransport, type InProcessUser } from "@lenj/apiserver/in-process-client";
import { delay, getOrInsert } from "@lenj/base";
import { type ApiClient, ApiError, type Discovery, unavailableError } from "@lenj/client";
import type { RawTransport } from "@lenj/client/raw/transport";
import { ResourceServiceClient, type ResourceTransport } from "@lenj/client/resource-service";
import { apiserverPorts, clusterAddress } from "@lenj/lab";
import type { ResourceRef } from "@lenj/proto/lenj";
import { Connection, latencyMs, PacketWire, tooManyRequests } from "@lenj/virtual-world";
import type { Incarnation } from "../kernel/incarnation.js";
import type { APIServers, ServerProcess } from "./api-servers.js";
import { serveREST } from "./exchange.js";
import { rawTransportOf } from "./raw-transport.js";

interface Session {
  readonly connection: Connection<Incarnation>;
  readonly target: ServerProcess;
  readonly server: APIServer;
  readonly discovery: ReturnType<typeof createInProcessDiscovery>;
  readonly transports: Map<InProcessUser, ResourceTransport>;
}

type Serve<Result> = (session: Session, signal: AbortSignal) => Result;

export class APILink {
  #session: Session | undefined;

  /** As the administrator. */
  readonly transport: RawTransport = rawTransportOf((request) =>
    this.#stream(
      `${request.method} ${request.path}`,
      request.body,
      ({ server }, signal) => serveREST(server, request, signal),
      request.signal,
    ),
  );

  constructor(
    readonly from: Incarnation,
    readonly servers: APIServers,
  ) {}

  clientOf(user: InProcessUser): ApiClient {
    const direct = ({ server, transports }: Session): ResourceTransport => {
      if (this.servers.supervisor.throttled.has(this.from.name)) throw new ApiError(tooManyRequests);
      return getOrInsert(transports, user, () => new InProcessTransport(server, user));
    };
    const transport: ResourceTransport = {
      unary: (method, request, signal, cause) =>
        this.#call(
          labelOf(method.path, request),
          request,
          (session, cancelled) => direct(session).unary(method, request, cancelled, cause),
          signal,
        ),
      stream: (method, request, signal) =>
        this.#stream(
          labelOf(method.path, request),
          request,
          (session, cancelled) => direct(session).stream(method, request, cancelled),
          signal,
        ),
      close: () => {},
    };
    return new ResourceServiceClient(transport, user.agent ?? user.name);
  }

  discover(): Promise<Discovery> {
    return this.#call("GET /apis", undefined, ({ discovery }) => discovery.discover(), undefined);
  }

  #call<T>(label: string, request: unknown, serve: Serve<Promise<T>>, signal: AbortSignal | undefined): Promise<T> {
    const session = this.#connect();
    return session?.connection.call(label, request, (cancelled) => serve(session, cancelled), signal) ?? this.#refuse();
  }

  async *#stream<T>(
    label: string,
    request: unknown,
    serve: Serve<AsyncIterable<T>>,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<T, void> {
    const session = this.#connect() ?? (await this.#refuse());
    yield* session.connection.stream(label, request, (cancelled) => serve(session, cancelled), signal);
  }

  async #refuse(): Promise<never> {
    await delay(this.from.clock, 2 * latencyMs);
    const address = clusterAddress({ apiservers: this.servers.processes.length });
    throw unavailableError(`dial tcp ${address}:${apiserverPorts.rest}: connect: connection refused`);
  }

  #connect(): Session | undefined {
    if (!this.from.isAlive) return undefined;
    const { network, loop } = this.servers.supervisor;
    const listening = this.servers.processes.filter(({ running }) => running !== undefined);
    const ready = listening.filter((one) => this.servers.isReady(one) && network.areConnected(this.from.host, one.host));
    const current = this.#session;
    if (current?.connection.isOpen === true && (ready.length === 0 || ready.includes(current.target))) return current;
    current?.connection.close("read: connection reset by peer");
    const target = ready.length > 0 ? loop.pick(ready) : listening[0];
    if (target?.running === undefined || target.incarnation === undefined) return undefined;
    const { server } = target.running;
    const connection = new Connection(this.from, target.incarnation, (...ends) => new PacketWire(network, ...ends), unavailableError);
    return (this.#session = { connection, target, server, discovery: createInProcessDiscovery(server), transports: new Map() });
  }
}

/** "Patch pods/web-0/status". */
function labelOf(path: string, request: unknown): string {
  const { ref } = request as { readonly ref?: ResourceRef };
  return `${path.slice(path.lastIndexOf("/") + 1)} ${[ref?.resource, ref?.name, ref?.subresource].filter(Boolean).join("/")}`;
}
