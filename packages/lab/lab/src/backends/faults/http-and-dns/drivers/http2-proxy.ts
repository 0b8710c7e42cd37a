// Applies HTTP faults to the streams of one cleartext HTTP/2 connection, which includes gRPC.
//
// G1. An abort or a failure ends one stream. The others on its connection continue.
// G2. The client's connection and the one to the server end together.
// G3. The server's resets keep their code, because clients retry a stream that was refused.
// G4. A GOAWAY must not refuse the requests that are on their way, because few clients repeat them (RFC 9113, section 6.8).
import { once } from "node:events";
import {
  type ClientHttp2Session,
  connect,
  constants,
  createServer,
  type Http2Stream,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { groupBy } from "@lenj/base";
import { actsOnResponse, grpcStatuses, type Header } from "@lenj/faults";
import { isGRPC, type Message, matchesResponse, withoutHeaders } from "@lenj/faults/effects/http";
import { beyondAllStreams, goAwayBefore } from "../open-connections.js";
import { AbortError, applyFaults, type Faults, headersToDrop, selectFaults } from "./message-faults.js";

const { NGHTTP2_CANCEL, NGHTTP2_FLAG_END_STREAM, NGHTTP2_REFUSED_STREAM } = constants;
const limits = { maxSessionMemory: 1_024, maxHeaderListPairs: 10_000, maxSendHeaderBlockLength: 2 ** 20 };
const ignore = (): void => {}; // The stream or session closes after its error.

export function serveHTTP2(client: Socket, server: Socket, faults: () => Faults, hasEnded: () => boolean): void {
  const upstream = connect("http://pod", { ...limits, createConnection: () => server, settings: { enablePush: false } }).on(
    "error",
    ignore,
  );
  // Node.js takes a socket over, but it writes whole frames to any other stream, so that one of ours fits in between.
  const wire = Duplex.from({ readable: client, writable: client }).on("error", ignore);
  const front = createServer(limits).on("session", (session) => {
    session.on("error", ignore).once("close", () => upstream.destroy());
    upstream.once("goaway", () => session.close()).once("close", () => session.close());
    let isAnnounced = false;
    session.on("stream", (stream, headers) => {
      // After the last fault has ended, clients must reconnect to get past the proxy. By then, they have its SETTINGS.
      stream.once("close", () => {
        if (isAnnounced || !hasEnded() || session.closed || session.destroyed) return;
        isAnnounced = true;
        // G4. Node.js would ignore new streams after a GOAWAY of its own.
        wire.write(goAwayBefore(beyondAllStreams));
        session.ping(() => session.close());
      });
      stream.on("error", ignore);
      exchange(stream, headers, upstream, faults()).catch((error: unknown) => fail(stream, messageOf(headers), error));
    });
  });
  client.allowHalfOpen = false;
  front.emit("connection", wire);
}

async function exchange(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  upstream: ClientHttp2Session,
  faults: Faults,
): Promise<void> {
  const request = messageOf(headers);
  const withHost: Message = { ...request, headers: [...request.headers, ["Host", headers[":authority"] ?? ""]] };
  const matching = selectFaults(faults, withHost);
  const pending = matching.filter(actsOnResponse);
  const [requestTrailers, hasTrailers] = [trailersOf(stream), !stream.endAfterHeaders];
  const sent = await applyFaults(
    request,
    bodyOf(stream),
    matching.filter((fault) => !actsOnResponse(fault)),
  );
  if (stream.closed) return;
  if (upstream.closed || upstream.destroyed) return stream.close(NGHTTP2_REFUSED_STREAM);
  const target = { ":scheme": headers[":scheme"], ":authority": headers[":authority"], ":method": sent.method, ":path": sent.url };
  const endStream = stream.endAfterHeaders && sent.body === undefined;
  const forwarded = upstream.request(
    { ...target, ...headersOf(sent, headersToDrop(pending)) },
    { endStream, waitForTrailers: hasTrailers },
  );
  const trailers = trailersOf(forwarded);
  forwarded.on("error", ignore).once("wantTrailers", () => forwarded.sendTrailers(requestTrailers));
  forwarded.on("headers", (interim) => stream.closed || stream.destroyed || stream.additionalHeaders(interim));
  const passReset = (): void => {
    if (!forwarded.rstCode || stream.closed || stream.destroyed) return;
    // G3. Node.js gives a code of its own to the streams of a connection that it has lost.
    if (upstream.destroyed || (upstream.closed && forwarded.rstCode !== NGHTTP2_REFUSED_STREAM)) fail(stream, request, undefined);
    else stream.close(forwarded.rstCode);
  };
  forwarded.once("close", passReset);
  stream.once("close", () => forwarded.close(stream.rstCode || NGHTTP2_CANCEL));
  if (!endStream) send(sent, stream, forwarded);
  const closed = new AbortController();
  forwarded.once("close", () => closed.abort());
  const [responseHeaders, flags] = (await once(forwarded, "response", closed).finally(passReset)) as [IncomingHttpHeaders, number];
  const response = messageOf(responseHeaders);
  const received = await applyFaults(
    response,
    bodyOf(forwarded),
    pending.filter((fault) => matchesResponse(fault, response)),
  );
  if (stream.closed) return;
  const isEmpty = (flags & NGHTTP2_FLAG_END_STREAM) !== 0 && received.body === undefined;
  stream.respond({ ":status": received.code, ...headersOf(received) }, {
    endStream: isEmpty,
    waitForTrailers: !isEmpty,
    sendDate: false,
  } as object);
  stream.once("wantTrailers", () => stream.sendTrailers(trailers));
  if (!isEmpty) send(received, forwarded, stream);
}

/** Filled in when they arrive. */
function trailersOf(stream: Http2Stream): IncomingHttpHeaders {
  const trailers: IncomingHttpHeaders = {};
  stream.once("trailers", (given: IncomingHttpHeaders) => Object.assign(trailers, given));
  return trailers;
}

/** A source that was reset must not look complete. */
function send({ body }: Message, source: Http2Stream, destination: Http2Stream): void {
  if (body === undefined) source.pipe(destination, { end: false });
  else destination.write(body);
  const end = (): void => void (source.rstCode || destination.end());
  if (source.readableEnded) end();
  else source.once("end", end).resume();
}

/** Reading it to the end must not destroy the stream's other direction. */
const bodyOf = (stream: Http2Stream): AsyncIterable<Buffer> => ({
  [Symbol.asyncIterator]: () => stream.iterator({ destroyOnReturn: false }),
});

function fail(stream: ServerHttp2Stream, request: Message, error: unknown): void {
  if (stream.closed || stream.destroyed) return;
  // A client gets UNAVAILABLE, too, when it loses its server.
  if (isGRPC(request) && !stream.headersSent) {
    const [status, message] =
      error instanceof AbortError ? [error.grpcStatus, "injected fault"] : (["UNAVAILABLE", "connection lost"] as const);
    const headers = { "content-type": "application/grpc", "grpc-status": grpcStatuses.indexOf(status) + 1, "grpc-message": message };
    stream.resume().respond(headers, { endStream: true });
  } else stream.destroy(new Error("The exchange has failed"));
}

function messageOf(all: IncomingHttpHeaders): Message {
  const headers = Object.entries(all)
    .filter(([name]) => !name.startsWith(":"))
    .flatMap(([name, values]) => [values ?? []].flat().map((value): Header => [name, value]));
  return { method: all[":method"] ?? "", url: all[":path"] ?? "", code: Number(all[":status"] ?? 0), headers };
}

function headersOf({ headers, body }: Message, dropped: readonly string[] = []): OutgoingHttpHeaders {
  const kept = withoutHeaders(headers, body === undefined ? dropped : [...dropped, "Content-Length"]);
  return Object.fromEntries(
    [...groupBy(kept, ([name]) => name.toLowerCase())].map(([name, some]) => [name, some.map(([, value]) => value)]),
  );
}
