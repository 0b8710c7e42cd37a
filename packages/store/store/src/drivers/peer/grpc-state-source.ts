import type { PeerClient } from "@lenj/proto/raft";
import type { TLSFiles } from "../../config.js";
import { clusterInfoOf, connectionToURL, peerClientOf } from "./peer-client.js";
import type { StateSource } from "./state-refill.js";

const membersTimeoutMs = 1_000;

/** Fetches a peer's state over gRPC. */
export function grpcStateSource(url: string, tls: TLSFiles): StateSource {
  const connection = connectionToURL(url, tls);
  let call: ReturnType<PeerClient["fetchState"]> | undefined;
  return {
    fetch: (request) => (call = peerClientOf(connection).fetchState(request)),
    members: async (clusterID) => {
      const { clusterId, members } = await clusterInfoOf(peerClientOf(connection), membersTimeoutMs);
      return clusterId === clusterID ? members.map(({ id, peerUrls }) => ({ id, peerURLs: peerUrls })) : [];
    },
    close: () => {
      call?.cancel();
      connection.close();
    },
  };
}
