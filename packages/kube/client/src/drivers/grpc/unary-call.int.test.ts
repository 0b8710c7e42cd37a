import { once } from "node:events";
import { createServer, type Http2Server, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import type { MethodDefinition } from "@grpc/grpc-js";
import { SystemClock } from "@lenj/base";
import { createUnaryClient, type UnaryCaller } from "@lenj/grpc";
import { callUnary } from "./unary-call.js";

const method = {
  path: "/lenj.Text/Ask",
  requestSerialize: (text: string) => Buffer.from(text),
  responseDeserialize: (bytes: Buffer) => bytes.toString(),
} as MethodDefinition<string, string>;

const answerBytes = Buffer.concat([Buffer.from([0, 0, 0, 0, 4]), Buffer.from("well")]);
let server: Http2Server;
let client: UnaryCaller;
const sessions: ServerHttp2Session[] = [];

async function start(onStream: (stream: ServerHttp2Stream, headers: Record<string, unknown>) => void): Promise<void> {
  server = createServer();
  server.on("session", (session) => sessions.push(session));
  server.on("stream", (stream, headers) => {
    stream.on("error", () => {});
    if (headers[":path"] === method.path) onStream(stream, headers);
    else stream.respond({ ":status": 200, "grpc-status": "12" }, { endStream: true });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  client = createUnaryClient({
    target,
    connectTimeoutMs: 10_000,
    keepAlive: { timeMs: 15_000, timeoutMs: 10_000 },
    clock: new SystemClock(),
  });
}

const ask = (signal?: AbortSignal): Promise<string> =>
  callUnary(client, method, "hello", { headers: [["authorization", "Bearer a"]], signal });

function answer(stream: ServerHttp2Stream, trailers: Record<string, string>): void {
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers(trailers));
  stream.end(answerBytes);
}

afterEach(async () => {
  client.close();
  for (const session of sessions.splice(0)) session.destroy();
  if (!server.listening) return;
  server.close();
  await once(server, "close");
});

it("shows who asks, and reads the answer", async () => {
  let authorization: unknown;
  await start((stream, headers) => {
    authorization = headers["authorization"];
    answer(stream, { "grpc-status": "0" });
  });
  expect([await ask(), authorization]).toEqual(["well", "Bearer a"]);
});

it("tells of a refusal with its details", async () => {
  await start((stream) =>
    stream.respond(
      { ":status": 200, "grpc-status": "5", "grpc-message": "no%20such%20thing", "lenj-status-bin": Buffer.from("{}").toString("base64") },
      { endStream: true },
    ),
  );
  const error = (await ask().catch((problem: unknown) => problem)) as { metadata: { get(name: string): unknown[] } };
  expect(error).toMatchObject({ code: 5, details: "no such thing" });
  expect(String(error.metadata.get("lenj-status-bin")[0])).toBe("{}");
});

it.each<[string, (stream: ServerHttp2Stream) => void, { code: number; details: RegExp }]>([
  [
    "a server that speaks no gRPC",
    (stream) => stream.respond({ ":status": 404 }, { endStream: true }),
    { code: 12, details: /^Received HTTP status code 404/ },
  ],
  ["a connection that broke", (stream) => stream.session?.destroy(), { code: 14, details: /^(?!No connection)/ }],
])("tells of %s", async (_, onStream, { code, details }) => {
  await start(onStream);
  const error = (await ask().catch((problem: unknown) => problem)) as { code: number; details: string };
  expect(error.code).toBe(code);
  expect(error.details).toMatch(details);
});

it("tells that nobody listens", async () => {
  await start(() => {});
  server.close();
  await once(server, "close");
  await expect(ask()).rejects.toMatchObject({
    code: 14,
    details: expect.stringMatching(/^No connection established. Last error: .*ECONNREFUSED/) as string,
  });
});

it("asks again on a new connection what a leaving server has not looked at", async () => {
  let count = 0;
  await start((stream) => answer(stream, { "grpc-status": "0" }));
  server.on("session", (session) => {
    if (count++ === 0) session.goaway();
  });
  expect([await ask(), count]).toEqual(["well", 2]);
});

it("ends with the reason of its signal", async () => {
  await start(() => {});
  const reason = new Error("enough");
  await expect(ask(AbortSignal.abort(reason))).rejects.toBe(reason);
  const abort = new AbortController();
  const asked = ask(abort.signal);
  abort.abort(reason);
  await expect(asked).rejects.toBe(reason);
});
