// Brings the connections that were open before an HTTP fault into its proxy, without closing them.
//
// T1. Their packets pass through a queue. At the start of a request, two new sockets take over: one appears to be the server, one the client.
// T2. That happens only when each side has all that the other has sent. Until then, and for other protocols, the packets pass unchanged.
// T3. HTTP/1 continues in the proxy, and the server sees an idle connection close.
// T4. HTTP/2 cannot continue there, because its header compression has state. Open streams are relayed, and the client gets a GOAWAY.
// T5. That refuses the new request only if the client sends it again, as gRPC does, or if a fault aborts every request. Otherwise it escapes.
import { randomInt } from "node:crypto";
import { on } from "node:events";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { setTimeout } from "node:timers/promises";
import { formatIP, getOrInsert } from "@lenj/base";
import { assembleRepair, encodeVerdict, type QueuedPacket, type RepairedSocket } from "@lenj/syscalls/faults";
import { forgetFlows, tcpTupleOf } from "@lenj/syscalls/flows";
import { architecture, channelDescriptor, spawnProgram } from "@lenj/syscalls/spawn";
import { run } from "../../../../host/drivers/run.js";
import { openNetfilterSocket } from "../../pods/drivers/netfilter-socket.js";
import { runNft } from "../../pods/drivers/nft.js";
import type { Undo } from "../../pods/drivers/undo.js";
import {
  beyondAllStreams,
  type Endpoint,
  endOf,
  endsWithFrame,
  extendTail,
  findClientsTurns,
  framesBefore,
  goAwayBefore,
  isAfter,
  isGRPCCall,
  isHTTP1Request,
  openedStream,
  parseSegment,
  type Segment,
} from "../open-connections.js";
import { dropBareAcks, impersonate, openConnectionChains, openConnectionRules, takeOverMark } from "../redirect-rules.js";
import type { HTTPProxy } from "./http-proxy.js";
import type { ProxySockets } from "./sockets.js";

const repairMsMax = 10_000;
const watchMs = 200;
const [acknowledgeMsMax, pollMs] = [3_000, 5];

interface Connection {
  /** The tail of each side. */
  fromClient?: readonly Segment[];
  fromServer?: readonly Segment[];
  /** The end of the client's data, until the server has acknowledged it. */
  unacknowledged?: number | undefined;
  /** While it is being taken over: the client's segments in order, from the start of its request. */
  held?: Segment[];
  /** The latest payload came from the client, so an HTTP/1 request may be incomplete. */
  isClientsTurn?: boolean;
  hasFailed?: boolean;
}

const familyOf = ({ address }: Endpoint): "IPv4" | "IPv6" => (address.length === 4 ? "IPv4" : "IPv6");
const hostOf = (endpoint: Endpoint): string => formatIP(BigInt(`0x${endpoint.address.toString("hex")}`), familyOf(endpoint));
const format = (endpoint: Endpoint): string =>
  `${familyOf(endpoint) === "IPv4" ? hostOf(endpoint) : `[${hostOf(endpoint)}]`}:${endpoint.port}`;

/** T2 */
function startsRequest(segment: Segment, { fromClient = [], fromServer = [], isClientsTurn }: Connection): boolean {
  const endsAt = (tail: readonly Segment[], end: number): boolean => tail.slice(-1).every((last) => last.isPushed && endOf(last) === end);
  if (segment.isControl || !endsAt(fromClient, segment.sequence) || !endsAt(fromServer, segment.acknowledged)) return false;
  if (isHTTP1Request(segment.payload)) return isClientsTurn !== true;
  return openedStream(segment.payload) !== undefined && [fromClient, fromServer].every((tail) => tail.length === 0 || endsWithFrame(tail));
}

/** T2. After the take-over, nobody would send a lost segment again. */
async function awaitAcknowledgement(connection: Connection): Promise<void> {
  for (const sinceMs = performance.now(); connection.unacknowledged !== undefined; await setTimeout(pollMs))
    if (performance.now() > sinceMs + acknowledgeMsMax) throw new Error("The server has not acknowledged the client's earlier data");
}

