// DNS over UDP and TCP: packets in, packets out. What to answer is the caller's.
//
// D1. A packet that cannot be read is dropped (UDP) or ends its connection (TCP); it never reaches the answering function.
// D2. At most `pendingMax` questions wait for their answer at once; more are dropped, and asked again by their resolvers.
import { createSocket, type RemoteInfo } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import packet, { type DecodedPacket } from "dns-packet";
import { encodeReply, type Reply, refuseQuery, type Transport } from "../core/respond.js";

export interface Query {
  readonly name: string;
  readonly type: string;
  /** The message as it came, to be passed on. */
  readonly message: Buffer;
  readonly transport: Transport;
}

/** A Buffer is a whole message that goes back as it is. */
export type Answerer = (query: Query) => Reply | Promise<Reply | Buffer>;

export interface DNSServerOptions {
  readonly address: string;
  readonly port: number;
  readonly answer: Answerer;
}

const tcpIdleMs = 10_000;
const tcpConnectionsMax = 256;
const pendingMax = 4_096;

export class DNSServer {
  readonly #sockets = new Set<Socket>();
  readonly #udp = createSocket("udp4", (message, peer) => void this.#onDatagram(message, peer));
  readonly #tcp: Server = createServer((socket) => this.#serveConnection(socket));
  #pending = 0;
  #isClosed = false;

  private constructor(readonly options: DNSServerOptions) {}

  /** Listens on both transports. Rejects with the listen error. */
  static async start(options: DNSServerOptions): Promise<DNSServer> {
    const server = new DNSServer(options);
    await server.#listen();
    return server;
  }

  async #listen(): Promise<void> {
    const { port } = this.options;
    const { address } = await lookup(this.options.address, 4);
    this.#tcp.maxConnections = tcpConnectionsMax;
    try {
      await once(this.#udp.bind(port, address), "listening");
      await once(this.#tcp.listen(port, address), "listening");
    } catch (error) {
      this.#udp.close();
      throw error;
    }
    this.#udp.on("error", () => {}); // One datagram is lost, and its resolver asks again.
  }

  async #onDatagram(message: Buffer, { address, port }: RemoteInfo): Promise<void> {
    const reply = await this.#respond(message, "udp");
    if (reply !== undefined && port !== 0 && !this.#isClosed) this.#udp.send(reply, port, address);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const closed = Promise.all([once(this.#udp.close(), "close"), once(this.#tcp.close(), "close")]);
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  /** RFC 1035 §4.2.2: each message behind its length in two bytes. */
  #serveConnection(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    socket.on("error", () => socket.destroy());
    socket.setTimeout(tcpIdleMs, () => socket.destroy());
    let buffered = Buffer.alloc(0);
    socket.on("data", (chunk) => {
      buffered = Buffer.concat([buffered, chunk]);
      while (buffered.length >= 2 && buffered.length >= 2 + buffered.readUInt16BE(0)) {
        const end = 2 + buffered.readUInt16BE(0);
        const message = buffered.subarray(2, end);
        buffered = buffered.subarray(end);
        void this.#respond(message, "tcp").then((reply) => {
          if (reply === undefined) {
            socket.destroy();
            return;
          }
          const head = Buffer.alloc(2);
          head.writeUInt16BE(reply.length);
          socket.write(Buffer.concat([head, reply]));
        });
      }
    });
  }

  /** Never rejects. Undefined: no answer at all. */
  async #respond(message: Buffer, transport: Transport): Promise<Buffer | undefined> {
    let query: DecodedPacket;
    try {
      query = packet.decode(message);
    } catch {
      return undefined;
    }
    if (query.type !== "query" || this.#pending >= pendingMax) return undefined;
    const { answer } = this.options;
    this.#pending++;
    try {
      const { name = "", type = "A" } = query.questions?.[0] ?? {};
      const refusal = refuseQuery(query);
      if (refusal !== undefined) return encodeReply(query, refusal, transport);
      const reply = await answer({ name, type, message, transport });
      return Buffer.isBuffer(reply) ? reply : encodeReply(query, reply, transport);
    } catch {
      return encodeReply(query, { rcode: "SERVFAIL" }, transport);
    } finally {
      this.#pending--;
    }
  }
}
