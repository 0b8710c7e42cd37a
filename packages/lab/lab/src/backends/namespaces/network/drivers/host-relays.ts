// Relays from the lab's network to the host's DNS servers, and to the loopback ports that the user named.
//
// A child process binds the sockets in the bridge's namespace and passes them here. They stay in that namespace, while the sockets
// that this process opens are the host's.
// R1. A relay has one destination, which nothing in the lab can choose. That of a kind cluster leads only to the API servers of the
//     user's running kind clusters.
import { spawn } from "node:child_process";
import { createSocket, type Socket as UDPSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, type LookupFunction, Server, type Socket } from "node:net";
import { attempt, parseServerName, relay } from "@lenj/base";
import { readSystemFile } from "../../../../host/drivers/user-namespace.js";
import { stateOfKindCluster } from "../../../../state/drivers/known-labs.js";
import { findLab, type Lab, readLabPid } from "../../../../state/drivers/lab-state.js";
import { type HostRelay, hostRelaysOf, kindClustersAddress } from "../../../../topology/host-access.js";
import { insideNetwork } from "../../drivers/lab-namespaces.js";
import { parseNameServers } from "../outside.js";
import type { RelayTarget } from "./relay.js";
import { relayUDP } from "./udp-relay.js";

const dnsPort = 53;

/** Development servers listen on either. */
const lookUpLoopback: LookupFunction = (_name, _options, done) =>
  done(null, [
    { address: "127.0.0.1", family: 4 },
    { address: "::1", family: 6 },
  ]);

/** In the child process. */
export async function bindHostRelays({ config }: Lab): Promise<void> {
  for (const [position, { address, port, protocol }] of hostRelaysOf(config).entries()) {
    const socket = protocol === "tcp" ? createServer().listen(port, address) : createSocket("udp4").bind(port, address);
    await once(socket, "listening");
    await new Promise((resolve) => process.send?.(position, socket, resolve));
    socket.unref();
  }
  // Every socket must have arrived before its last other descriptor closes.
  await once(process, "disconnect");
}

/** `binder` is a command line that calls `bindHostRelays`. Resolves when the relays serve, which they do until this process exits. */
export function serveHostRelays(lab: Lab, binder: readonly string[]): Promise<void> {
  const relays = hostRelaysOf(lab.config);
  if (relays.length === 0) return Promise.resolve();
  const [program = "", ...args] = insideNetwork(lab, binder);
  const child = spawn(program, args, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  return new Promise((resolve, reject) => {
    child.on("message", (position: number, socket: Server | UDPSocket) => {
      const relay = relays[position] as HostRelay;
      const onConnection = relay.address === kindClustersAddress ? relayToCluster : (inside: Socket) => relayTCP(inside, relay);
      if (socket instanceof Server) socket.on("connection", onConnection);
      // Cluster DNS sends each query from a new port.
      else relayUDP(socket, () => datagramTargetOf(relay), relay.nameServer !== undefined);
      socket.on("error", () => {}); // One connection or datagram is lost.
      if (position < relays.length - 1) return;
      child.disconnect();
      resolve();
    });
    child.once("error", reject).once("exit", (code) => reject(new Error(`Cannot listen on the lab's network: exit code ${code}`)));
  });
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

/** R1 */
function relayToCluster(inside: Socket): void {
  let hello = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    hello = Buffer.concat([hello, chunk]);
    const serverName = parseServerName(hello);
    if (serverName === undefined) return;
    const name = /^(.+)-control-plane$/.exec(serverName)?.[1];
    const lab = name === undefined ? undefined : attempt(() => findLab(stateOfKindCluster(name)));
    if (lab?.config.kind === undefined || readLabPid(lab) === undefined) return void inside.resetAndDestroy();
    inside.off("data", onData).pause().unshift(hello);
    void relay(inside, connect({ host: "127.0.0.1", port: lab.config.ports.apiserver }));
  };
  inside.setNoDelay(true).on("data", onData);
  inside.on("error", () => inside.destroy());
}

const datagramTargetOf = ({ port, nameServer }: HostRelay): RelayTarget =>
  nameServer === undefined ? { address: "127.0.0.1", port } : { address: nameServerAt(nameServer), port: dnsPort };
