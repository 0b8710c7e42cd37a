// A client of exec, attach and port-forward in every protocol version, for tests of the serving sides.

import { request } from "node:http";
import { request as requestTLS } from "node:https";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { WebSocket } from "ws";
import { SPDYSession } from "../spdy/session.js";
import { bytesOf } from "../web-socket/channels.js";

export interface ClientTLS {
  readonly cert: string;
  readonly key: string;
}

export interface Conversation {
  readonly url: string;
  readonly transport: "spdy" | "ws";
  /** "": the client names none. */
  readonly protocol: string;
  readonly tls?: ClientTLS | undefined;
  readonly tty?: boolean;
  /** Undefined: the command has no standard input. */
  readonly input?: Buffer;
  readonly size?: { readonly Width: number; readonly Height: number };
  /** Reads nothing for so long, so that every buffer on the way fills. */
  readonly idleMs?: number;
}

export interface CommandOutcome {
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  /** As the server sent it. */
  readonly status: string;
}

/** Runs one command. Rejects with the response's text when the server does not switch. */
export function talkToCommand(conversation: Conversation): Promise<CommandOutcome> {
  return conversation.transport === "spdy" ? talkOverSPDY(conversation) : talkOverWebSocket(conversation);
}

async function talkOverSPDY(conversation: Conversation): Promise<CommandOutcome> {
  const { protocol, tty = false, input, size, idleMs = 0 } = conversation;
  const session = await connect(conversation);
  const open = (streamtype: string): ReturnType<SPDYSession["open"]> => session.open({ streamtype });
  const error = await open("error");
  const stdin = input === undefined ? undefined : await open("stdin");
  const stdout = await open("stdout");
  const stderr = tty ? undefined : await open("stderr");
  const resize = tty && /^v[34]/.test(protocol) ? await open("resize") : undefined;
  if (size !== undefined) resize?.write(`${JSON.stringify(size)}\n`);
  stdin?.end(input);
  await sleep(idleMs);
  const [out, err, status] = await Promise.all([buffer(stdout), stderr === undefined ? Buffer.alloc(0) : buffer(stderr), buffer(error)]);
  session.close();
  return { stdout: out, stderr: err, status: status.toString("utf8") };
}

async function talkOverWebSocket(conversation: Conversation): Promise<CommandOutcome> {
  const { protocol, input, size, idleMs = 0 } = conversation;
  const isText = protocol.includes("base64");
  const received: Buffer[][] = [[], [], [], []];
  const socket = openWebSocket(conversation);
  socket.on("message", (data) => {
    const bytes = bytesOf(data);
    const number = (bytes[0] ?? 0) - (isText ? 0x30 : 0);
    received[number]?.push(isText ? Buffer.from(bytes.subarray(1).toString("latin1"), "base64") : bytes.subarray(1));
  });
  const closed = new Promise((resolve) => socket.once("close", resolve));
  const send = async (channel: number, bytes: Buffer): Promise<void> => {
    const message = isText ? `${channel}${bytes.toString("base64")}` : Buffer.concat([Buffer.of(channel), bytes]);
    await new Promise<void>((resolve) => socket.send(message, () => resolve()));
  };
  await opened(socket);
  if (idleMs > 0) {
    socket.pause();
    void sleep(idleMs).then(() => socket.resume());
  }
  if (size !== undefined) await send(4, Buffer.from(JSON.stringify(size)));
  for (let at = 0; at < (input?.length ?? 0); at += 60_000) await send(0, (input as Buffer).subarray(at, at + 60_000));
  if (input !== undefined && protocol.startsWith("v5")) await send(255, Buffer.of(0));
  await closed;
  const [, stdout, stderr, status] = received.map((parts) => Buffer.concat(parts)) as [Buffer, Buffer, Buffer, Buffer];
  return { stdout, stderr, status: status.toString("utf8") };
}

export interface ForwardOutcome {
  readonly answer: Buffer;
  readonly error: string;
}

/** Sends `input` to a port at once and reads the response to its end. `url` names the port for WebSocket. */
export async function talkToPort(conversation: Conversation, port: number): Promise<ForwardOutcome> {
  if (conversation.transport === "spdy") {
    const session = await connect(conversation);
    const headers = { port: String(port), requestid: "0" };
    const error = await session.open({ ...headers, streamtype: "error" });
    const data = await session.open({ ...headers, streamtype: "data" });
    error.end();
    // Ended only after the response: containerd gives the other direction half a second once one has ended.
    data.write(conversation.input);
    const [answer, problem] = await Promise.all([buffer(data), buffer(error)]);
    data.end();
    session.close();
    return { answer, error: problem.toString("utf8") };
  }
  // Both channels begin with the port.
  const [answer, error] = (await talkToChannels(conversation)).map((bytes) => bytes.subarray(2)) as [Buffer, Buffer];
  return { answer, error: error.toString("utf8") };
}

async function talkToChannels(conversation: Conversation): Promise<Buffer[]> {
  const { protocol, input = Buffer.alloc(0) } = conversation;
  const isText = protocol.includes("base64");
  const received: Buffer[][] = [[], []];
  const socket = openWebSocket(conversation);
  socket.on("message", (data) => {
    const bytes = bytesOf(data);
    const number = (bytes[0] ?? 0) - (isText ? 0x30 : 0);
    received[number]?.push(isText ? Buffer.from(bytes.subarray(1).toString("latin1"), "base64") : bytes.subarray(1));
  });
  const closed = new Promise((resolve) => socket.once("close", resolve));
  await opened(socket);
  socket.send(isText ? `0${input.toString("base64")}` : Buffer.concat([Buffer.of(0), input]));
  await closed;
  return received.map((parts) => Buffer.concat(parts));
}

function openWebSocket({ url, protocol, tls }: Conversation): WebSocket {
  return new WebSocket(url.replace(/^http/, "ws"), protocol === "" ? [] : [protocol], {
    ...tls,
    perMessageDeflate: false,
    rejectUnauthorized: false,
  });
}

function opened(socket: WebSocket): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once("open", resolve);
    socket.once("unexpected-response", (_, response) => void buffer(response).then((text) => reject(new Error(text.toString("utf8")))));
    socket.once("error", reject);
  });
}

function connect({ url, protocol, tls }: Conversation): Promise<SPDYSession> {
  const make = url.startsWith("https:") ? requestTLS : request;
  const headers = { connection: "Upgrade", upgrade: "SPDY/3.1", ...(protocol !== "" && { "x-stream-protocol-version": protocol }) };
  const asked = make(url, { method: "POST", agent: false, headers, ...tls, rejectUnauthorized: false } as never);
  return new Promise((resolve, reject) => {
    asked.once("upgrade", (_, socket: Duplex, head) => resolve(new SPDYSession(socket, { role: "client", head })));
    asked.once("response", (response) => void buffer(response).then((text) => reject(new Error(text.toString("utf8")))));
    asked.once("error", reject);
    asked.end();
  });
}
