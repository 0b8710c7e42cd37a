// Hands requests to pods and their answers back.
//
// F1. A pod that cannot be reached has taken nothing of the request: another one is asked. So it is when a pod ends between a
//     request without a body that changes nothing and its answer.
// F2. Connections to pods are used again for such requests only: a pod may close an idle one at any moment.
// F3. A client that goes away ends its request at the pod; a pod that breaks off ends the client's answer as broken.
import { Agent, type ClientRequest, type IncomingMessage, request as send } from "node:http";
import type { Duplex, Readable } from "node:stream";
import type { Random } from "@lenj/base";
import type { Headers, ServicePortRef } from "../core/actions.js";
import type { Address } from "../core/endpoints.js";

/** A pod that does not take a connection by then is not there any more. */
const connectMsMax = 2_000;

export interface Call {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly headers: Headers;
  readonly body: Readable | undefined;
  /** Ends it. */
  readonly signal: AbortSignal;
}

export interface Answer {
  readonly message: IncomingMessage;
  /** The pod's side of a connection that speaks another protocol from here on. */
  readonly upgraded?: { readonly socket: Duplex; readonly head: Buffer };
}

/** No pod answered. */
export class NoAnswerError extends Error {
  override readonly name = "NoAnswerError";

  constructor(
    readonly statusCode: number,
    message: string,
  ) {
    super(message);
  }
}

class BrokenCall extends Error {
  constructor(
    message: string,
    readonly isRepeatable: boolean,
  ) {
    super(message);
  }
}

export interface ForwarderOptions {
  readonly random: Random;
  readonly sourceAddresses?: readonly string[];
  readonly endpointsOf: (target: ServicePortRef) => readonly Address[];
}

const harmless: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #pool = new Agent({ keepAlive: true });

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  /** Rejects with NoAnswerError, or with the signal's reason. */
  async ask(target: ServicePortRef, call: Call): Promise<Answer> {
    call.signal.throwIfAborted();
    const tried = new Set<string>();
    let failure: string | undefined;
    for (;;) {
      const left = this.#options.endpointsOf(target).filter(({ host, port }) => !tried.has(`${host} ${port}`));
      const address = left[Math.floor(this.#options.random.next() * left.length)];
      if (address === undefined) {
        if (failure !== undefined) throw new NoAnswerError(502, failure);
        throw new NoAnswerError(503, `no pod of Service ${target.namespace}/${target.service} is ready`);
      }
      tried.add(`${address.host} ${address.port}`);
      try {
        return await this.#askOne(address, call);
      } catch (error) {
        call.signal.throwIfAborted();
        failure = (error as Error).message;
        if (!(error instanceof BrokenCall) || !error.isRepeatable) throw new NoAnswerError(502, failure);
      }
    }
  }

  close(): void {
    this.#pool.destroy();
  }

  #askOne(address: Address, { method, path, headers, body, signal }: Call): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const isHarmless = body === undefined && harmless.has(method) && headers["upgrade"] === undefined;
      const localAddress = this.#options.sourceAddresses?.find((own) => own.includes(":") === address.host.includes(":"));
      const outgoing = send({ ...address, localAddress, method, path, headers, setHost: false, agent: isHarmless ? this.#pool : false });
      let isConnected = false;
      // Until the answer is whole: after that its connection may be another request's.
      const onAbort = (): void => void outgoing.destroy(signal.reason as Error);
      const release = (): void => signal.removeEventListener("abort", onAbort);
      signal.addEventListener("abort", onAbort, { once: true });
      outgoing.once("close", release);
      outgoing.on("response", (message) => {
        message.once("end", release);
        resolve({ message });
      });
      outgoing.on("upgrade", (message, socket, head) => resolve({ message, upgraded: { socket, head } }));
      // After the answer began, its own stream tells.
      outgoing.on("error", (error) => reject(new BrokenCall(error.message, !isConnected || isHarmless)));
      whenConnected(outgoing, () => {
        isConnected = true;
        if (body === undefined) outgoing.end();
        else body.pipe(outgoing);
      });
    });
  }
}

function whenConnected(outgoing: ClientRequest, onConnect: () => void): void {
  outgoing.once("socket", (socket) => {
    if (!socket.connecting) return onConnect();
    const timer = setTimeout(() => outgoing.destroy(new Error("the pod takes no connection")), connectMsMax);
    socket.once("connect", onConnect);
    for (const event of ["connect", "close"]) socket.once(event, () => clearTimeout(timer));
  });
}
