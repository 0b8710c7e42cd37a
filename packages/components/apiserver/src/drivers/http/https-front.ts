// The REST front behind an HTTPS listener: its requests, and those that change protocols.
import type { Exchange } from "../../rest/exchange.js";
import type { RESTFront } from "../../rest/front.js";
import { HTTPServer, type HTTPServerOptions } from "./server.js";
import { UpgradeExchange } from "./upgrade-exchange.js";

export function listenHTTPS(
  rest: Pick<RESTFront, "serve">,
  options: Pick<HTTPServerOptions, "address" | "port" | "tls"> & { readonly hsts?: string },
): Promise<HTTPServer> {
  const serve = (exchange: Exchange): Promise<void> => {
    if (options.hsts) exchange.setHeader("strict-transport-security", options.hsts);
    return rest.serve(exchange);
  };
  return HTTPServer.listen({
    ...options,
    onRequest: serve,
    onUpgrade: (request, socket, head) => {
      const exchange = new UpgradeExchange(request, socket, head);
      serve(exchange).catch(() => socket.destroy());
    },
  });
}
