import { Client, credentials, Server, ServerCredentials } from "@grpc/grpc-js";
import { resultOf, SystemClock } from "@lenj/base";
import { BatchService, type Request } from "@lenj/proto/calls";
import type { UnaryCaller, UnaryCallOptions } from "../../client-port.js";
import type { RpcCall, RpcDriverOptions } from "../../port.js";
import { failureOf, pathOf, startTextServer, TextError, type TextHandlers, type TextServer, until } from "../../testing/text-service.js";
import { batchedCallsMax } from "../batch-limits.js";
import { createUnaryClient } from "./unary-client.js";

const never = new Promise<never>(() => {});
/** Only an ordinary call can have response headers. */
const kindOf = (call: RpcCall) => (call.sendHeaders === undefined ? "batched" : "ordinary");

const clientOf = (port: number) =>
  createUnaryClient({
    target: `127.0.0.1:${port}`,
    userAgent: "tester",
    connectTimeoutMs: 10_000,
    clock: new SystemClock(),
    keepAlive: { timeMs: 10_000, timeoutMs: 10_000 },
  });

let server: TextServer;
let client: UnaryCaller;
const call = async (text: string, options: Partial<UnaryCallOptions> = {}, path = pathOf("Ask")) =>
  (await client.call(path, Buffer.from(text), { timeoutMs: 20_000, ...options })).toString();

/** Returns once the server has accepted the stream of batches. */
async function start(handler: NonNullable<TextHandlers["ask"]>, options: Partial<RpcDriverOptions> = {}) {
  server = await startTextServer({ ask: (text, rpc) => (text.startsWith("kind?") ? kindOf(rpc) : handler(text, rpc)) }, options);
  client = clientOf(server.port);
  while ((await call("kind?")) !== "batched");
  server.done.length = 0;
}

afterEach(async () => {
  client.close();
  await server.close();
});

describe.each(["batched", "ordinary"])("%s calls", (kind) => {
  const ask = (text: string, options: Partial<UnaryCallOptions> = {}, path?: string) =>
    call(text, { hasLargeResponse: kind === "ordinary", ...options }, path);

  it("each get their own response, whatever their sizes and their order", async () => {
    await start(async (text) => {
      if (text.length % 2 === 0) await new Promise((resolve) => setImmediate(resolve));
      return text.toUpperCase();
    });
    expect(await ask("kind?")).toBe(kind);
    const texts = ["a", "c".repeat(700_001), ...Array.from({ length: 100 }, (_, n) => `${"d".repeat(n * 600)} ${n}`)];
    expect(await Promise.all(texts.map((text) => ask(text)))).toEqual(texts.map((text) => text.toUpperCase()));
  });

  it("are checked and counted one by one, with their own metadata", async () => {
    const onCall = ({ metadata }: RpcCall) => {
      if (metadata.get("token") === "bad") throw new TextError(16, "bad token");
    };
    await start((_, { metadata, peer }) => `${metadata.get("token")} ${metadata.get("user-agent")} ${peer.address}`, { onCall });
    const outcomes = await Promise.all([
      ask("a", { headers: [["token", "good"]] }),
      failureOf(ask("a", { headers: [["token", "bad"]] })),
      ask("a"),
    ]);
    expect(outcomes).toEqual([
      expect.stringMatching(/^good tester grpc-node-js\S+ 127\.0\.0\.1:\d+$/),
      "16 bad token",
      expect.stringMatching(/^undefined tester /),
    ]);
    expect(server.done.sort()).toEqual([0, 0, 16].map((code) => `${pathOf("Ask")} ${code}`));
  });

  it("fail with the server's status and trailers", async () => {
    const fields = [["why-bin", Buffer.from([0, 255])]] as const;
    await start(() => Promise.reject(new Error()), { toStatus: () => ({ code: 9, details: "100 % nö", fields }) });
    await expect(ask("no")).rejects.toMatchObject({ code: 9, details: "100 % nö", isUnseen: false, metadata: new Map(fields) });
    await expect(ask("undecodable")).rejects.toMatchObject({ code: 13 });
    await expect(ask("a", {}, pathOf("Nothing"))).rejects.toMatchObject({ code: 12 });
  });

  it("abort their handler at the deadline, when cancelled, and when the client closes", async () => {
    const signals: AbortSignal[] = [];
    await start((_, { signal }) => {
      signals.push(signal);
      return never;
    });
    const abort = new AbortController();
    const failures = [ask("a", { signal: abort.signal }), ask("a")].map(failureOf);
    await until(() => signals.length === 2);
    abort.abort();
    await until(() => signals[0]?.aborted === true);
    expect(await failureOf(ask("a", { timeoutMs: 30 }))).toMatch(/^4 /);
    await ask("kind?");
    await until(() => signals[2]?.aborted !== false);
    expect(signals[1]?.aborted).toBe(false);
    client.close();
    await until(() => signals[1]?.aborted === true);
    expect(await Promise.all(failures)).toEqual([expect.stringMatching(/^1 /), expect.stringMatching(/^1 /)]);
  });

  it("get their responses from a client that is retired, which takes no new ones", async () => {
    let answer: ((text: string) => void) | undefined;
    await start(() => new Promise((resolve) => (answer = resolve)));
    const late = ask("late");
    await until(() => answer !== undefined);
    let isDone = false;
    client.retire(() => (isDone = true));
    await expect(ask("new")).rejects.toMatchObject({ code: 14, isUnseen: true });
    expect(isDone).toBe(false);
    answer?.("at last");
    expect([await late, isDone]).toEqual(["at last", true]);
  });

  it("get their responses from a server that drains, which is then done", async () => {
    let answer: ((text: string) => void) | undefined;
    await start(() => new Promise((resolve) => (answer = resolve)));
    const late = ask("late");
    await until(() => answer !== undefined);
    const drained = server.driver.drain();
    for (let turns = 0; turns < 50; turns++) await new Promise((resolve) => setImmediate(resolve));
    answer?.("at last");
    expect(await late).toBe("at last");
    await drained;
  });

  it("are unseen only if no server can have them", async () => {
    let isRunning = false;
    await start(() => {
      isRunning = true;
      return never;
    });
    const seen = ask("one").catch((error: unknown) => error);
    await until(() => isRunning);
    await server.close();
    expect(await seen).toMatchObject({ code: 14, isUnseen: false });
    await expect(ask("two")).rejects.toMatchObject({ code: 14 });
    await expect(ask("three")).rejects.toMatchObject({ code: 14, isUnseen: true });
  });
});

