// Connections to members over gRPC.
import { type ChannelCredentials, Client, type ClientOptions, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import { type Clock, type TLSPeer, tlsPeerOf } from "@lenj/base";
import { createUnaryClient, type UnaryCaller } from "@lenj/grpc";
import { connectTimeoutMs, type Dialer, type Streams } from "../channel.js";
import { EtcdError } from "../errors.js";
import type { EtcdClientOptions, EtcdTLS } from "../etcd-client.js";

const defaultKeepaliveMs = 30_000;
const keepaliveTimeoutMs = 10_000;
/** Bytes a server may send ahead per stream: a list or watch burst then needs no round trips for window updates. */
const flowControlWindowBytes = 4 * 1024 * 1024;

export class GrpcDialer {
  readonly #tls: EtcdTLS | undefined;
  readonly #channelOptions: ClientOptions;
  readonly #keepaliveMs: number;

  constructor(
    options: EtcdClientOptions,
    readonly clock: Clock,
  ) {
    const schemes = new Set(options.endpoints.map((url) => parseEndpoint(url).scheme));
    if (schemes.size > 1) throw new EtcdError("INVALID_ARGUMENT", "Cannot mix http and https endpoints in one client");
    this.#tls = schemes.has("https") ? (options.tls ?? {}) : undefined;
    this.#keepaliveMs = options.keepaliveMs ?? defaultKeepaliveMs;
    this.#channelOptions = {
      "grpc.keepalive_time_ms": this.#keepaliveMs,
      "grpc.keepalive_timeout_ms": keepaliveTimeoutMs,
      "grpc.keepalive_permit_without_calls": 0,
      "grpc.max_receive_message_length": -1,
      "grpc.max_send_message_length": -1,
      "grpc.initial_reconnect_backoff_ms": 100,
      "grpc.min_reconnect_backoff_ms": 100,
      "grpc.max_reconnect_backoff_ms": 1_000,
      "grpc.enable_retries": 0,
      "grpc.enable_http_proxy": 0,
      "grpc.service_config_disable_resolution": 1,
      "grpc-node.flow_control_window": flowControlWindowBytes,
      // Each client has connections of its own: its keepalive and its windows are not another's.
      "grpc.use_local_subchannel_pool": 1,
      ...(options.tls?.serverName === undefined
        ? {}
        : { "grpc.ssl_target_name_override": options.tls.serverName, "grpc.default_authority": options.tls.serverName }),
    };
  }

  readonly dial: Dialer = (url) => {
    const { target } = parseEndpoint(url);
    return { streams: streamsOf(this.#connect(target)), calls: this.#callsTo(target) };
  };

  #callsTo(target: string): UnaryCaller {
    const text = (material: string | Buffer | undefined): string | undefined => material?.toString();
    const { ca, cert, key, serverName } = this.#tls ?? {};
    const given = { ca: text(ca), cert: text(cert), key: text(key), serverName };
    const pem = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
    return createUnaryClient({
      target,
      connectTimeoutMs,
      clock: this.clock,
      keepAlive: { timeMs: this.#keepaliveMs, timeoutMs: keepaliveTimeoutMs },
      ...(this.#tls !== undefined && { tls: { ...(serverName === undefined && tlsPeerOf(target)), ...pem } }),
    });
  }

  #connect(target: string): Client {
    if (this.#tls === undefined) return new Client(target, credentials.createInsecure(), this.#channelOptions);
    const peer: TLSPeer = this.#tls.serverName === undefined ? tlsPeerOf(target) : {};
    return new Client(target, createTLSCredentials(this.#tls, peer), {
      ...this.#channelOptions,
      ...(peer.serverName === undefined ? {} : { "grpc.ssl_target_name_override": peer.serverName }),
    });
  }
}

function createTLSCredentials(tls: EtcdTLS, { checkServerIdentity }: TLSPeer): ChannelCredentials {
  const pem = (material: string | Buffer | undefined): Buffer | null => (material === undefined ? null : Buffer.from(material));
  return credentials.createSsl(pem(tls.ca), pem(tls.key), pem(tls.cert), checkServerIdentity === undefined ? {} : { checkServerIdentity });
}

function parseEndpoint(url: string): { readonly scheme: "http" | "https" | "unix"; readonly target: string } {
  const match = /^(https?|unix):\/\/(.+?)\/?$/.exec(url);
  const [scheme, rest] = [match?.[1], match?.[2]];
  if (rest === undefined || (scheme !== "http" && scheme !== "https" && scheme !== "unix")) {
    throw new EtcdError("INVALID_ARGUMENT", `Cannot parse endpoint "${url}": must be http://host:port or https://host:port`);
  }
  if (scheme === "unix") return { scheme, target: `unix:${rest}` };
  return { scheme, target: rest };
}

function streamsOf(client: Client): Streams {
  return {
    open: ({ path, requestSerialize, responseDeserialize }, { metadata = {}, onMessage, onEnd }) =>
      client
        .makeBidiStreamRequest(path, requestSerialize, responseDeserialize, Metadata.fromHttp2Headers(metadata))
        .on("data", onMessage)
        .on("error", (error: ServiceError) => onEnd(error))
        .on("end", () => onEnd()),
    close: () => client.close(),
  };
}
