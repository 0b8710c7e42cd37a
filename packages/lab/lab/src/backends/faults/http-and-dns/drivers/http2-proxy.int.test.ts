// grpc-js and curl as peers.
import { once } from "node:events";
import { connect, constants, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { Client, credentials, Server, ServerCredentials, type ServerDuplexStream, status } from "@grpc/grpc-js";
import { describeNeeding } from "@lenj/base/testing";
import type { HTTPFaultParameters } from "@lenj/faults";
import { tryRun } from "../../../../host/drivers/run.js";
import { serveHTTP } from "./http-proxy.js";
import { ProxySockets } from "./sockets.js";

let faults: HTTPFaultParameters[] = [];
const inject = (...given: Omit<HTTPFaultParameters, "port">[]): void => void (faults = given.map((fault) => ({ ...fault, port: 0 })));
const proxyFor = async (port: number): Promise<number> =>
  (await serveHTTP(new ProxySockets(port, [61_000, 65_535]), () => faults)).outgoing;

describe("the HTTP fault proxy with gRPC", () => {
  const server = new Server();
  const encode = (value: string): Buffer => Buffer.from(value);
  let client: Client;
  let handled = 0;
  const call = (method: string, value: string): Promise<unknown> =>
    new Promise((resolve) =>
      client.makeUnaryRequest(`/shop.Cart/${method}`, encode, String, value, (error, reply) => resolve(reply ?? status[error?.code ?? 0])),
    );

  beforeAll(async () => {
    const add = ({ request }: { request: string }, respond: (error: object | null, reply?: string) => void): void => {
      handled++;
      respond(request === "missing" ? { code: status.NOT_FOUND } : null, request);
    };
    server.register("/shop.Cart/Add", add as never, encode, String, "unary");
    server.register("/shop.Cart/Chat", (chat: ServerDuplexStream<string, string>) => chat.pipe(chat), encode, String, "bidi");
    const port = await new Promise<number>((resolve) =>
      server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
    );
    client = new Client(`127.0.0.1:${await proxyFor(port)}`, credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  });
  afterAll(() => {
    client.close();
    server.forceShutdown();
  });

  it("passes large messages and the server's own status", async () => {
    inject({ delayMs: 1 });
    expect(await call("Add", "x".repeat(3e6))).toHaveLength(3e6);
    expect([await call("Add", "missing"), await call("Other", "a")]).toEqual(["NOT_FOUND", "UNIMPLEMENTED"]);
  });

  it.each<[Omit<HTTPFaultParameters, "port">, string, number]>([
    [{ abort: true }, "UNAVAILABLE", 0],
    [{ grpcStatus: "RESOURCE_EXHAUSTED" }, "RESOURCE_EXHAUSTED", 0],
    [{ grpcStatus: "INTERNAL", response: true }, "INTERNAL", 1],
  ])("ends a call with %j as %s, and no other stream", async (fault, expected, reached) => {
    inject({ ...fault, path: "/shop.Cart/Add" });
    handled = 0;
    const chat = client.makeBidiStreamRequest("/shop.Cart/Chat", encode, String);
    chat.write("before,");
    expect([await call("Add", "a"), handled]).toEqual([expected, reached]);
    expect(await text(chat.end("after"))).toBe("before,after");
  });
});

describeNeeding(["curl"], "the HTTP fault proxy with HTTP/2", () => {
  const server = createServer(
    (request, response) => void text(request).then((body) => response.end(JSON.stringify({ url: request.url, body }))),
  );
  let port = 0;
  const curl = async (...args: string[]): Promise<string> => {
    const { stdout, stderr } = await tryRun("curl", ["-sS", "--noproxy", "*", "--http2-prior-knowledge", ...args, `127.0.0.1:${port}/a`]);
    return stdout + stderr;
  };

  beforeAll(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    port = await proxyFor((server.address() as AddressInfo).port);
  });
  afterAll(() => void server.close());

  it("edits requests and responses", async () => {
    inject({ setPath: "/b", setBody: "new" }, { response: true, setCode: 503, patchBody: '{"c":1}' });
    expect(await curl("-d", "older", "-w", " %{http_code}")).toBe('{"url":"/b","body":"new","c":1} 503');
  });

  it("matches the authority as the Host header", async () => {
    inject({ requestHeaders: "Host: shop", setPath: "/b" });
    expect([await curl("-H", "Host: shop"), await curl()]).toEqual(['{"url":"/b","body":""}', '{"url":"/a","body":""}']);
  });

  it("resets an aborted stream, and leaves a gRPC status to gRPC", async () => {
    inject({ abort: true });
    expect(await curl()).toMatch(/stream \d+ was not closed cleanly|reset/);
    inject({ grpcStatus: "INTERNAL" });
    expect(await curl()).toBe('{"url":"/a","body":""}');
  });
});

describe("the HTTP fault proxy with the streams of HTTP/2", () => {
  const server = createServer().on("stream", (stream, { ":path": path = "" }) => {
    stream.on("error", () => {});
    if (path === "/refused") return stream.close(constants.NGHTTP2_REFUSED_STREAM);
    stream.additionalHeaders({ ":status": 103 });
    stream.respond({}, { waitForTrailers: true });
    if (path === "/cut") return void stream.write("half", () => setImmediate(() => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM)));
    stream.resume().once("trailers", (trailers) => stream.once("wantTrailers", () => stream.sendTrailers(trailers)).end("all"));
  });
  afterAll(() => void server.close());

  beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));

  it("asks a client to reconnect after the fault, with a GOAWAY that refuses no request", async () => {
    inject();
    const session = connect(`http://127.0.0.1:${await proxyFor((server.address() as AddressInfo).port)}`);
    session
      .request({ ":path": "/cut" })
      .on("error", () => {})
      .resume();
    expect((await once(session, "goaway")).slice(0, 2)).toEqual([constants.NGHTTP2_NO_ERROR, 2 ** 31 - 1]);
    session.destroy();
  });

  it("passes reset codes, interim responses and trailers", async () => {
    inject({ delayMs: 1 });
    const session = connect(`http://127.0.0.1:${await proxyFor((server.address() as AddressInfo).port)}`);
    const eventsOf = (path: string): Promise<unknown[]> =>
      new Promise((resolve) => {
        const seen: unknown[] = [];
        const stream = session.request({ ":method": "POST", ":path": path }, { waitForTrailers: true }).on("error", () => {});
        for (const event of ["headers", "response", "trailers"]) stream.on(event, (given) => seen.push(given[":status"] ?? given.sum));
        stream.once("wantTrailers", () => stream.sendTrailers({ sum: "1" })).once("close", () => resolve([...seen, stream.rstCode]));
        stream.resume().end("body");
      });
    try {
      expect(await eventsOf("/refused")).toEqual([constants.NGHTTP2_REFUSED_STREAM]);
      expect(await eventsOf("/cut")).toEqual([103, 200, constants.NGHTTP2_ENHANCE_YOUR_CALM]);
      expect(await eventsOf("/")).toEqual([103, 200, "1", 0]);
    } finally {
      session.destroy();
    }
  });
});
