// A client of another member's peer address, and single questions by it.
import { readFileSync } from "node:fs";
import { credentials, Metadata } from "@grpc/grpc-js";
import { type Clock, resultOf, SystemClock, tlsPeerOf } from "@lenj/base";
import { type ClientTLS, Connection } from "@lenj/grpc";
import { type ClusterInfoReply, PeerClient } from "@lenj/proto/raft";
import type { TLSFiles } from "../../config.js";

export const longestConnectTimeoutMs = 20_000;
export const keepAlive = { timeMs: 10_000, timeoutMs: 5_000 };

/** `target` is "host:port". Throws when a file cannot be read. */
export function peerTLS(tls: TLSFiles, target: string): ClientTLS {
  const read = (file: string): string => readFileSync(file, "utf8");
  return {
    ...(tls.caFile === "" ? {} : { ca: read(tls.caFile) }),
    cert: read(tls.clientCertFile),
    key: read(tls.clientKeyFile),
    isUnverified: tls.isSelfMade,
    ...tlsPeerOf(target),
  };
}

/** `tls` is called for each connection, so that renewed certificates count. It returns undefined for a plain one. */
export function peerConnection(target: string, tls: () => ClientTLS | undefined, clock: Clock): Connection {
  const options = {
    target,
    clock,
    keepAlive,
    connectTimeoutMs: longestConnectTimeoutMs,
    get tls(): ClientTLS | undefined {
      return tls();
    },
  };
  return new Connection(options, { "grpc.enable_retries": 0 });
}

export function connectionToURL(url: string, tls: TLSFiles): Connection {
  const { host, protocol } = new URL(url);
  return peerConnection(host, () => (protocol === "https:" ? peerTLS(tls, host) : undefined), new SystemClock());
}

/** For one call. The channel overrides the address and the credentials. */
export function peerClientOf(connection: Connection): PeerClient {
  return new PeerClient("", credentials.createInsecure(), { channelOverride: connection.client.getChannel() });
}

/** What the member at a peer URL knows of its cluster. Rejects when it does not answer in time. */
export async function askClusterInfo(url: string, tls: TLSFiles, timeoutMs: number): Promise<ClusterInfoReply> {
  const connection = connectionToURL(url, tls);
  try {
    return await clusterInfoOf(peerClientOf(connection), timeoutMs);
  } finally {
    connection.close();
  }
}

export function clusterInfoOf(client: PeerClient, timeoutMs: number): Promise<ClusterInfoReply> {
  return resultOf((done) => client.clusterInfo({}, new Metadata(), { deadline: Date.now() + timeoutMs }, done));
}
