// A grpc-js client that is configured like a connection of the lean driver.
import { type ChannelCredentials, type ChannelOptions, Client, connectivityState, credentials } from "@grpc/grpc-js";
import type { Timer } from "@lenj/base";
import type { ClientTLS, ConnectionOptions } from "../../client-port.js";

/** Lets a large response arrive without round trips for window updates. */
export const flowControlWindowBytes = 4 * 1_024 * 1_024;

/** The codec of callers that encode their messages themselves. */
export const asBytes = (bytes: Buffer): Buffer => bytes;

export function channelCredentials(tls: ClientTLS | undefined): ChannelCredentials {
  if (tls === undefined) return credentials.createInsecure();
  const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text));
  return credentials.createSsl(pem(tls.ca), pem(tls.key), pem(tls.cert), {
    ...(tls.checkServerIdentity !== undefined && { checkServerIdentity: tls.checkServerIdentity }),
    ...(tls.isUnverified === true && { rejectUnauthorized: false }),
  });
}

export function channelOptions({ tls, keepAlive }: Pick<ConnectionOptions, "tls" | "keepAlive">): ChannelOptions {
  return {
    "grpc.keepalive_time_ms": Math.min(keepAlive.timeMs, 2 ** 31 - 1),
    "grpc.keepalive_timeout_ms": keepAlive.timeoutMs,
    "grpc.max_receive_message_length": -1,
    "grpc.max_send_message_length": -1,
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 1_000,
    "grpc.service_config_disable_resolution": 1,
    "grpc.enable_channelz": 0,
    "grpc.enable_http_proxy": 0,
    // Each client has its own connection, and so its own keepalive and windows.
    "grpc.use_local_subchannel_pool": 1,
    "grpc-node.flow_control_window": flowControlWindowBytes,
    ...(tls?.serverName !== undefined && { "grpc.ssl_target_name_override": tls.serverName }),
  };
}

/** A client for one connection. `onLost` runs once the connection has failed, timed out or ended; calls in flight continue. */
export function dial(options: ConnectionOptions, extra: ChannelOptions, onLost: () => void): Client {
  const client = new Client(options.target, channelCredentials(options.tls), { ...channelOptions(options), ...extra });
  const channel = client.getChannel();
  // grpc-js has no connect timeout. Closing the client fails the calls that wait for the connection.
  const timer: Timer = options.clock.after(options.connectTimeoutMs, () => client.close());
  let wasReady = false;
  const watch = (): void => {
    const state = channel.getConnectivityState(false);
    const hasFailed = state === connectivityState.TRANSIENT_FAILURE || state === connectivityState.SHUTDOWN;
    if (hasFailed || state === connectivityState.READY) timer.cancel();
    if (hasFailed || wasReady) return onLost();
    wasReady = state === connectivityState.READY;
    channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, watch);
  };
  watch();
  return client;
}

/** Whether these are grpc-js's details for a call that failed before it had a stream. */
export function isNeverSent(details: string): boolean {
  return /^(No connection established|Name resolution failed|Channel closed before call started)/.test(details);
}
