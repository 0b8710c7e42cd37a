import { type Clock, defined, SystemClock } from "@lenj/base";
import type { ApiClient, TypedApiClient } from "../api-client.js";
import type { ClientConfig } from "../config/client-config.js";
import type { DiscoveryClient } from "../discovery/discovery.js";
import { Failover, type FailoverOptions, type Transport } from "../failover.js";
import { InterceptedClient } from "../interceptor.js";
import type { StoredApiClient } from "../stored.js";
import { type RenewedToken, withRenewedToken } from "../token-client.js";
import type { ActingUser } from "./grpc/grpc-api-client.js";
import type { TokenSource } from "./token-source.js";

/**
 * Creates a client, which connects on its first call. It uses gRPC if `config.grpcServer` is set, and fails over to REST after gRPC has
 * been unreachable for 3 s. The caller must close it.
 *
 * `logger` (default: silent) reports outages and rejected credentials. `onRequest` is called after each request other than a watch.
 */
export async function createApiClient(
  config: ClientConfig,
  options: Partial<Pick<FailoverOptions, "clock" | "logger" | "onRequest">> = {},
): Promise<TypedApiClient & StoredApiClient> {
  const { clock = new SystemClock(), logger, onRequest } = options;
  const { grpcServer, server } = config;
  const transports: Transport[] = [];
  // A credential plugin may change certificates, which only the REST client supports.
  if (grpcServer !== undefined && config.exec === undefined) {
    const { GrpcApiClient } = await import("./grpc/grpc-api-client.js");
    transports.push({ name: "gRPC", client: new GrpcApiClient({ ...config, grpcServer }, clock) });
  }
  const { RestApiClient } = await import("./rest/rest-api-client.js");
  transports.push({ name: "REST", client: new RestApiClient(config, clock) });
  const client: ApiClient = new InterceptedClient(
    new Failover({ transports, server, clock, onRequest, ...(logger !== undefined && { logger }) }),
  );
  return client;
}

/** Creates a client for API discovery, which always uses REST and connects on its first call. The caller must close it. */
export async function createDiscoveryClient(config: ClientConfig, options: { readonly clock?: Clock } = {}): Promise<DiscoveryClient> {
  const { RestApiClient } = await import("./rest/rest-api-client.js");
  return new RestApiClient(config, options.clock ?? new SystemClock());
}

/**
 * Shares one gRPC connection among many impersonated users. `config` needs a `grpcServer` and permission to impersonate them. The caller
 * must close `own`.
 */
export async function createActingClients(
  config: ClientConfig,
  options: { readonly clock?: Clock } = {},
): Promise<{ readonly own: ApiClient; clientOf(user: ActingUser): ApiClient }> {
  const { grpcServer } = config;
  if (grpcServer === undefined) throw new Error(`the kubeconfig names no gRPC server for ${config.server}`);
  const { GrpcApiClient } = await import("./grpc/grpc-api-client.js");
  const own = new GrpcApiClient({ ...config, grpcServer }, options.clock ?? new SystemClock());
  return { own, clientOf: (user) => own.actingFor(user) };
}

/**
 * Shares one connection among many users, each with its own token instead of the credentials in `config`. Closing the result closes all of
 * its clients.
 */
export async function createTokenClients(
  config: ClientConfig,
  options: Partial<Pick<FailoverOptions, "clock" | "onRequest">> = {},
): Promise<{ clientOf(tokens: RenewedToken): ApiClient; close(): Promise<void> }> {
  const { clock = new SystemClock(), onRequest } = options;
  const anonymous = withoutCredentials(config);
  const { grpcServer, server } = anonymous;
  const { RestApiClient } = await import("./rest/rest-api-client.js");
  const shared: { readonly name: string; readonly client: ApiClient & { withToken(token: TokenSource): ApiClient } }[] = [];
  if (grpcServer !== undefined) {
    const { GrpcApiClient } = await import("./grpc/grpc-api-client.js");
    shared.push({ name: "gRPC", client: new GrpcApiClient({ ...anonymous, grpcServer }, clock) });
  }
  shared.push({ name: "REST", client: new RestApiClient(anonymous, clock) });
  const made: ApiClient[] = [];
  return {
    clientOf: (tokens) => {
      const client = withRenewedToken(tokens, (token) => {
        const transports = shared.map(({ name, client }) => ({ name, client: client.withToken(token) }));
        const client: ApiClient = new InterceptedClient(new Failover({ transports, server, clock, onRequest }));
        return client;
      });
      made.push(client);
      return client;
    },
    close: async () => {
      // Each may have a probe in flight.
      await Promise.all(made.map((client) => client.close()));
      await Promise.all(shared.map(({ client }) => client.close()));
    },
  };
}

/** The config without its credentials. */
export function withoutCredentials(config: ClientConfig): ClientConfig {
  const { server, grpcServer, caData, insecureSkipTLSVerify, tlsServerName, namespace, userAgent } = config;
  return {
    server,
    namespace,
    ...defined({ grpcServer, caData, insecureSkipTLSVerify, tlsServerName, userAgent }),
  };
}