export async function takeOverConnections(table: string, proxy: HTTPProxy, sockets: ProxySockets, undo: Undo): Promise<void> {
  const { incoming, outgoing } = proxy;
  const connections = new Map<string, Connection>();
  let [seesBothSides, isWatching] = [false, false];
  const running = new Set<Promise<unknown>>();

  const onPacket = (packet: QueuedPacket): "accept" | "drop" => {
    const segment = parseSegment(Buffer.from(packet.content));
    if (segment === undefined) return "accept";
    const isFromClient = segment.to.port === sockets.port;
    const key = (isFromClient ? [segment.from, segment.to] : [segment.to, segment.from]).map(format).join(" ");
    const connection = getOrInsert(connections, key, (): Connection => ({}));
    const { unacknowledged } = connection;
    if (!isFromClient && !isAfter(unacknowledged ?? 0, segment.acknowledged)) connection.unacknowledged = undefined;
    const last = connection.held?.at(-1);
    if (last !== undefined) {
      if (isFromClient && unacknowledged !== undefined && !isAfter(endOf(segment), unacknowledged)) return "accept";
      if (isFromClient && segment.sequence === endOf(last)) connection.held?.push(segment);
      return "drop";
    }
    if (isWatching && isFromClient && connection.hasFailed !== true && startsRequest(segment, connection)) {
      const held = [segment];
      connection.held = held;
      // After a failure, TCP sends the dropped packets again.
      const done: Promise<unknown> = awaitAcknowledgement(connection)
        .then(() => takeOver(table, held, packet.queue === incoming, sockets, proxy))
        .catch(() => connections.set(key, { hasFailed: true }))
        .finally(() => running.delete(done));
      running.add(done);
      return "drop";
    }
    if (segment.isControl) connections.delete(key);
    else if (segment.payload.length > 0) {
      const side = isFromClient ? "fromClient" : "fromServer";
      const tail = extendTail(connection[side] ?? [], segment);
      connection[side] = tail;
      if (isFromClient && seesBothSides && tail.at(-1) === segment) connection.unacknowledged = endOf(segment);
      connection.isClientsTurn = isFromClient;
    }
    return "accept";
  };

  const { send, bind } = openNetfilterSocket([], (packet) => send(encodeVerdict(packet, onPacket(packet))), undo);
  await runNft([], openConnectionRules(table, sockets.port, sockets.sourcePorts));
  undo.add(async () => {
    await Promise.all(running);
    await runNft([], openConnectionChains.map((chain) => `flush chain inet ${table} ${chain}\n`).join(""));
  });
  // No other proxy in the pod has these ports, so they serve as queue numbers.
  await bind(incoming, "contents", table, openConnectionChains[0]);
  await bind(outgoing, "contents", table, openConnectionChains[1]);
  seesBothSides = true;
  // The next bytes of a slow upload may look like a request.
  for (const key of findClientsTurns(await run("ss", ["-HtniO"]), sockets.port))
    getOrInsert(connections, key, (): Connection => ({})).isClientsTurn ??= true;
  // T2 needs the packets of both directions.
  await setTimeout(watchMs);
  isWatching = true;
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
  const swapped = scales && ([scales[1], scales[0]] as const);
  const [asServer, asClient] = [server, client].map(() => takeOverMark + randomInt(2 ** 24)) as [number, number];
  await runNft(
    [],
    impersonate(table, asServer, format(server)) + impersonate(table, asClient, format(client)) + dropBareAcks(table, client.port),
  );
  await forgetFlows(familyOf(client), [{ tuple: tcpTupleOf(client, server) }]);
  const start = Buffer.concat(held.map((segment) => segment.payload));
  const receiveNext = (sequence + start.length) >>> 0;
  const [toClient, toServer] = (await repair([
    { ...client, mark: asServer, sendNext: acknowledged, receiveNext, segmentBytesMax, scales: isIncoming ? scales : swapped },
    { ...server, mark: asClient, sendNext: sequence, receiveNext: acknowledged, segmentBytesMax, scales: isIncoming ? swapped : scales },
  ])) as [Socket, Socket];
  sockets.adopt(toClient);
  toClient.unshift(start);
  const stream = isHTTP1Request(payload) ? undefined : openedStream(payload);
  if (stream === undefined) {
    toServer.resume().end();
    proxy.serve(toClient, isIncoming ? { host: hostOf(client), port: proxy.incoming } : { host: hostOf(server), port: server.port });
    return;
  }
  const [isRepeated, aborting] = [isGRPCCall(start, stream), proxy.abortingAll()];
  if (!isRepeated) for (const fault of aborting) fault.onHit?.();
  const refused = isRepeated || aborting.length > 0 ? stream : beyondAllStreams; // T5
  toClient.write(goAwayBefore(refused));
  const relays = [pipeline(toServer, toClient), pipeline(toClient, (chunks) => framesBefore(refused, chunks), toServer)];
  void Promise.allSettled(relays);
}

/** Of the pod's own end of the connection. */
async function optionsOf(own: Endpoint, other: Endpoint): Promise<Pick<RepairedSocket, "segmentBytesMax" | "scales">> {
  const text = await run("ss", ["-Htni", "src", format(own), "dst", format(other)]);
  const [, segmentBytesMax] = /\smss:(\d+)/.exec(text) ?? [];
  const [, theirs, mine] = /\swscale:(\d+),(\d+)/.exec(text) ?? [];
  if (segmentBytesMax === undefined) throw new Error("The connection has closed");
  return { segmentBytesMax: Number(segmentBytesMax), scales: theirs === undefined ? undefined : [Number(theirs), Number(mine)] };
}

async function repair(ends: readonly RepairedSocket[]): Promise<Socket[]> {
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
  return sockets;
}
