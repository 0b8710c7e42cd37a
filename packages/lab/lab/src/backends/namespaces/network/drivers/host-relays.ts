// Relays from the lab's network to the host's DNS servers, and to the loopback ports that the user named.
//
// R1. A relay has one destination, which nothing in the lab can choose.
import { connect, type LookupFunction, Server, type Socket } from "node:net";
import { relay } from "@lenj/base";
import { readSystemFile } from "../../../../host/drivers/user-namespace.js";
import type { Lab } from "../../../../state/drivers/lab-state.js";
import { type HostRelay, hostRelaysOf } from "../../../../topology/host-access.js";
import { insideNetwork } from "../../drivers/lab-namespaces.js";
import { parseNameServers } from "../outside.js";
import type { RelayTarget } from "./relay.js";
import { SocketBinder } from "./socket-binder.js";
import { relayUDP } from "./udp-relay.js";

const dnsPort = 53;

/** Development servers listen on either. */
const lookUpLoopback: LookupFunction = (_name, _options, done) =>
  done(null, [
    { address: "127.0.0.1", family: 4 },
    { address: "::1", family: 6 },
  ]);

/** `command` calls `serveBinds`. Resolves when the relays serve, which they do until this process exits. */
export async function serveHostRelays(lab: Lab, command: readonly string[]): Promise<void> {
  const relays = hostRelaysOf(lab.config);
  if (relays.length === 0) return;
  const binder = await SocketBinder.start(insideNetwork(lab, command));
  try {
    for (const relay of relays) {
      const socket = await binder.bind(relay);
      if (socket instanceof Server) socket.on("connection", (inside) => relayTCP(inside, relay));
      // Cluster DNS sends each query from a new port.
      else relayUDP(socket, () => datagramTargetOf(relay), relay.nameServer !== undefined);
      socket.on("error", () => {}); // One connection or datagram is lost.
    }
  } finally {
    binder.close();
  }
}

/** resolv.conf is read each time: it changes when the host moves to another network. */
function nameServerAt(position: number): string {
  const servers = parseNameServers(readSystemFile("/etc/resolv.conf"));
  return servers[position % servers.length] ?? "";
}

function relayTCP(inside: Socket, { port, nameServer }: HostRelay): void {
  const target =
    nameServer === undefined
      ? { host: "localhost", port, lookup: lookUpLoopback, autoSelectFamily: true }
      : { host: nameServerAt(nameServer), port: dnsPort };
  void relay(inside, connect(target));
}

const datagramTargetOf = ({ port, nameServer }: HostRelay): RelayTarget =>
  nameServer === undefined ? { address: "127.0.0.1", port } : { address: nameServerAt(nameServer), port: dnsPort };
