// Connections to members over gRPC.
import { Metadata, type ServiceError } from "@grpc/grpc-js";
import { type Clock, defined, tlsPeerOf } from "@lenj/base";
import { type ClientTLS, Connection, createUnaryClient } from "@lenj/grpc";
import { connectTimeoutMs, type Dialer, type Streams } from "../channel.js";
import { EtcdError } from "../errors.js";
import type { EtcdClientOptions, EtcdTLS } from "../etcd-client.js";

const defaultKeepaliveMs = 30_000;
const keepaliveTimeoutMs = 10_000;

export function grpcDialer({ endpoints, tls = {}, keepaliveMs = defaultKeepaliveMs }: EtcdClientOptions, clock: Clock): Dialer {
  const schemes = new Set(endpoints.map((url) => parseEndpoint(url).scheme));
  if (schemes.size > 1) throw new EtcdError("INVALID_ARGUMENT", "Cannot mix http and https endpoints in one client");
  const keepAlive = { timeMs: keepaliveMs, timeoutMs: keepaliveTimeoutMs };
  return (url) => {
    const { target, scheme } = parseEndpoint(url);
    const options = { target, connectTimeoutMs, clock, keepAlive, tls: scheme === "https" ? tlsOf(tls, target) : undefined };
    return { streams: streamsOf(new Connection(options, { "grpc.enable_retries": 0 })), calls: createUnaryClient(options) };
  };
}

function tlsOf({ ca, cert, key, serverName }: EtcdTLS, target: string): ClientTLS {
  return { ...tlsPeerOf(target, serverName), ...defined({ ca: ca?.toString(), cert: cert?.toString(), key: key?.toString() }) };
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

function streamsOf(connection: Connection): Streams {
  return {
    open: ({ path, requestSerialize, responseDeserialize }, { metadata = {}, onMessage, onEnd }) =>
      connection.client
        .makeBidiStreamRequest(path, requestSerialize, responseDeserialize, Metadata.fromHttp2Headers(metadata))
        .on("data", onMessage)
        .on("error", (error: ServiceError) => onEnd(error))
        .on("end", () => onEnd()),
    close: () => connection.close(),
  };
}
