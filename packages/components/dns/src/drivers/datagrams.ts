// A UDP port: through helpers that move datagrams in batches (core/datagram-program.ts), or through a socket of Node.js.
//
// Owns:  the port, the helpers.
// U1. Where the helpers cannot run, or once they have ended, the socket takes their place; it is also what says why a port cannot be had.
import type { ChildProcess } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import {
  assembleDatagramMover,
  batchMax,
  boundBytes,
  encodeBatch,
  type Outgoing,
  type RawPeer,
  readDatagrams,
} from "../core/datagram-program.js";

export interface DatagramOptions {
  /** IPv4, in numbers. */
  readonly address: string;
  readonly port: number;
  /** `answer` may be called at any later time; after the port's end it does nothing. */
  readonly onMessage: (message: Buffer, answer: (message: Buffer) => void) => void;
}

/** Answers beyond these that the helpers have not taken are dropped. */
const waitingBytesMax = 8 * 1024 * 1024;

export class Datagrams {
  /** Resolves when the port was lost and cannot be had again. */
  readonly failed: Promise<Error>;
  #fail: (error: Error) => void = () => {};
  #helper: ChildProcess | undefined;
  #socket: Socket | undefined;
  #outgoing: Outgoing[] = [];
  #served: Promise<void> = Promise.resolve();
  #isClosed = false;

  private constructor(readonly options: DatagramOptions) {
    this.failed = new Promise((resolve) => {
      this.#fail = resolve;
    });
  }

  /** Rejects with the listen error. */
  static async open(options: DatagramOptions): Promise<Datagrams> {
    const port = new Datagrams(options);
    await new Promise<void>((resolve, reject) => {
      port.#served = port
        .#serveByHelpers(resolve)
        .then(() => (port.#isClosed ? undefined : port.#bindSocket()))
        .then(resolve, (error: Error) => {
          reject(error);
          port.#fail(error);
        });
    });
    return port;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#helper?.stdin?.destroy();
    await this.#served;
    const socket = this.#socket;
    this.#socket = undefined;
    if (socket !== undefined) await new Promise<void>((resolve) => socket.close(resolve));
  }

  /** Resolves when they have ended, or never began. */
  async #serveByHelpers(onBound: () => void): Promise<void> {
    const { address, port, onMessage } = this.options;
    let helper: ChildProcess;
    try {
      if (process.platform !== "linux") return;
      helper = spawnProgram(assembleDatagramMover(architecture(), address, port), { hasInput: true });
    } catch {
      return; // Another processor, or no folder for its files: U1.
    }
    this.#helper = helper;
    const onDatagram = (message: Buffer, peer: RawPeer): void => onMessage(message, (answer) => this.#queue({ message: answer, peer }));
    let rest: Buffer | undefined;
    helper.stdout?.on("data", (chunk: Buffer) => {
      if (rest === undefined) onBound();
      const bytes = rest === undefined ? chunk.subarray(boundBytes) : rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      rest = bytes.subarray(readDatagrams(bytes, onDatagram));
    });
    helper.stdout?.once("close", () => helper.stdin?.destroy());
    // Their end follows, and says enough.
    for (const stream of [helper.stdin, helper.stdout]) stream?.on("error", () => {});
    await once(helper, "close").catch(() => undefined);
    this.#helper = undefined;
  }

  #queue(datagram: Outgoing): void {
    const count = this.#outgoing.push(datagram);
    if (count === 1) queueMicrotask(() => this.#flush());
    else if (count === batchMax) this.#flush();
  }

  #flush(): void {
    const [batch, input] = [this.#outgoing, this.#helper?.stdin];
    this.#outgoing = [];
    if (batch.length > 0 && input?.writable === true && input.writableLength < waitingBytesMax) input.write(encodeBatch(batch));
  }

  async #bindSocket(): Promise<void> {
    // Peers are addresses already; by default each answer would go through a resolver, and wait for the next tick.
    const socket = createSocket({ type: "udp4", lookup: (address, _family, found) => found(null, address, 4) });
    socket.on("message", (message, { address, port }) =>
      this.options.onMessage(message, (answer) => {
        if (port !== 0) this.#socket?.send(answer, port, address);
      }),
    );
    const listening = once(socket, "listening");
    socket.bind(this.options.port, this.options.address);
    await listening.catch((error: unknown) => {
      socket.close();
      throw error;
    });
    // A peer that is gone is no concern of ours.
    socket.on("error", () => {});
    this.#socket = socket;
  }
}
