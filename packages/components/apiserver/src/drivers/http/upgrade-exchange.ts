// A request that asks to change protocols: answered by hand on its socket until a relay takes the connection over or a WebSocket is made of it.

import type { IncomingMessage } from "node:http";
import { STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import { isWebSocketUpgrade } from "@lenj/streaming";
import type { Exchange, ResponseStream, UpgradeRequest } from "../../rest/exchange.js";
import { BaseExchange, peerOf } from "./base-exchange.js";
import { startWebSocketAnswer } from "./web-socket-response.js";

export class UpgradeExchange extends BaseExchange implements Exchange {
  readonly upgrade: UpgradeRequest;
  readonly #headers = new Map<string, string | readonly string[]>();
  #hasStarted = false;

  constructor(request: IncomingMessage, socket: Duplex, head: Buffer) {
    super(request, request, peerOf(request.socket));
    this.upgrade = { request, socket, head, announce: (code) => this.#begin(code) };
    socket.once("close", () => this.life.abort(new Error("Client closed the connection")));
    socket.on("error", () => {
      // Its `close` follows and aborts the request.
    });
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  readBody(): Promise<Buffer> {
    return Promise.resolve(Buffer.alloc(0));
  }

  setHeader(name: string, value: string | readonly string[]): void {
    this.#headers.set(name, value);
  }

  async send(code: number, headers: Readonly<Record<string, string>>, body: Uint8Array | readonly Uint8Array[] | string): Promise<void> {
    const bytes = typeof body === "string" ? Buffer.from(body) : body instanceof Uint8Array ? body : Buffer.concat(body);
    this.#writeHead(code, { ...headers, "content-length": String(bytes.length) });
    this.upgrade.socket.end(bytes);
    await Promise.resolve();
  }

  startStream(code: number, headers: Readonly<Record<string, string>>): ResponseStream {
    if (code === 200 && isWebSocketUpgrade(this.upgrade)) {
      this.#begin(101);
      return startWebSocketAnswer(this.upgrade, headers["content-type"] ?? "");
    }
    // The end of the connection is the end of the body.
    this.#writeHead(code, headers);
    const { socket } = this.upgrade;
    return {
      write: async (chunk) => {
        this.signal.throwIfAborted();
        if (!socket.write(chunk)) await new Promise<void>((resolve) => socket.once("drain", resolve).once("close", resolve));
      },
      end: () => socket.end(),
      destroy: () => socket.destroy(),
    };
  }

  #begin(code: number): void {
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    this.onAnswer?.(code);
  }

  #writeHead(code: number, headers: Readonly<Record<string, string>>): void {
    this.#begin(code);
    const lines = [`HTTP/1.1 ${code} ${STATUS_CODES[code] ?? ""}`, "connection: close"];
    for (const [name, value] of [...this.#headers, ...Object.entries(headers)]) {
      for (const one of typeof value === "string" ? [value] : value) lines.push(`${name}: ${one}`);
    }
    this.upgrade.socket.write(`${lines.join("\r\n")}\r\n\r\n`);
  }
}
