// Applies HTTP faults to the messages of one HTTP/1 connection. Other protocols, such as TLS, pass unchanged.
//
// P1. What no fault edits passes byte for byte, over one connection to the server. So do the end and the reset of either side.
// P2. An abort or any failure resets the client's connection; the proxy invents no final response.
// P3. If the server closes its idle connection while a fault delays a request, that request gets a new connection.
import type { Socket } from "node:net";
import { reset } from "@lenj/base";
import { actsOnResponse } from "@lenj/faults";
import { type Message, matchesResponse, withoutHeaders } from "@lenj/faults/effects/http";
import { type BodyLength, bodyLengthOf, formatHead, type Head, mayHaveBody, valuesOf } from "../http1-heads.js";
import { Direction } from "./http1-direction.js";
import { applyFaults, type Faults, headersToDrop, selectFaults } from "./message-faults.js";

export interface HTTP1Options {
  readonly connect: () => Promise<Socket>;
  readonly faults: () => Faults;
  readonly hasEnded: () => boolean;
}

/** A request that awaits its response. */
interface Exchange {
  readonly clientsMethod: string;
  readonly sentMethod: string;
  readonly faults: Faults;
}

const without = (message: Message, names: readonly string[]): Message => ({ ...message, headers: withoutHeaders(message.headers, names) });

export class HTTP1Connection {
  readonly #requests: Direction;
  readonly #exchanges: Exchange[] = [];
  #server: Socket | undefined;
  #responses: Promise<void> | undefined;
  #isHolding = false;

  constructor(
    readonly client: Socket,
    readonly options: HTTP1Options,
  ) {
    this.#requests = new Direction(client, () => this.#connect());
  }

  async serve(): Promise<void> {
    try {
      for (;;) {
        const head = await this.#requests.readHead("request");
        if (head === undefined) break;
        await this.#forwardRequest(head);
      }
      await this.#requests.passRest();
    } catch {
      if (this.client.destroyed && this.#server !== undefined) reset(this.#server);
      // A server may respond and disconnect before it has read the request.
      if (this.#server?.destroyed) await this.#responses;
      reset(this.client);
    }
  }

  async #connect(): Promise<Socket> {
    if (this.#server === undefined) {
      this.#server = await this.options.connect();
      this.#responses = this.#forwardResponses(this.#server).catch(() => reset(this.client));
    }
    return this.#server;
  }

  async #forwardRequest(head: Head): Promise<void> {
    let { message } = head;
    // Java's client offers this with every request. Declining it keeps the responses visible.
    if (valuesOf(message, "upgrade").includes("h2c")) message = without(message, ["Upgrade", "HTTP2-Settings", "Connection"]);
    const matching = selectFaults(this.options.faults(), message);
    const [now, later] = [matching.filter((fault) => !actsOnResponse(fault)), matching.filter(actsOnResponse)];
    const length = bodyLengthOf(message, "request");
    // The body is read here, so the server cannot be the one that asks for it.
    if (
      now.some(({ setBody, patchBody }) => (setBody ?? patchBody) !== undefined) &&
      valuesOf(message, "expect").includes("100-continue")
    ) {
      this.client.write("HTTP/1.1 100 Continue\r\n\r\n");
      message = without(message, ["Expect"]);
    }
    const body = new Body(this.#requests, length);
    this.#isHolding = true;
    const sent = await applyFaults(message, body.content(), now);
    this.#isHolding = false;
    this.#exchanges.push({ clientsMethod: message.method, sentMethod: sent.method, faults: later });
    await body.forward(head, without(sent, headersToDrop(later)));
  }

  async #forwardResponses(server: Socket): Promise<void> {
    const responses = new Direction(server, async () => this.client);
    const isIdle = (): boolean => this.#isHolding && this.#exchanges.length === 0;
    for (;;) {
      await responses.hasBytes().catch((error: unknown) => isIdle() || Promise.reject(error));
      // P3
      if (isIdle()) {
        this.#server = undefined;
        return void server.destroy();
      }
      const [exchange] = this.#exchanges;
      const head = exchange && (await responses.readHead("response"));
      if (exchange === undefined || head === undefined) break;
      const { code } = head.message;
      const isSwitch = code === 101 || (exchange.sentMethod === "CONNECT" && code >= 200 && code < 300);
      if (isSwitch || code < 200) responses.write(head.raw);
      else await this.#forwardResponse(responses, head, exchange);
      if (isSwitch) break;
    }
    this.#requests.isOpaque = true;
    await responses.passRest();
  }

  async #forwardResponse(responses: Direction, head: Head, { clientsMethod, sentMethod, faults }: Exchange): Promise<void> {
    const { message } = head;
    this.#exchanges.shift();
    const hasBody = mayHaveBody(sentMethod, message.code);
    const body = new Body(responses, hasBody ? bodyLengthOf(message, "response") : 0);
    const matching = faults.filter((fault) => matchesResponse(fault, message));
    let received = await applyFaults({ ...message, method: sentMethod }, body.content(), matching);
    // After the last fault has ended, clients must reconnect to get past the proxy.
    if (this.options.hasEnded())
      received = { ...received, headers: [...withoutHeaders(received.headers, ["Connection", "Keep-Alive"]), ["Connection", "close"]] };
    // Some clients wait for the body that these announce, whatever the status.
    if (hasBody && !mayHaveBody(sentMethod, received.code)) received = without(received, ["Content-Length", "Transfer-Encoding"]);
    if (!mayHaveBody(clientsMethod, received.code)) await body.replace(formatHead(head, received));
    else await body.forward(head, hasBody ? received : { body: new Uint8Array(), ...received });
  }
}

/** The body that follows a head. It can be read once. */
class Body {
  readonly #pieces: ReturnType<Direction["readBody"]>;

  constructor(
    readonly direction: Direction,
    length: BodyLength,
  ) {
    this.#pieces = direction.readBody(length);
  }

  async *content(): AsyncGenerator<Buffer> {
    for await (const { bytes, isContent } of this.#pieces) if (isContent) yield bytes;
    if (this.direction.isOpaque) throw new Error("The body is incomplete");
  }

  /** Sends `message`, with this body unless it has its own. */
  async forward(head: Head, message: Message): Promise<void> {
    const { body } = message;
    if (body !== undefined) {
      const headers = withoutHeaders(message.headers, ["Content-Length", "Transfer-Encoding", "Trailer"]);
      return await this.replace(formatHead(head, { ...message, headers: [...headers, ["Content-Length", `${body.length}`]] }), body);
    }
    this.direction.write(formatHead(head, message));
    for await (const { bytes } of this.#pieces) this.direction.write(bytes);
    await this.direction.flush();
  }

  /** Sends `parts`, and discards what is left of this body. */
  async replace(...parts: Uint8Array[]): Promise<void> {
    for (const part of parts) this.direction.write(part);
    await this.direction.flush();
    while ((await this.#pieces.next()).done !== true);
  }
}
