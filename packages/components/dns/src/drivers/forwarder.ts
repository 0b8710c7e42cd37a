// Questions that only servers outside the cluster can answer, passed on to them as they came.
//
// F1. A server that does not answer in `attemptTimeoutMs` is followed by the next one; the one that answered last is asked first.
// F2. The same question is under way once, whoever asks. So a server that sends our questions back to us makes no storm:
//     its question waits for the one that it came from, and both end by the time limit.
// F3. An answer counts only from the address asked, with the number and the question sent.
import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { connect } from "node:net";
import { abortable } from "@lenj/base";
import packet, { type DecodedPacket } from "dns-packet";
import type { AnswerCache } from "../core/answer-cache.js";
import type { Upstream } from "../core/corefile/forward.js";
import type { Transport } from "../core/respond.js";

/** Questions under way at once; more are refused. */
const inFlightMax = 1_000;
/** Below the 5 s that resolvers wait, so that a second server gets its turn. */
const attemptTimeoutMs = 2_000;
const idBytes = 2;

export class ForwardError extends Error {
  override readonly name = "ForwardError";
  constructor(
    readonly code: "OVERLOADED" | "UNREACHABLE",
    message: string,
  ) {
    super(message);
  }
}

export class Forwarder {
  readonly #inFlight = new Map<string, Promise<Buffer>>();
  readonly #stop = new AbortController();
  #preferred = 0;

  constructor(
    readonly upstreams: readonly Upstream[],
    readonly cache?: AnswerCache,
  ) {}

  /** Resolves with the answer to `query` under the query's own number. Rejects with ForwardError. */
  async forward(query: Buffer, transport: Transport): Promise<Buffer> {
    const key = `${transport} ${query.toString("latin1", idBytes).toLowerCase()}`;
    const kept = this.cache?.get(key);
    let exchange = kept === undefined ? this.#inFlight.get(key) : Promise.resolve(Buffer.from(kept));
    if (exchange === undefined) {
      if (this.#inFlight.size >= inFlightMax)
        throw new ForwardError("OVERLOADED", `Cannot forward more than ${inFlightMax} queries at once`);
      exchange = this.#ask(query, transport)
        .then((reply) => Buffer.from(this.cache?.put(key, reply) ?? reply))
        .finally(() => this.#inFlight.delete(key));
      this.#inFlight.set(key, exchange);
    }
    const reply = Buffer.from(await exchange);
    query.copy(reply, 0, 0, idBytes);
    copyQuestionName(query, reply);
    return reply;
  }

  /** Looks one name up, over TCP where the answer is too long for UDP. Rejects with ForwardError. */
  async lookUp(question: { readonly name: string; readonly type: string }, transport: Transport = "udp"): Promise<DecodedPacket> {
    const query = packet.encode({
      type: "query",
      id: 0,
      flags: packet.RECURSION_DESIRED,
      questions: [question] as NonNullable<packet.Packet["questions"]>,
    });
    const answer = packet.decode(await this.forward(query, transport));
    return answer.flag_tc ? packet.decode(await this.forward(query, "tcp")) : answer;
  }

  close(): void {
    this.#stop.abort(new ForwardError("UNREACHABLE", "The server is stopping"));
  }

  async #ask(query: Buffer, transport: Transport): Promise<Buffer> {
    const problems: string[] = [];

    const first = this.#preferred;
    for (let offset = 0; offset < this.upstreams.length; offset++) {
      const position = (first + offset) % this.upstreams.length;
      const upstream = this.upstreams[position] as Upstream;
      try {
        const reply = await exchangeOnce(query, upstream, transport, this.#stop.signal);
        this.#preferred = position;
        return reply;
      } catch (error) {
        if (this.#stop.signal.aborted) throw error;
        problems.push(`${upstream.address}:${upstream.port}: ${(error as Error).message}`);
      }
    }

    throw new ForwardError("UNREACHABLE", `No server responded: ${problems.join("; ")}`);
  }
}

function exchangeOnce(query: Buffer, upstream: Upstream, transport: Transport, stop: AbortSignal): Promise<Buffer> {
  const sent = Buffer.from(query);
  sent.writeUInt16BE(randomInt(0x10000), 0);
  let close: (() => void) | undefined;
  let timer: NodeJS.Timeout | undefined;
  return abortable<Buffer>(stop, (resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`no response within ${attemptTimeoutMs} ms`)), attemptTimeoutMs);
    close = (transport === "udp" ? exchangeUDP : exchangeTCP)(sent, upstream, (reply) => isAnswerTo(sent, reply) && resolve(reply), reject);
  }).finally(() => {
    clearTimeout(timer);
    close?.();
  });
}

type Exchange = (query: Buffer, upstream: Upstream, onReply: (reply: Buffer) => void, onError: (error: Error) => void) => () => void;

const exchangeUDP: Exchange = (query, upstream, onReply, onError) => {
  const socket = createSocket(upstream.address.includes(":") ? "udp6" : "udp4");
  let isClosed = false;
  socket.on("error", onError);
  socket.on("message", onReply);
  // A connected socket takes packets of that peer alone, and learns of a closed port.
  socket.connect(upstream.port, upstream.address, (error?: Error) => {
    if (error) onError(error);
    else if (!isClosed) socket.send(query);
  });
  return () => {
    if (!isClosed) socket.close();
    isClosed = true;
  };
};

const exchangeTCP: Exchange = (query, upstream, onReply, onError) => {
  const socket = connect({ host: upstream.address, port: upstream.port });
  const head = Buffer.alloc(2);
  head.writeUInt16BE(query.length);
  socket.write(Buffer.concat([head, query]));
  let held = Buffer.alloc(0);
  socket.on("data", (chunk) => {
    held = Buffer.concat([held, chunk]);
    if (held.length >= 2 && held.length >= 2 + held.readUInt16BE(0)) onReply(held.subarray(2, 2 + held.readUInt16BE(0)));
  });
  socket.on("error", onError);
  socket.on("end", () => onError(new Error("the connection closed without a response")));
  return () => socket.destroy();
};

function isAnswerTo(query: Buffer, reply: Buffer): boolean {
  if (reply.length < 12 || reply.readUInt16BE(0) !== query.readUInt16BE(0) || (reply.readUInt8(2) & 0x80) === 0) return false;
  // Some servers leave the question out of an error.
  if (reply.readUInt16BE(4) === 0) return true;
  const end = questionNameEnd(query);
  return reply.toString("latin1", 12, end).toLowerCase() === query.toString("latin1", 12, end).toLowerCase();
}

/** Who joined another's question gets its own spelling back. */
function copyQuestionName(query: Buffer, reply: Buffer): void {
  if (reply.length >= 12 && reply.readUInt16BE(4) > 0) query.copy(reply, 12, 12, questionNameEnd(query));
}

function questionNameEnd(message: Buffer): number {
  let offset = 12;
  while (offset < message.length && message[offset] !== 0) offset += 1 + (message[offset] ?? 0);
  return Math.min(offset + 1, message.length);
}
