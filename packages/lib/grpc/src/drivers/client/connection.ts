// A client of grpc-js for one server. Every connection with TLS is opened here (scripts/grpc-connections.grit).
//
// C1. An attempt to connect ends within `connectTimeoutMs`. grpc-js alone waits forever for a server that accepts and then says nothing.
// C2. A failed attempt fails the calls that wait for it, and the next call makes a new one. Callers have their own backoff.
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

function channelOptions({ keepAlive, userAgent }: ConnectionOptions, tls: ClientTLS | undefined): ChannelOptions {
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

export class Connection {
  #client: Client | undefined;
  #isClosed = false;

  /** `onLost` runs when the connection takes no more calls; those in flight continue. */
  constructor(
    private readonly options: ConnectionOptions,
    private readonly extra: ChannelOptions = {},
    private readonly onLost: () => void = () => {},
  ) {}

  /** For one call, which opens the connection if there is none. Throws after `close`. */
  get client(): Client {
    if (this.#isClosed) throw new Error(`The connection to ${this.options.target} is closed`);
    return (this.#client ??= this.#dial());
  }

  /** Calls in flight continue. */
  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }

  #dial(): Client {
    const { target, tls, clock, connectTimeoutMs } = this.options;
    const client = new Client(target, channelCredentials(tls), { ...channelOptions(this.options, tls), ...this.extra });
    const channel = client.getChannel();
    let timer: Timer | undefined;
    const giveUp = (): void => {
      if (this.#client !== client) return;
      this.#client = undefined;
      this.onLost();
      // Deferred, so that the waiting calls fail with the cause first.
      setImmediate(() => client.close());
    };
    const watch = (): void => {
      const state = channel.getConnectivityState(false);
      if (state === connectivityState.CONNECTING) timer ??= clock.after(connectTimeoutMs, giveUp);
      else {
        timer?.cancel();
        timer = undefined;
      }
      if (state === connectivityState.TRANSIENT_FAILURE || state === connectivityState.SHUTDOWN) return giveUp();
      channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, () => {
        if (state === connectivityState.READY) this.onLost();
        watch();
      });
    };
    watch();
    return client;
  }
}
