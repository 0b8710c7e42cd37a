import { SystemClock } from "@lenj/base";
import type { ConnectionOptions, UnaryCaller } from "../../../client-port.js";
import type { RpcDriverOptions } from "../../../port.js";
import {
  type DriverFactory,
  pathOf,
  startTextServer,
  TextError,
  type TextHandlers,
  type TextServer,
} from "../../../testing/text-service.js";
import { createUnaryClient } from "../../factories.js";
import { createGrpcJsDriver } from "../../grpc-js/grpc-js-driver.js";
import { createLeanDriver } from "../lean-driver.js";
import { UnaryClient } from "./unary-client.js";

const drivers: readonly (readonly [string, DriverFactory])[] = [
  ["lean", createLeanDriver],
  ["grpc-js", createGrpcJsDriver],
];
const never = new Promise<never>(() => {});

const pairs = (["lean", "grpc-js"] as const).flatMap((client) => drivers.map(([server, factory]) => ({ client, server, factory })));

describe.each(pairs)("the $client unary client at the $server server", ({ client: driver, factory }) => {
  const clientOf = (port: number): UnaryCaller => createUnaryClient(optionsOf(port), driver);
  let server: TextServer;
  let client: UnaryCaller;

  const start = async (ask: NonNullable<TextHandlers["ask"]>, options: Partial<RpcDriverOptions> = {}): Promise<void> => {
    server = await startTextServer((given) => factory({ ...given, ...options }), { ask });
    client = clientOf(server.port);
  };
  const ask = async (text: string, timeoutMs = 20_000, signal?: AbortSignal): Promise<string> =>
    (await client.call(pathOf("Ask"), Buffer.from(text), { timeoutMs, signal })).toString();

  afterEach(async () => {
    client.close();
    await server.close();
  });

  it("gives every call its own answer, whatever their sizes and their order", async () => {
    await start(async (text) => {
      if (text.length % 2 === 0) await new Promise((resolve) => setImmediate(resolve));
      return text.toUpperCase();
    });
    const texts = ["a", "bb", "c".repeat(700_001), ...Array.from({ length: 100 }, (_, n) => `call ${n}`)];
    expect(await Promise.all(texts.map((text) => ask(text)))).toEqual(texts.map((text) => text.toUpperCase()));
  });

  it("fails with the server's status, at the deadline, and when nobody wants the answer any more", async () => {
    await start((text) => (text === "no" ? Promise.reject(new TextError(9, "100 % no")) : never));
    await expect(ask("no")).rejects.toMatchObject({ code: 9, details: "100 % no", isUnseen: false });
    await expect(ask("wait", 30)).rejects.toMatchObject({ code: 4 });
    const abort = new AbortController();
    const given = ask("wait", 20_000, abort.signal);
    abort.abort();
    await expect(given).rejects.toMatchObject({ code: 1 });
  });

  it("is retired when the last call has its answer, and takes no new ones", async () => {
    let answer: (text: string) => void = () => {};
    await start((text) => (text === "late" ? new Promise((resolve) => (answer = resolve)) : text));
    const late = ask("late");
    await ask("now");
    let isDone = false;
    client.retire(() => (isDone = true));
    await expect(ask("new")).rejects.toMatchObject({ code: 14, isUnseen: true });
    expect(isDone).toBe(false);
    answer("at last");
    expect([await late, isDone]).toEqual(["at last", true]);
  });

  it("connects again after its server has gone, and says which calls nobody saw", async () => {
    await start((text) => text);
    expect(await ask("one")).toBe("one");
    const { port } = server;
    await server.close();
    await expect(ask("two")).rejects.toMatchObject({ code: 14 });
    await expect(ask("three")).rejects.toMatchObject({ code: 14, isUnseen: true });
    server = await startTextServer(factory, { ask: (text) => `${text} again` });
    client.close();
    client = clientOf(server.port);
    expect([port > 0, await ask("four")]).toEqual([true, "four again"]);
  });
});

it("keeps calls back that a server does not take yet", async () => {
  let most = 0;
  let now = 0;
  const server = await startTextServer((options) => createLeanDriver({ ...options, concurrentStreamsMax: 3 }), {
    ask: async (text) => {
      most = Math.max(most, ++now);
      await new Promise((resolve) => setImmediate(resolve));
      now -= 1;
      return text;
    },
  });
  const client = clientOf(server.port);
  const ask = (n: number): Promise<Buffer> => client.call(pathOf("Ask"), Buffer.from(`${n}`), { timeoutMs: 20_000 });
  // The first answer comes after the server has said how many it takes.
  await ask(0);
  const answers = await Promise.all(Array.from({ length: 20 }, (_, n) => ask(n)));
  expect([answers.map(String), most]).toEqual([Array.from({ length: 20 }, (_, n) => `${n}`), 3]);
  client.close();
  await server.close();
});

it("opens a new connection when it runs out of stream identifiers", async () => {
  const server = await startTextServer(createLeanDriver, { ask: async (_, call) => call.peer.address });
  const client = clientOf(server.port, { streamIDMax: 5 });
  const peers: string[] = [];
  for (let n = 0; n < 7; n++) peers.push(String(await client.call(pathOf("Ask"), Buffer.from(""), { timeoutMs: 20_000 })));
  expect(peers.map((peer) => peers.indexOf(peer))).toEqual([0, 0, 0, 3, 3, 3, 6]);
  client.close();
  await server.close();
});

function clientOf(port: number, options: { streamIDMax?: number } = {}): UnaryClient {
  return new UnaryClient({ ...options, ...optionsOf(port) });
}

function optionsOf(port: number): ConnectionOptions {
  return {
    target: `127.0.0.1:${port}`,
    connectTimeoutMs: 10_000,
    clock: new SystemClock(),
    keepAlive: { timeMs: 10_000, timeoutMs: 10_000 },
  };
}
