// The REST front behind an HTTPS listener: its requests, and those that change protocols.
import type { RESTFront } from "../../rest/front.js";
import { HTTPServer, type HTTPServerOptions } from "./server.js";
import { UpgradeExchange } from "./upgrade-exchange.js";

export function listenHTTPS(
  rest: Pick<RESTFront, "serve">,
  options: Pick<HTTPServerOptions, "address" | "port" | "tls">,
): Promise<HTTPServer> {
  return HTTPServer.listen({
    ...options,
    onRequest: (exchange) => rest.serve(exchange),
    onUpgrade: (request, socket, head) => {
      const exchange = new UpgradeExchange(request, socket, head);
      rest.serve(exchange).catch(() => socket.destroy());
    },
  });
}
