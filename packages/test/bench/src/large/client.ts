// One HTTP/2 connection to an API server, with client-go's flow control windows.
import { type ClientHttp2Session, connect } from "node:http2";
import { inParallel } from "../store/load.js";

export interface Target {
  readonly url: string;
  readonly authority: string;
  readonly token: string;
}

export interface Request {
  readonly path: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export class Client {
  readonly #session: ClientHttp2Session;

  constructor(readonly target: Target) {
    this.#session = connect(target.url, { ca: target.authority, settings: { initialWindowSize: 4 << 20 }, maxSessionMemory: 100 });
    this.#session.once("connect", () => this.#session.setLocalWindowSize(1 << 30));
    // Its requests fail with the same error.
    this.#session.on("error", () => {});
  }

  /** Reads the response and discards it. Rejects unless the request succeeded. */
  send({ path, method = "GET", headers, body }: Request): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request({
        ":method": method,
        ":path": path,
        authorization: `Bearer ${this.target.token}`,
        "accept-encoding": "gzip",
        ...(body !== undefined && { "content-type": "application/json" }),
        ...headers,
      });
      let [code, start] = [0, ""];
      stream.on("response", (response) => (code = Number(response[":status"])));
      stream.on("data", (chunk: Buffer) => (start ||= chunk.toString("utf8", 0, 300)));
      stream.on("error", reject);
      stream.on("close", () => (code >= 200 && code < 300 ? resolve() : reject(new Error(`${method} ${path}: ${code} ${start}`))));
      stream.end(body);
    });
  }

  /** Sends `count` requests, `concurrency` at a time. */
  repeat(count: number, concurrency: number, requestOf: (n: number) => Request): Promise<void> {
    return inParallel(count, concurrency, (n) => this.send(requestOf(n)));
  }

  close(): void {
    this.#session.destroy();
  }
}
