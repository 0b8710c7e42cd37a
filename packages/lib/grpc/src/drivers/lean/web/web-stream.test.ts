import { silentLogger } from "@lenj/base";
import { data, frame, headers, RawConnection, uint32Bytes } from "../../../testing/raw-peer.js";
import { flag, frameType } from "../frames.js";
import { streamWindowBytes } from "../limits.js";
import { createWebDriver } from "./web-driver.js";
import type { WebStream } from "./web-stream.js";

const whole = flag.endHeaders | flag.endStream;
const fields = (method: string, path: string, ...extra: (readonly [string, string])[]): (readonly [string, string])[] => [
  ...([
    [":method", method],
    [":scheme", "https"],
    [":path", path],
    [":authority", "localhost"],
  ] as const),
  ...extra,
];

function connect(onRequest: (stream: WebStream) => Promise<void> | void): RawConnection {
  const connection = new RawConnection();
  const driver = createWebDriver({ logger: silentLogger, clock: connection.clock, concurrentStreamsMax: 2 });
  driver.accept(connection.socket, { address: "memory", commonName: undefined }, async (stream) => onRequest(stream));
  return connection.greet();
}

describe("requests of the web", () => {
  it("are answered with headers and a body, whose last bytes end the stream", async () => {
    const connection = connect((stream) => {
      stream.respond(200, [["x-asked", `${stream.head.method} ${stream.head.path}`]]);
      stream.write(Buffer.from("one "));
      stream.end(Buffer.from("two"));
    });
    expect(await connection.send(headers(1, fields("GET", "/a?b=c"), whole)).seenLater()).toEqual([
      "1 headers :status=200 x-asked=GET /a?b=c",
      '1 data "one "',
      '1 data "two" end',
    ]);
  });

  it("have a body that comes in pieces, of which a client can send one window until somebody reads", async () => {
    const seen: string[] = [];
    let request: WebStream | undefined;
    const connection = connect((stream) => {
      request = stream;
      stream.onBody = () => seen.push(stream.isRemoteClosed ? "end" : "more");
    });
    const piece = Buffer.alloc(16_384, "x");
    connection.send(headers(1, fields("POST", "/")));
    for (let sent = 0; sent < streamWindowBytes; sent += piece.length) connection.send(data(1, piece));
    expect((await connection.seenLater()).filter((frame) => frame.startsWith("1 "))).toEqual([]);
    request?.awaitBody();
    expect(await connection.seenLater()).toContain(`1 window ${streamWindowBytes}`);
    connection.send(data(1, Buffer.from("y"), flag.endStream));
    expect([seen.at(-1), request?.takeBody().length]).toEqual(["end", streamWindowBytes + 1]);
  });

  it("are not believed when their body is shorter than they said", async () => {
    const ends: boolean[] = [];
    const connection = connect((stream) => {
      stream.onClose = (isComplete) => ends.push(isComplete);
    });
    connection.send(headers(1, fields("POST", "/", ["content-length", "5"])), data(1, Buffer.from("four"), flag.endStream));
    expect([await connection.seenLater(), ends]).toEqual([["1 reset 1"], [false]]);
  });

  it("hear once that their client has gone, and then nothing is sent", async () => {
    const ends: boolean[] = [];
    let request: WebStream | undefined;
    const connection = connect((stream) => {
      request = stream;
      stream.onClose = (isComplete) => ends.push(isComplete);
      stream.respond(200, []);
    });
    await connection.send(headers(1, fields("GET", "/"), whole)).seenLater();
    connection.send(resetOf(1));
    request?.write(Buffer.from("late"));
    request?.end();
    expect([await connection.seenLater(), ends]).toEqual([[], [false]]);
  });

  it("that nobody can answer are reset, and so are those above the limit", async () => {
    const connection = connect((stream) => (stream.head.path === "/fails" ? Promise.reject(new Error("no")) : new Promise<void>(() => {})));
    expect(await connection.send(headers(1, fields("GET", "/fails"), whole)).seenLater()).toEqual(["1 reset 8"]);
    for (const id of [3, 5, 7]) connection.send(headers(id, fields("GET", "/waits"), whole));
    expect(await connection.seenLater()).toEqual(["7 reset 7"]);
  });

  it("wait for the client's window, and end with what waited", async () => {
    const connection = connect((stream) => {
      stream.respond(200, []);
      stream.end(Buffer.alloc(65_536, "x"));
    });
    const first = await connection.send(headers(1, fields("GET", "/"), whole)).seenLater();
    expect([first.length, first.at(-1)]).toEqual([5, "1 data 16383 bytes"]);
    connection.send(windowOf(0, 10), windowOf(1, 10));
    expect(await connection.seenLater()).toEqual(['1 data "x" end']);
  });
});

const resetOf = (id: number): Buffer => frame(frameType.rstStream, 0, id, uint32Bytes(8));
const windowOf = (id: number, bytes: number): Buffer => frame(frameType.windowUpdate, 0, id, uint32Bytes(bytes));
