// The proxy's two HTTP servers: the health port, and the metrics port, which also names the proxy mode.
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { closerOf, closingOnTimeout, listen, serverTimeouts } from "@lenj/base";
import { answerHealth, type ComponentContext, requestURL } from "@lenj/component-base";
import { type ProxyState, proxyHealth } from "../core/proxy-health.js";

export interface StatusServerOptions extends Pick<ComponentContext, "clock" | "health" | "metrics"> {
  readonly address: string;
  readonly port: number;
  readonly role: "health" | "metrics";
  readonly mode: string;
  readonly state: () => ProxyState;
}

/** Rejects with the listen error. */
export async function serveStatus(options: StatusServerOptions): Promise<{ readonly port: number; close(): Promise<void> }> {
  const { role, clock, health, metrics } = options;
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { pathname: path } = requestURL(request);
    const send = (status: number, text: string, type = "text/plain; charset=utf-8"): void =>
      void response
        .writeHead(status, { "Content-Type": type, "X-Content-Type-Options": "nosniff", "Content-Length": Buffer.byteLength(text) })
        .end(text);
    if (role === "metrics" && path === "/proxyMode") return send(200, options.mode);
    if (role === "health" && (path === "/healthz" || path === "/livez")) {
      const { status, document } = proxyHealth(path, options.state(), clock.wallMs());
      return send(status, JSON.stringify(document), "application/json");
    }
    if (!(await answerHealth(request, response, health, metrics))) send(404, "404 page not found\n");
  };
  const server = createServer(serverTimeouts, (request, response) => void respond(request, response).catch(() => response.destroy()));
  const close = closerOf(closingOnTimeout(server));
  return { port: await listen(server, options.port, options.address), close };
}
