// The serving side of port-forward: connections of a client to ports of a pod, whichever protocol carries them.
//
// F1. A connection's bytes wait until the port is connected, and its response waits until the client reads it.
// F2. A failing port closes only its own connection, with the reason on its error stream.
// Source: k8s.io/cri-streaming portforward.
import type { Duplex } from "node:stream";
import { createWebSocketStream, type WebSocket } from "ws";
import { SPDYSession, type SPDYStream } from "../spdy/session.js";
import type { Substream } from "../substream.js";
import { WebSocketChannels } from "../web-socket/channels.js";
import { acceptWebSocket } from "../web-socket/handshake.js";
import { acceptSPDY, isWebSocketUpgrade, negotiate, type Upgrade } from "./upgrade.js";

/** Connects `stream` to a port. Resolves when all of the port's output is written to `stream`; rejects with the error for the client. */
export type ConnectPort = (port: number, stream: Substream) => Promise<void>;

export const portForwardProtocol = "portforward.k8s.io";
/** SPDY inside the binary messages of a WebSocket. */
export const tunnelProtocol = `SPDY/3.1+${portForwardProtocol}`;

/** A stream whose partner does not come by then is dropped. Upstream: streamCreationTimeout. */
const pairTimeoutMs = 30_000;
const webSocketProtocols = ["", "v4.channel.k8s.io", "v4.base64.channel.k8s.io", "channel.k8s.io", "base64.channel.k8s.io", tunnelProtocol];

/** `ports`: those of the channel protocols, which name them in advance. Resolves when the client is gone. */
export async function servePortForward(upgrade: Upgrade, ports: readonly number[], connect: ConnectPort): Promise<void> {
  if (!isWebSocketUpgrade(upgrade)) {
    if (negotiate(upgrade, "x-stream-protocol-version", [portForwardProtocol]) === undefined) return;
    acceptSPDY(upgrade, portForwardProtocol);
    return serveStreams(upgrade.socket, upgrade.head, connect);
  }
  const protocol = negotiate(upgrade, "sec-websocket-protocol", webSocketProtocols);
  if (protocol === undefined) return;
  await acceptWebSocket(upgrade, protocol, (socket) =>
    protocol === tunnelProtocol
      ? serveStreams(createWebSocketStream(socket), Buffer.alloc(0), connect)
      : serveChannels(socket, protocol, { ports, connect }),
  );
}

/** Channels 2i (data) and 2i+1 (error) of the i-th port; each starts with its port, little endian. */
async function serveChannels(
  socket: WebSocket,
  protocol: string,
  { ports, connect }: { ports: readonly number[]; connect: ConnectPort },
): Promise<void> {
  const channels = new WebSocketChannels(socket, protocol);
  await Promise.all(
    ports.map(async (port, position) => {
      const data = channels.open(position * 2);
      const error = channels.open(position * 2 + 1).resume();
      const intro = Buffer.alloc(2);
      intro.writeUInt16LE(port);
      data.write(intro);
      error.write(intro);
      await connectPair(connect, port, { data, error });
    }),
  );
  channels.finish();
  await channels.closed;
}

/** An error and a data stream for each connection, told apart by their request ID. */
function serveStreams(connection: Duplex, head: Buffer, connect: ConnectPort): Promise<void> {
  const waiting = new Map<string, SPDYStream>();
  const session = new SPDYSession(connection, {
    role: "server",
    head,
    onStream: (stream) => {
      const isError = stream.headers["streamtype"] === "error";
      // Old clients name no request; their streams' numbers follow each other, the error stream first.
      const id = stream.headers["requestid"] ?? String(isError ? stream.id : stream.id - 2);
      const partner = waiting.get(id);
      if (partner === undefined || (partner.headers["streamtype"] === "error") === isError) {
        waiting.set(id, stream);
        const timer = setTimeout(() => waiting.get(id) === stream && waiting.delete(id) && stream.destroy(), pairTimeoutMs);
        timer.unref();
        return;
      }
      waiting.delete(id);
      const [data, error] = isError ? [partner, stream] : [stream, partner];
      error.resume();
      // connectPair does not reject.
      void connectPair(connect, Number(data.headers["port"]), { data, error });
    },
  });
  return session.closed;
}

async function connectPair(connect: ConnectPort, port: number, { data, error }: { data: Substream; error: Substream }): Promise<void> {
  let problem = "";
  try {
    if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new Error(`invalid port ${port}`);
    await connect(port, data);
  } catch (failure) {
    problem = (failure as Error).message;
  }
  if (problem !== "") error.write(problem);
  await Promise.all([data, error].map((stream) => new Promise<void>((resolve) => stream.end(() => resolve()))));
  // What the client still sends has nowhere to go.
  data.discard();
}
