import type { IncomingMessage, ServerResponse } from "node:http";
import { peerOf } from "./base-exchange.js";
import { HTTPExchange } from "./http-exchange.js";

export function http1Exchange(request: IncomingMessage, response: ServerResponse): HTTPExchange {
  return new HTTPExchange(request, request, peerOf(request.socket), {
    body: response,
    start: (code, headers, isStream) => {
      response.writeHead(code, headers);
      if (isStream) response.flushHeaders();
    },
    abort: () => response.destroy(),
  });
}
