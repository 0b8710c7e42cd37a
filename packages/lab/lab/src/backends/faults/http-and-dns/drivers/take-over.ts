// Brings the connections that were open before an HTTP fault into its proxy, without closing them.
//
// T1. Their packets pass through a queue. At the start of a request, two new sockets take over: one appears to be the server, one the client.
// T2. watched-connection.ts decides when. Until then, and for other protocols, the packets pass unchanged.
// T3. HTTP/1 continues in the proxy, and the server sees an idle connection close.
// T4. HTTP/2 cannot continue there, because its header compression has state. Open streams are relayed, and the client gets a GOAWAY.
// T5. That refuses the new request only if the client sends it again, as gRPC does, or if a fault aborts every request. Otherwise it escapes.
// T6. If the pod has redirected the connection to its sidecar, the new client connects to the sidecar's socket.
// T7. A sidecar may connect with the address of its own client. The new server then needs a route that keeps its packets in the pod.
import { randomInt } from "node:crypto";
import { on, once } from "node:events";
import type { Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { pipeline } from "node:stream/promises";
import { setTimeout } from "node:timers/promises";
import { formatIP, getOrInsert, parseIP, SystemClock } from "@lenj/base";
import { assembleRepair, encodeVerdict, type QueuedPacket, type RepairedSocket } from "@lenj/syscalls/faults";
import { forgetFlows, tcpTupleOf } from "@lenj/syscalls/flows";
import { architecture, channelDescriptor, spawnProgram } from "@lenj/syscalls/spawn";
import { run, tryRun } from "../../../../host/drivers/run.js";
import { openNetfilterSocket } from "../../pods/drivers/netfilter-socket.js";
import { runNft } from "../../pods/drivers/nft.js";
import type { Undo } from "../../pods/drivers/undo.js";
import {
  beyondAllStreams,
  type Endpoint,
  findClientsTurns,
  framesBefore,
  goAwayBefore,
  isGRPCCall,
  isHTTP1Request,
  openedStream,
  parseSegment,
  type Segment,
} from "../open-connections.js";
import {
  guardPorts,
  impersonate,
  inPodMark,
  openConnectionChains,
  openConnectionRules,
  releasePorts,
  routeInPod,
  takeOverMark,
} from "../redirect-rules.js";
import { type Phase, WatchedConnection } from "../watched-connection.js";
import type { HTTPProxy } from "./http-proxy.js";
import { type ProxySockets, unmapped } from "./sockets.js";

const repairMsMax = 10_000;
const watchMs = 200;

const familyOf = ({ address }: Endpoint): "IPv4" | "IPv6" => (address.length === 4 ? "IPv4" : "IPv6");
const hostOf = (endpoint: Endpoint): string => formatIP(BigInt(`0x${endpoint.address.toString("hex")}`), familyOf(endpoint));
const format = (endpoint: Endpoint): string =>
  `${familyOf(endpoint) === "IPv4" ? hostOf(endpoint) : `[${hostOf(endpoint)}]`}:${endpoint.port}`;

function endpointOf(host = "", port = 0): Endpoint {
  const { family, value = 0n } = parseIP(unmapped(host)) ?? {};
  return { address: Buffer.from(value.toString(16).padStart(family === "IPv4" ? 8 : 32, "0"), "hex"), port };
}

export async function takeOverConnections(
  table: string,
  proxy: HTTPProxy,
  sockets: ProxySockets,
  hasModules: boolean,
  undo: Undo,
): Promise<void> {
  const { incoming, outgoing } = proxy;
  const connections = new Map<string, WatchedConnection>();
  let phase: Phase = "one side";
  const running = new Set<Promise<void>>();
  const [clock, ownHosts] = [
    new SystemClock(),
    Object.values(networkInterfaces()).flatMap((some = []) => some.map(({ address }) => address)),
  ];

  const start = (held: readonly Segment[]): Promise<void> => {
    const { from, to } = held[0] as Segment;
    const done: Promise<void> = takeOver(table, held, ownHosts.includes(hostOf(to)), sockets, proxy)
      .catch((error: unknown) => runNft([], releasePorts(table, from.port)).then(() => Promise.reject(error)))
      .finally(() => running.delete(done));
    running.add(done);
    return done;
  };
  const connectionOf = (key: string): WatchedConnection => getOrInsert(connections, key, () => new WatchedConnection(clock, start));

  const onPacket = (packet: QueuedPacket): void => {
    const decide = (verdict: "accept" | "drop"): void => send(encodeVerdict(packet, verdict));
    const segment = parseSegment(Buffer.from(packet.content));
    if (segment === undefined) return void decide("accept");
    const isFromClient = segment.to.port === sockets.port;
    const key = (isFromClient ? [segment.from, segment.to] : [segment.to, segment.from]).map(format).join(" ");
    const connection = connectionOf(key);
    connection.onPacket({ segment, isFromClient, decide }, phase);
    if (segment.isControl && !connection.isHolding) connections.delete(key);
  };

  const { send, bind } = openNetfilterSocket([], onPacket, undo);
  await runNft([], openConnectionRules(table, sockets.port, sockets.sourcePorts, hasModules));
  undo.add(async () => {
    phase = "both sides";
    for (const connection of connections.values()) connection.release();
    await Promise.allSettled(running);
    await runNft([], openConnectionChains.map((chain) => `flush chain inet ${table} ${chain}\n`).join(""));
  });
  // No other proxy in the pod has these ports, so they serve as queue numbers.
  await bind(incoming, "contents", table, openConnectionChains[0]);
  await bind(outgoing, "contents", table, openConnectionChains[1]);
  phase = "both sides";
  // The next bytes of a slow upload may look like a request.
  for (const key of findClientsTurns(await run("ss", ["-HtniO"]), sockets.port)) connectionOf(key).isClientsTurn ??= true;
  // T2 needs the packets of both directions.
  await setTimeout(watchMs);
  phase = "taking over";
}

/** `held` may grow meanwhile. */
async function takeOver(
  table: string,
  held: readonly Segment[],
  isIncoming: boolean,
  sockets: ProxySockets,
  proxy: HTTPProxy,
): Promise<void> {
  const { from: client, to: server, sequence, acknowledged, payload } = held[0] as Segment;
  const { segmentBytesMax, scales } = await (isIncoming ? optionsOf(server, client) : optionsOf(client, server));
  const receiver = (!isIncoming && (await sidecarOf(client))) || server;
  const swapped = scales && ([scales[1], scales[0]] as const);
  const isFromSidecar = isIncoming && (await run("ss", ["-Htn", "src", format(client), "dst", format(server)])) !== "";
  // T7. The rule may exist.
  if (isFromSidecar) await tryRun("ip", [familyOf(client) === "IPv4" ? "-4" : "-6", "-batch", "-"], { input: routeInPod(hostOf(server)) });
  const [asServer, asClient] = [(isFromSidecar ? inPodMark : takeOverMark) + randomInt(2 ** 23), takeOverMark + randomInt(2 ** 23)];
  await runNft(
    [],
    impersonate(table, asServer, format(server)) + impersonate(table, asClient, format(client)) + guardPorts(table, client.port),
  );
  // Without a SYN, a new socket would use the entry of an earlier connection from its port, and not get its address translation.
  const forget = ([toClient, toServer]: readonly Socket[]): Promise<unknown> => {
    const ownOf = (socket?: Socket): Endpoint => endpointOf(socket?.localAddress, socket?.localPort);
    const tuples = [tcpTupleOf(client, server), tcpTupleOf(ownOf(toClient), client), tcpTupleOf(ownOf(toServer), receiver)];
    return forgetFlows(
      familyOf(client),
      tuples.map((tuple) => ({ tuple })),
    );
  };
  const start = Buffer.concat(held.map((segment) => segment.payload));
  const receiveNext = (sequence + start.length) >>> 0;
  const [toClient, toServer] = (await repair(forget, [
    { ...client, mark: asServer, sendNext: acknowledged, receiveNext, segmentBytesMax, scales: isIncoming ? scales : swapped },
    { ...receiver, mark: asClient, sendNext: sequence, receiveNext: acknowledged, segmentBytesMax, scales: isIncoming ? swapped : scales },
  ])) as [Socket, Socket];
  sockets.adopt(toClient);
  toClient.unshift(start);
  const stream = isHTTP1Request(payload) ? undefined : openedStream(payload);
  if (stream === undefined) {
    toServer.resume().end();
    const inward = { host: hostOf(client), port: proxy.incoming, localAddress: hostOf(server) };
    proxy.serve(toClient, isIncoming ? inward : { host: hostOf(server), port: server.port });
    return;
  }
  const [isRepeated, aborting] = [isGRPCCall(start, stream), proxy.abortingAll()];
  if (!isRepeated) for (const fault of aborting) fault.onHit?.();
  const refused = isRepeated || aborting.length > 0 ? stream : beyondAllStreams; // T5
  toClient.write(goAwayBefore(refused));
  const relays = [pipeline(toServer, toClient), pipeline(toClient, (chunks) => framesBefore(refused, chunks), toServer)];
  void Promise.allSettled(relays);
}

/** T6 */
async function sidecarOf(client: Endpoint): Promise<Endpoint | undefined> {
  const listing = await run("ss", ["-Htn", "state", "established", "dst", format(client)]);
  const [, host, port] = /^\d+\s+\d+\s+\[?([^\s\]]+)\]?:(\d+)/.exec(listing) ?? [];
  return host === undefined ? undefined : endpointOf(host, Number(port));
}

