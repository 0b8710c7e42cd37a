// The port mappings of a kind cluster: sockets that `lenj up` opens on the host, and that the supervisor relays to a node.
import { createSocket, type Socket as UDPSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIP, Server } from "node:net";
import { nodeAddress } from "../../../../topology/addresses.js";
import type { LabConfig, PortMapping } from "../../../../topology/config.js";
import { rejectUntilServed } from "../../../supervision/drivers/hand-over.js";
import { relayConnections } from "./relay.js";
import { relayUDP } from "./udp-relay.js";

/** Rejects with an Error whose cause has the system's code. */
export async function openMapping({ listenAddress, hostPort, protocol }: PortMapping): Promise<Server | UDPSocket> {
  const socket =
    protocol === "tcp"
      ? rejectUntilServed(createServer()).listen(hostPort, listenAddress)
      : createSocket(isIP(listenAddress) === 6 ? "udp6" : "udp4").bind(hostPort, listenAddress);
  await once(socket, "listening").catch((cause: NodeJS.ErrnoException) => {
    socket.close();
    const reason = { EADDRINUSE: "address already in use", EADDRNOTAVAIL: "the host has no such address" }[cause.code ?? ""];
    throw new Error(`Cannot listen on ${listenAddress}:${hostPort}/${protocol}: ${reason ?? cause.message}`, { cause });
  });
  return socket;
}

/** Returns a function that closes the socket and its connections. */
export function relayMapping(
  socket: Server | UDPSocket,
  { node, nodePort }: PortMapping,
  config: Pick<LabConfig, "kind"> = {},
): () => void {
  const target = { address: nodeAddress(node, config), port: nodePort };
  if (socket instanceof Server) return relayConnections(socket, () => target);
  relayUDP(socket, () => target);
  return () => void socket.close();
}
