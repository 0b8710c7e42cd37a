import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { Peer } from "./base-exchange.js";
import { HTTPExchange } from "./http-exchange.js";

/** Headers that describe an HTTP/1.1 connection, as a proxied response may have them. HTTP/2 forbids them. */
const connectionHeaders = new Set(["connection", "transfer-encoding", "keep-alive", "upgrade", "proxy-connection", "http2-settings", "te"]);

export function http2Exchange(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  rawHeaders: readonly string[],
  peer: Peer,
): HTTPExchange {
  if (headers.expect?.toLowerCase() === "100-continue" && !stream.closed) stream.additionalHeaders({ ":status": 100 });
  return new HTTPExchange({ method: headers[":method"], url: headers[":path"], headers, rawHeaders }, stream, peer, {
    body: stream,
    start: (code, fields) => {
      const sent: OutgoingHttpHeaders = { ":status": code };
      for (const name in fields) if (!connectionHeaders.has(name)) sent[name] = fields[name];
      if (!stream.destroyed && !stream.closed) stream.respond(sent);
    },
    // close() would first end the body, which the client could take for the whole response.
    abort: () => stream.destroy(new Error("The response was broken off")),
  });
}
