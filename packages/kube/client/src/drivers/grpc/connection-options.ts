import { type Clock, defined, tlsPeerOf } from "@lenj/base";
import type { ClientTLS, ConnectionOptions } from "@lenj/grpc";
import type { ClientConfig } from "../../config/client-config.js";

type GrpcConfig = ClientConfig & { readonly grpcServer: string };

const connectTimeoutMs = 10_000;
/** A server that vanished, as in a power cut or a partition, is noticed within half a minute, as by client-go's HTTP/2 health check. */
const keepAlive = { timeMs: 15_000, timeoutMs: 10_000 };

export function connectionOptionsOf(config: GrpcConfig, clock: Clock): ConnectionOptions {
  const { grpcServer: target, userAgent = "lenj", server } = config;
  return { target, tls: server.startsWith("http://") ? undefined : tlsOf(config), userAgent, connectTimeoutMs, keepAlive, clock };
}

function tlsOf(config: GrpcConfig): ClientTLS {
  return {
    ...tlsPeerOf(config.grpcServer, config.tlsServerName),
    ...defined({ ca: config.caData, cert: config.clientCertificateData, key: config.clientKeyData }),
    ...(config.insecureSkipTLSVerify === true && { isUnverified: true, checkServerIdentity: () => undefined }),
  };
}