it("makes ordinary calls of what exceeds the limits of batches", async () => {
  const waiting: (() => void)[] = [];
  await start((_, rpc) => new Promise((resolve) => waiting.push(() => resolve(kindOf(rpc)))));
  expect(await call(`kind?${"x".repeat(70_000)}`)).toBe("ordinary");
  const calls = Array.from({ length: batchedCallsMax + 2 }, () => call("a"));
  await until(() => waiting.length === calls.length);
  for (const answer of waiting) answer();
  expect((await Promise.all(calls)).slice(batchedCallsMax - 1)).toEqual(["batched", "ordinary", "ordinary"]);
});

it("sends a call that has waited for others, although the busy server answers nothing", async () => {
  let running = 0;
  await start(() => {
    running += 1;
    return never;
  });
  const stuck = Array.from({ length: 10 }, () => failureOf(call("a")));
  await until(() => running === stuck.length);
  for (let round = 0; round < 3; round++) expect(await call("kind?")).toBe("batched");
  client.close();
  await Promise.all(stuck);
});

it("ends a stream of batches that has too many calls", async () => {
  await start(() => never);
  const stock = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = BatchService.exchange;
  const stream = stock.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  const request = (id: number): Request => ({ id, path: pathOf("Ask"), metadata: [], message: Buffer.alloc(0) });
  stream.write({ requests: Array.from({ length: batchedCallsMax + 1 }, (_, id) => request(id)) });
  expect(await failureOf(stream.toArray())).toMatch(/^8 more than 1000 /);
  stock.close();
});

it("works with a server that has no batches", async () => {
  await start(() => "");
  client.close();
  const stock = new Server();
  const same = (bytes: Buffer) => bytes;
  stock.register(
    pathOf("Ask"),
    (rpc: { request: Buffer }, done: (error: null, response: Buffer) => void) => done(null, rpc.request),
    same,
    same,
    "unary",
  );
  client = clientOf(await resultOf<number>((done) => stock.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), done)));
  try {
    for (const text of ["a", "b", "c"]) expect(await call(text)).toBe(text);
  } finally {
    stock.forceShutdown();
  }
});
