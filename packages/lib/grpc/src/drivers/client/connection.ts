// A client of grpc-js for one server.
import { type ChannelCredentials, type ChannelOptions, Client, connectivityState, credentials } from "@grpc/grpc-js";
import type { Timer } from "@lenj/base";
import type { ClientTLS, ConnectionOptions } from "../../client-port.js";

/** Lets a large response arrive without round trips for window updates. */
const flowControlWindowBytes = 4 * 1_024 * 1_024;

/** The codec of callers that encode their messages themselves. */
export const asBytes = (bytes: Buffer): Buffer => bytes;

function channelCredentials(tls: ClientTLS | undefined): ChannelCredentials {
  if (tls === undefined) return credentials.createInsecure();
  const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text));
  return credentials.createSsl(pem(tls.ca), pem(tls.key), pem(tls.cert), {
    ...(tls.checkServerIdentity !== undefined && { checkServerIdentity: tls.checkServerIdentity }),
    ...(tls.isUnverified === true && { rejectUnauthorized: false }),
  });
}

function channelOptions({ tls, keepAlive, userAgent }: ConnectionOptions): ChannelOptions {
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
    ...(userAgent !== undefined && { "grpc.primary_user_agent": userAgent }),
    ...(tls?.serverName !== undefined && { "grpc.ssl_target_name_override": tls.serverName }),
  };
}

export interface ChannelEvents {
  /** An open connection takes no more calls; those in flight continue. The next call opens another. */
  onDisconnected(): void;
  /** A connection could not be opened in time. Runs once, and nothing follows it. */
  onFailed(): void;
}

export function dial(options: ConnectionOptions, extra: ChannelOptions, events?: ChannelEvents): Client {
  const client = new Client(options.target, channelCredentials(options.tls), { ...channelOptions(options), ...extra });
  const channel = client.getChannel();
  let timer: Timer | undefined;
  const watch = (): void => {
    const state = channel.getConnectivityState(false);
    // grpc-js has no connect timeout. Closing the client fails the calls that wait for the connection.
    if (state === connectivityState.CONNECTING) timer ??= options.clock.after(options.connectTimeoutMs, () => client.close());
    else {
      timer?.cancel();
      timer = undefined;
    }
    if (state === connectivityState.TRANSIENT_FAILURE || state === connectivityState.SHUTDOWN) return events?.onFailed();
    channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, () => {
      if (state === connectivityState.READY) events?.onDisconnected();
      watch();
    });
  };
  watch();
  return client;
}
