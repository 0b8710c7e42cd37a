import { type Clock, SystemClock } from "@lenj/base";
import type { ApiClient, TypedApiClient } from "../api-client.js";
import type { ClientConfig } from "../config/client-config.js";
import type { DiscoveryClient } from "../discovery/discovery.js";
import { Failover, type FailoverOptions, type Transport } from "../failover.js";
import { InterceptedClient } from "../interceptor.js";
import { type RenewedToken, withRenewedToken } from "../token-client.js";
import type { ActingUser } from "./grpc/grpc-api-client.js";
import type { TokenSource } from "./token-source.js";

/**
 * Connects lazily: nothing is sent before the first call. gRPC where the config names a gRPC server that answers, REST otherwise.
 * `logger` is told when the server cannot be reached, and why. The caller closes it.
 */
export async function createApiClient(
  config: ClientConfig,
  options: Partial<Pick<FailoverOptions, "clock" | "logger" | "onRequest">> = {},
): Promise<TypedApiClient> {
  const { clock = new SystemClock(), logger, onRequest } = options;
  const { grpcServer, server } = config;
  const transports: Transport[] = [];
  // A credential plugin may change certificates, which only the REST client takes up.
  if (grpcServer !== undefined && config.exec === undefined) {
    const { GrpcApiClient } = await import("./grpc/grpc-api-client.js");
    transports.push({ name: "gRPC", client: new GrpcApiClient({ ...config, grpcServer }, clock) });
  }
  const { RestApiClient } = await import("./rest/rest-api-client.js");
  transports.push({ name: "REST", client: new RestApiClient(config, clock) });
  return new InterceptedClient(new Failover({ transports, server, clock, onRequest, ...(logger !== undefined && { logger }) }));
}

/** Discovery documents come over REST, whatever carries the objects. Connects lazily; the caller closes it. */
export async function createDiscoveryClient(config: ClientConfig, options: { readonly clock?: Clock } = {}): Promise<DiscoveryClient> {
  const { RestApiClient } = await import("./rest/rest-api-client.js");
  return new RestApiClient(config, options.clock ?? new SystemClock());
}

/**
 * One connection for many users, each with a client of its own (`clientOf`); `config` has to be allowed to act for them, and to name a gRPC
 * server. The caller closes it.
 */
export async function createActingClients(
  config: ClientConfig,
  options: { readonly clock?: Clock } = {},
): Promise<{ readonly own: ApiClient; clientOf(user: ActingUser): ApiClient }> {
  const { grpcServer } = config;
  if (grpcServer === undefined) throw new Error(`the kubeconfig names no gRPC server beside ${config.server}`);
  const { GrpcApiClient } = await import("./grpc/grpc-api-client.js");
  const own = new GrpcApiClient({ ...config, grpcServer }, options.clock ?? new SystemClock());
  return { own, clientOf: (user) => own.actingFor(user) };
}

/**
 * One connection for many users, each with a token of its own in place of the credentials of `config`. The caller closes it, and the clients
 * need no closing.
 */
export async function createTokenClients(
  config: ClientConfig,
  options: Partial<Pick<FailoverOptions, "clock" | "onRequest">> = {},
): Promise<{ clientOf(tokens: RenewedToken): ApiClient; close(): Promise<void> }> {
  const { clock = new SystemClock(), onRequest } = options;
  const anybody = anybodyAt(config);
  const { grpcServer, server } = anybody;
  const { RestApiClient } = await import("./rest/rest-api-client.js");
  const shared: { readonly name: string; readonly client: ApiClient & { showing(token: TokenSource): ApiClient } }[] = [];
  if (grpcServer !== undefined) {
    const { GrpcApiClient } = await import("./grpc/grpc-api-client.js");
    shared.push({ name: "gRPC", client: new GrpcApiClient({ ...anybody, grpcServer }, clock) });
  }
  shared.push({ name: "REST", client: new RestApiClient(anybody, clock) });
  const made: ApiClient[] = [];
  return {
    clientOf: (tokens) => {
      const client = withRenewedToken(tokens, (token) => {
        const transports = shared.map(({ name, client }) => ({ name, client: client.showing(token) }));
        return new InterceptedClient(new Failover({ transports, server, clock, onRequest }));
      });
      made.push(client);
      return client;
    },
    close: async () => {
      // Each may be looking for a better way to the server.
      await Promise.all(made.map((client) => client.close()));
      await Promise.all(shared.map(({ client }) => client.close()));
    },
  };
}

/** The server, without who we are there. */
function anybodyAt(config: ClientConfig): ClientConfig {
  const { server, grpcServer, caData, insecureSkipTLSVerify, tlsServerName, namespace, userAgent } = config;
  return {
    server,
    namespace,
    ...(grpcServer !== undefined && { grpcServer }),
    ...(caData !== undefined && { caData }),
    ...(insecureSkipTLSVerify !== undefined && { insecureSkipTLSVerify }),
    ...(tlsServerName !== undefined && { tlsServerName }),
    ...(userAgent !== undefined && { userAgent }),
  };
}
