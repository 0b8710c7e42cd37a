// Relays from the lab's network to the host's DNS servers, and to the loopback ports that the user named.
//
// A child process binds the sockets in the bridge's namespace and passes them here. They stay in that namespace, while the sockets
// that this process opens are the host's.
// R1. A relay has one destination, which nothing in the lab can choose.
import { spawn } from "node:child_process";
import { createSocket, type Socket as UDPSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, isIP, type LookupFunction, Server, type Socket } from "node:net";
import { readSystemFile } from "../../../../host/drivers/user-namespace.js";
import type { Lab } from "../../../../state/drivers/lab-state.js";
import { type HostRelay, hostRelaysOf } from "../../../../topology/host-access.js";
import { insideNetwork } from "../../drivers/lab-namespaces.js";
import { parseNameServers } from "../outside.js";

const dnsPort = 53;
/** Of each UDP relay. One more closes the flow that was idle for the longest time. */
const flowsMax = 256;
const idleMsMax = 60_000;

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
      if (socket instanceof Server) socket.on("connection", (inside) => relayTCP(inside, relay));
      else relayUDP(socket, relay);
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
  const outside = connect({ ...target, noDelay: true, allowHalfOpen: true });
  // A client may stop sending and still wait for the response.
  inside.allowHalfOpen = true;
  inside.setNoDelay(true).pipe(outside).pipe(inside);
  inside.on("error", () => outside.destroy());
  outside.on("error", () => inside.resetAndDestroy());
}

function relayUDP(inside: UDPSocket, { port, nameServer }: HostRelay): void {
  /** By client, in the order of their last datagram. */
  const flows = new Map<string, { send(datagram: Buffer): void; close(): void }>();
  inside.on("message", (datagram, client) => {
    const key = `${client.address}:${client.port}`;
    const flow = flows.get(key) ?? openFlow(key, (response) => inside.send(response, client.port, client.address));
    flows.delete(key);
    flows.set(key, flow);
    if (flows.size > flowsMax) flows.values().next().value?.close();
    flow.send(datagram);
  });

  function openFlow(key: string, respond: (response: Buffer) => void): { send(datagram: Buffer): void; close(): void } {
    const address = nameServer === undefined ? "127.0.0.1" : nameServerAt(nameServer);
    const outside = createSocket(isIP(address) === 6 ? "udp6" : "udp4");
    let isClosed = false;
    const close = (): void => {
      if (isClosed) return;
      isClosed = true;
      clearTimeout(idle);
      flows.delete(key);
      outside.close();
    };
    const idle = setTimeout(close, idleMsMax);
    const connected = new Promise((resolve) => outside.once("connect", resolve));
    outside.on("error", close).on("message", (response) => {
      idle.refresh();
      respond(response);
      // Cluster DNS sends each query from a new port.
      if (nameServer !== undefined && ++responses === queries) close();
    });
    let [queries, responses] = [0, 0];
    outside.connect(nameServer === undefined ? port : dnsPort, address);
    const send = (datagram: Buffer): void => {
      queries++;
      idle.refresh();
      void connected.then(() => isClosed || outside.send(datagram));
    };
    return { send, close };
  }
}
