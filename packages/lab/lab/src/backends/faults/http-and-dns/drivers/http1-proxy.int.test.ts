// Each conversation runs directly and through the proxy. Both ends must see the same bytes, and the same end of the connection.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { receive, send } from "@lenj/base";
import type { HTTPFaultParameters } from "@lenj/faults";
import { serveHTTP } from "./http-proxy.js";
import type { Counted } from "./message-faults.js";
import { ProxySockets } from "./sockets.js";

const get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
const ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
const chunked = "Transfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nX-Sum: 1\r\n\r\n";

/** The client's and the server's turns alternate. The server then closes the connection, or resets it. */
const conversations: Record<string, { turns: string[]; requests?: number; isReset?: true }> = {
  "HTTP/1.0 without a host": { turns: ["GET /ready HTTP/1.0\r\n\r\n", "HTTP/1.0 200 OK\r\n\r\nready"] },
  "a POST without a body": { turns: ["POST / HTTP/1.1\r\nHost: a\r\n\r\n", ok] },
  "an empty line after a body": { turns: ["POST / HTTP/1.1\r\nContent-Length: 1\r\n\r\na\r\n", ok, get, ok], requests: 2 },
  "chunks and trailers": { turns: [`PUT / HTTP/1.1\r\n${chunked}`, `HTTP/1.1 200 OK\r\n${chunked}`, get, ok], requests: 2 },
  "pipelined requests": { turns: [`HEAD / HTTP/1.1\r\n\r\n${get}`, ok.slice(0, -2) + ok], requests: 2 },
  "a 304 with a length": { turns: [get, "HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n", get, ok], requests: 2 },
  "a refused expectation": { turns: ["PUT / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", "HTTP/1.1 401 No\r\n\r\n"] },
  "a met expectation": {
    turns: ["PUT / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", "HTTP/1.1 100 Go\r\n\r\n", "a", ok],
  },
  "unusual heads": { turns: ["BAN /\xc3\xa0 HTTP/1.1\nA:b\n c\n\n", "HTTP/1.1 200\r\nA b: \xe9\r\nno colon\r\nContent-Length: 0\r\n\r\n"] },
  "two lengths": { turns: [get, "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab"] },
  "a malformed chunk": { turns: [get, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\nrest"] },
  "a short body": { turns: [get, ok.slice(0, -1)] },
  "half a head": { turns: [get, ok.slice(0, 20)] },
  "no response": { turns: [get, ""] },
  "a reset instead of a response": { turns: [get, ""], isReset: true },
  "a reset within a body that has no length": { turns: [get, "HTTP/1.0 200 OK\r\n\r\nhalf"], isReset: true },
  "an upgrade": { turns: ["GET / HTTP/1.1\r\nUpgrade: echo\r\n\r\n", "HTTP/1.1 101 Yes\r\n\r\nhello", "A", "B"] },
  "a declined upgrade": { turns: ["GET / HTTP/1.1\r\nUpgrade: echo\r\n\r\n", ok, get, ok], requests: 2 },
  "a tunnel": { turns: ["CONNECT a:80 HTTP/1.1\r\n\r\n", "HTTP/1.1 200 OK\r\n\r\n", get, ok] },
  "another protocol": { turns: ["PING\r\n", "+PONG\r\n", "\x16\x03", "x"], requests: 0, isReset: true },
};

/** Takes every second turn, and returns all that it has received. */
async function play(socket: Socket, turns: readonly string[], side: number, step: number, onDone: () => void): Promise<string> {
  const chunks = receive(socket.setNoDelay().on("error", () => {}));
  let [received, expected] = ["", 0];
  try {
    for (const [position, turn] of turns.entries()) {
      if (position % 2 !== side) expected += turn.length;
      else
        for (let at = 0; at < turn.length; at += step) {
          await send(socket, Buffer.from(turn.slice(at, at + step), "latin1"));
          if (at + step < turn.length) await setImmediate();
        }
      while (received.length < expected) received += (await chunks.next()).value.toString("latin1");
    }
    onDone();
    for await (const chunk of chunks) received += chunk.toString("latin1");
    return `${received}<FIN>`;
  } catch {
    return `${received}<RST>`;
  } finally {
    socket.destroy();
  }
}

describe("the HTTP/1 proxy", () => {
  const server = createServer();
  let faults: Counted<HTTPFaultParameters>[] = [];
  let [direct, proxied] = [0, 0];
  const accept = async (): Promise<Socket> => (await once(server, "connection"))[0];

  beforeAll(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    direct = (server.address() as AddressInfo).port;
    proxied = (await serveHTTP(new ProxySockets(direct, [61_000, 65_535]), () => faults)).outgoing;
  });
  afterAll(() => void server.close());

  it.each(Object.entries(conversations))("only delays %s", async (_, { turns, requests = 1, isReset }) => {
    const converse = (port: number, step: number): Promise<string[]> =>
      Promise.all([
        accept().then((socket) => play(socket, turns, 1, step, () => (isReset ? socket.resetAndDestroy() : socket.end()))),
        play(connect(port, "127.0.0.1"), turns, 0, step, () => {}),
      ]);
    const expected = await converse(direct, 1e6);
    expect(expected[1]).toBe(`${turns.filter((_, position) => position % 2 === 1).join("")}<${isReset ? "RST" : "FIN"}>`);
    for (const step of [1e6, 7, 1]) {
      let hits = 0;
      faults = [
        { port: 0, delayMs: 1, onHit: () => hits++ },
        { port: 0, delayMs: 1, response: true },
      ];
      expect([...(await converse(proxied, step)), hits]).toEqual([...expected, requests]);
    }
  });

  it("connects again if the server closes its idle connection during a delay", async () => {
    faults = [{ port: 0, delayMs: 1 }];
    const client = connect(proxied, "127.0.0.1");
    client.write(get);
    const first = await accept();
    await once(first, "data");
    first.write(ok);
    await once(client, "data");
    faults = [{ port: 0, delayMs: 500, onHit: () => first.end("HTTP/1.1 408 Timeout\r\n\r\n") }];
    client.write(get);
    const second = await accept();
    expect(`${await once(second, "data")}`).toBe(get);
    second.end(ok);
    expect((await client.toArray()).join("")).toBe(ok);
  });

  it.each<[Omit<HTTPFaultParameters, "port">, string, string]>([
    [{ setCode: 204 }, ok, "HTTP/1.1 204 \r\n\r\n"],
    [{ setCode: 503 }, "HTTP/1.1 204 None\r\n\r\n", "HTTP/1.1 503 \r\nContent-Length: 0\r\n\r\n"],
    [{ setBody: "new", response: true }, `HTTP/1.1 200 OK\r\n${chunked}`, "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nnew"],
  ])("keeps the connection in step after %j", async (fault, original, edited) => {
    faults = [{ ...fault, port: 0 }];
    const [, seen] = await Promise.all([
      accept().then((socket) => play(socket, [get, original, get, original], 1, 1e6, () => socket.end())),
      play(connect(proxied, "127.0.0.1"), [get, edited, get, edited], 0, 1e6, () => {}),
    ]);
    expect(seen).toBe(`${edited}${edited}<FIN>`);
  });

  it("resets the connection instead of patching a body that was cut off", async () => {
    faults = [{ port: 0, response: true, patchBody: "{}" }];
    const [, seen] = await Promise.all([
      accept().then((socket) => play(socket, [get, ok.slice(0, -1)], 1, 1e6, () => socket.end())),
      play(connect(proxied, "127.0.0.1"), [get], 0, 1e6, () => {}),
    ]);
    expect(seen).toBe("<RST>");
  });
});