/** Of the pod's own end of the connection. */
async function optionsOf(own: Endpoint, other: Endpoint): Promise<Pick<RepairedSocket, "segmentBytesMax" | "scales">> {
  const text = await run("ss", ["-Htni", "src", format(own), "dst", format(other)]);
  const [, segmentBytesMax] = /\smss:(\d+)/.exec(text) ?? [];
  const [, theirs, mine] = /\swscale:(\d+),(\d+)/.exec(text) ?? [];
  if (segmentBytesMax === undefined) throw new Error("The connection has closed");
  return { segmentBytesMax: Number(segmentBytesMax), scales: theirs === undefined ? undefined : [Number(theirs), Number(mine)] };
}

/** `prepare` runs before the sockets send their first packet. */
async function repair(prepare: (sockets: readonly Socket[]) => Promise<unknown>, ends: readonly RepairedSocket[]): Promise<Socket[]> {
  const program = assembleRepair(architecture(), ends, channelDescriptor);
  const child = spawnProgram(program, { hasInput: true, hasChannel: true, timeoutMs: repairMsMax });
  const sockets: Socket[] = [];
  const closed = new AbortController();
  child.once("close", () => closed.abort());
  child.stdin?.on("error", () => {}).write("\n"); // It has exited.
  for await (const [, socket] of on(child, "message", closed) as AsyncIterable<[string, Socket]>) {
    if (sockets.push(socket.setNoDelay().on("error", () => socket.destroy())) === ends.length) break;
    child.stdin?.write("\n");
  }
  await prepare(sockets);
  child.stdin?.write("\n");
  if (!closed.signal.aborted) await once(child, "close");
  return sockets;
}
