// Requests to backends over HTTP/1.1.
//
// H1. Connections are reused only for requests that are safe to repeat: a backend may close an idle one at any moment.
import { Agent, type ClientRequestArgs, type IncomingMessage, request } from "node:http";
import type { Duplex } from "node:stream";
import { headerBytesMax } from "../core/message.js";
import { type BackendResponse, BrokenCall, type Call, type Destination, dial, isSafe } from "./backend-call.js";

interface Dialing extends ClientRequestArgs {
  readonly dialing: { readonly destination: Destination } & Pick<Call, "protocol" | "connectMs">;
}

class DialingAgent extends Agent {
  override getName(options?: ClientRequestArgs): string {
    const { destination, protocol } = (options as Dialing).dialing;
    return `${protocol} ${destination.host} ${destination.port} ${destination.serverName}`;
  }

  override createConnection(options: ClientRequestArgs, onCreated?: (error: Error | null, socket: Duplex) => void): undefined {
    const { dialing } = options as Dialing;
    dial(dialing.destination, dialing).then(
      (socket) => onCreated?.(null, socket),
      (error: Error) => onCreated?.(error, undefined as never),
    );
  }
}

export class HTTP1Backends {
  readonly #reusing = new DialingAgent({ keepAlive: true });
  readonly #single = new DialingAgent();

  /** Rejects with BrokenCall. */
  send(destination: Destination, call: Call): Promise<BackendResponse> {
    return new Promise((resolve, reject) => {
      const { method, path, body, signal, protocol, connectMs } = call;
      // Node.js adds no framing of its own to the body of a GET or DELETE.
      const framing = body !== undefined && call.headers["content-length"] === undefined && { "transfer-encoding": "chunked" };
      // No trailers are sent, and Node.js throws from a later write if a filter announces some.
      const { trailer: _, ...headers } = call.headers;
      const options: Dialing = {
        method,
        path,
        headers: { ...headers, ...framing },
        setHost: false,
        maxHeaderSize: headerBytesMax,
        agent: isSafe(call) ? this.#reusing : this.#single,
        dialing: { destination, protocol, connectMs },
      };
      const outgoing = request(options);
      // Until the response is complete: after that its connection may be another request's.
      const onAbort = (): void => {
        outgoing.destroy(signal.reason as Error);
        reject(signal.reason as Error);
      };
      const release = (): void => signal.removeEventListener("abort", onAbort);
      signal.addEventListener("abort", onAbort, { once: true });
      outgoing.once("close", release);
      outgoing.on("response", (message) => resolve(responseOf(message.once("end", release))));
      outgoing.on("upgrade", (message, socket, head) =>
        resolve({ ...responseOf(message), upgraded: { protocol: message.headers.upgrade ?? "", socket, head } }),
      );
      // Once the response has begun, its own stream reports errors.
      outgoing.on("error", (error) => reject(error instanceof BrokenCall ? error : new BrokenCall(error.message, isSafe(call))));
      // The body is left unread until there is a connection, so that another backend can get all of it.
      outgoing.once("socket", () => (body === undefined ? outgoing.end() : body.pipe(outgoing)));
    });
  }

  close(): void {
    this.#reusing.destroy();
    this.#single.destroy();
  }
}

const responseOf = (message: IncomingMessage): BackendResponse => ({
  statusCode: message.statusCode ?? 502,
  statusMessage: message.statusMessage ?? "",
  rawHeaders: message.rawHeaders,
  body: message,
  rawTrailers: () => message.rawTrailers,
});
