import type { ChannelCredentials, Client } from "@grpc/grpc-js";
import { PeerClient } from "@lenj/proto/raft";
import { clusterInfoOf } from "./peer-client.js";
import { peerChannelOptions } from "./peer-link.js";
import type { StateSource } from "./state-refill.js";

const membersTimeoutMs = 1_000;

/** Fetches a peer's state over gRPC. */
export function grpcStateSource(url: string, credentials: (target: string, isSecure: boolean) => ChannelCredentials): StateSource {
  const { host, protocol } = new URL(url);
  const client = new PeerClient(host, credentials(host, protocol === "https:"), peerChannelOptions(host));
  let call: ReturnType<PeerClient["fetchState"]> | undefined;
  return {
    fetch: (request) => (call = client.fetchState(request)),
    members: async (clusterID) => {
      const { clusterId, members } = await clusterInfoOf(client, membersTimeoutMs);
      return clusterId === clusterID ? members.map(({ id, peerUrls }) => ({ id, peerURLs: peerUrls })) : [];
    },
    close: () => {
      call?.cancel();
      (client as unknown as Client).close();
    },
  };
}
