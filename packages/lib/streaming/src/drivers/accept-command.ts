// The serving side of exec and attach: one set of streams, whichever protocol and version the client speaks.
//
// M1. Streams exist before the first byte can arrive; nothing is lost to a late reader.
// M2. finish() sends all output, then the status, then says goodbye. The versions before v4 know a failure as text and success as silence.
// Source: k8s.io/cri-streaming remotecommand.
import type { Duplex, Readable, Writable } from "node:stream";
import type { WebSocket } from "ws";
import type { CommandStatus } from "../command/status.js";
import { SPDYSession, type SPDYStream } from "../spdy/session.js";
import { WebSocketChannels } from "../web-socket/channels.js";
import { acceptWebSocket } from "../web-socket/handshake.js";
import { acceptSPDY, isWebSocketUpgrade, negotiate, type Upgrade } from "./upgrade.js";

/** Which streams a command has. A terminal has no stderr. */
export interface WantedStreams {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

export interface CommandStreams {
  readonly stdin: Readable | undefined;
  readonly stdout: Writable | undefined;
  readonly stderr: Writable | undefined;
  /** Terminal sizes; see readTerminalSizes. */
  readonly resize: Readable | undefined;
  /** Resolves when the client is gone. */
  readonly closed: Promise<void>;
  /** Resolves when the client's connection has taken everything. */
  finish(status: CommandStatus): Promise<void>;
}

/** Upstream: streaming server's stream creation timeout. */
const streamsTimeoutMs = 30_000;

const webSocketProtocols = [
  "",
  "v5.channel.k8s.io",
  "v4.channel.k8s.io",
  "v4.base64.channel.k8s.io",
  "channel.k8s.io",
  "base64.channel.k8s.io",
];
const spdyProtocols = ["", "v4.channel.k8s.io", "v3.channel.k8s.io", "v2.channel.k8s.io", "channel.k8s.io"];

/** Undefined when the client was refused or left before its streams were there. */
export async function acceptCommand(upgrade: Upgrade, wanted: WantedStreams): Promise<CommandStreams | undefined> {
  if (!isWebSocketUpgrade(upgrade)) {
    const protocol = negotiate(upgrade, "x-stream-protocol-version", spdyProtocols);
    return protocol === undefined ? undefined : acceptOverSPDY(upgrade, protocol, wanted);
  }
  const protocol = negotiate(upgrade, "sec-websocket-protocol", webSocketProtocols);
  if (protocol === undefined) return undefined;
  return acceptWebSocket(upgrade, protocol, (socket) => channelStreams(socket, protocol, wanted));
}

function channelStreams(socket: WebSocket, protocol: string, wanted: WantedStreams): CommandStreams {
  const channels = new WebSocketChannels(socket, protocol);
  const open = (number: number, isWanted: boolean): Duplex | undefined => (isWanted ? channels.open(number) : undefined);
  const stdin = open(0, wanted.stdin);
  const stdout = open(1, wanted.stdout);
  const stderr = open(2, wanted.stderr && !wanted.tty);
  const status = channels.open(3);
  const resize = open(4, wanted.tty);
  // An empty message signals to clients that the session is established.
  channels.send(stdout !== undefined ? 1 : stderr !== undefined ? 2 : 3, Buffer.alloc(0)).catch(() => undefined);
  return {
    stdin,
    stdout,
    stderr,
    resize,
    closed: channels.closed,
    finish: async (outcome) => {
      await endAll([stdout, stderr]);
      const text = encodeStatus(protocol, outcome);
      if (text !== "") await write(status, text);
      channels.finish();
    },
  };
}

async function acceptOverSPDY(upgrade: Upgrade, protocol: string, wanted: WantedStreams): Promise<CommandStreams | undefined> {
  acceptSPDY(upgrade, protocol);
  const hasResize = wanted.tty && /^v[34]/.test(protocol);
  // Upstream only counts them. A client that asks for a terminal, and then opens stderr instead of resize, is served.
  const expected = 1 + [wanted.stdin, wanted.stdout, wanted.stderr && !wanted.tty, hasResize].filter(Boolean).length;
  const streams = new Map<string, SPDYStream>();
  let onComplete: () => void = () => undefined;
  const complete = new Promise<void>((resolve) => (onComplete = resolve));
  const session = new SPDYSession(upgrade.socket, {
    role: "server",
    head: upgrade.head,
    onStream: (stream) => {
      const name = stream.headers["streamtype"] ?? "";
      streams.set(name, stream);
      // Nothing is expected on these; their end is.
      if (name !== "stdin" && name !== "resize") stream.resume();
      if (streams.size >= expected) onComplete();
    },
  });
  const timer = setTimeout(() => session.close(), streamsTimeoutMs);
  await Promise.race([complete, session.closed]);
  clearTimeout(timer);
  const error = streams.get("error");
  if (error === undefined || streams.size < expected) return undefined;
  const stdout = streams.get("stdout");
  const stderr = streams.get("stderr");
  return {
    stdin: streams.get("stdin"),
    stdout,
    stderr,
    resize: streams.get("resize"),
    closed: session.closed,
    finish: async (outcome) => {
      await endAll([stdout, stderr]);
      const text = encodeStatus(protocol, outcome);
      if (text !== "") await write(error, text);
      await endAll([error]);
      await session.finish();
    },
  };
}

function encodeStatus(protocol: string, status: CommandStatus): string {
  if (/^v[45]/.test(protocol)) return JSON.stringify(status);
  return status.status === "Success" ? "" : (status.message ?? "");
}

function write(stream: Writable, text: string): Promise<void> {
  return new Promise((resolve) => stream.write(text, () => resolve()));
}

/** Resolves when the connection has taken what was written; a stream that is gone has nothing to wait for. */
async function endAll(streams: readonly (Writable | undefined)[]): Promise<void> {
  await Promise.all(streams.map((stream) => stream !== undefined && new Promise<void>((resolve) => stream.end(() => resolve()))));
}
