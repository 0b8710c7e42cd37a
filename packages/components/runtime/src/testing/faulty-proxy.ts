// A reverse proxy on loopback that stands in front of a registry and injects faults.
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer, type ServerOptions } from "node:https";
import type { AddressInfo } from "node:net";

/** A response of the proxy's own, or the registry's response cut off after some bytes. Undefined forwards the request unchanged. */
export type Fault =
  | { readonly status: number; readonly headers?: Readonly<Record<string, string>>; readonly body?: string }
  | { readonly cutAfterBytes: number }
  | undefined;

export interface ProxiedRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage["headers"];
  readonly atMs: number;
}

export class FaultyProxy {
  readonly requests: ProxiedRequest[] = [];
  fault: (request: ProxiedRequest) => Fault | Promise<Fault> = () => undefined;

  readonly port: number;
  /** "127.0.0.1:port" */
  readonly host: string;

  private constructor(
    private readonly server: Server,
    private readonly target: string,
  ) {
    this.port = (server.address() as AddressInfo).port;
    this.host = `127.0.0.1:${this.port}`;
    server.on("request", (incoming: IncomingMessage, response: ServerResponse) => void this.#serve(incoming, response));
  }

  /** `target` is "host:port". With `tls` the proxy serves HTTPS. */
  static async start(target: string, tls?: ServerOptions): Promise<FaultyProxy> {
    const server = tls === undefined ? createServer() : createSecureServer(tls);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return new FaultyProxy(server, target);
  }

  async close(): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }

  async #serve({ method = "GET", url = "/", headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const seen = { method, url, headers, atMs: performance.now() };
    this.requests.push(seen);
    const fault = await this.fault(seen);
    if (fault !== undefined && "status" in fault) return void response.writeHead(fault.status, fault.headers).end(fault.body);
    const forwarded = request(`http://${this.target}${url}`, { method, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      let left = fault?.cutAfterBytes ?? Number.POSITIVE_INFINITY;
      answer.on("end", () => left >= 0 && response.end());
      answer.on("data", (chunk: Buffer) => {
        if (left >= chunk.length) response.write(chunk);
        else if (left >= 0) response.write(chunk.subarray(0, left), () => response.socket?.end());
        left -= chunk.length;
      });
    });
    forwarded.on("error", () => response.destroy()).end();
  }
}
