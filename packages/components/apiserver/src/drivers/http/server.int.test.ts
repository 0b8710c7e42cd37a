// Both versions of HTTP on one port, by the runtime's own clients.
import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { request } from "node:https";
import { connect as connectTLS } from "node:tls";
import { createAuthority, issueCertificate, type KeyedCertificate } from "@lenj/component-base/pki";
import type { Exchange } from "../../rest/exchange.js";
import { HTTPServer, type ServerTLS } from "./server.js";

const nowMs = Date.now();
let authority: KeyedCertificate;
let client: KeyedCertificate;
let http: HTTPServer;
let session: ClientHttp2Session;
/** Reasons for which requests to /waits ended. */
const ends: string[] = [];
const failures: string[] = [];
const uploads: string[] = [];

function* failingPieces(): Generator<Uint8Array> {
  yield Buffer.alloc(1_000);
  throw new Error("cannot encode");
}

async function serve(exchange: Exchange): Promise<void> {
  exchange.beforeAnswer(() => exchange.setHeader("x-user", exchange.clientCertificate?.commonName ?? ""));
  switch (exchange.path) {
    case "/read":
      try {
        return await exchange.send(200, {}, await exchange.readBody(1_000_000));
      } catch (error) {
        return await exchange.send(413, {}, (error as Error).message);
      }
    case "/upload":
      return void uploads.push(await exchange.readBody(1_000).then(String, () => "cut off"));
    case "/relayed": {
      const stream = exchange.startStream(200, { "content-type": "text/plain", connection: "close" });
      for await (const piece of exchange.bodyStream()) await stream.write(piece as Buffer);
      return stream.end();
    }
    case "/long":
      return exchange.sendPieces?.(
        200,
        {},
        Array.from({ length: 3_000 }, (_, n) => Buffer.alloc(1_000, n)),
        exchange.query.has("gzip"),
      );
    case "/failing":
      return exchange.sendPieces?.(200, {}, failingPieces(), true).catch((error: Error) => {
        failures.push(error.message);
        exchange.abort?.();
      });
    default:
      await new Promise<void>((resolve) => exchange.signal.addEventListener("abort", () => resolve()));
      ends.push((exchange.signal.reason as Error).message);
  }
}

async function ask(path: string, body?: Buffer): Promise<{ code: number; headers: Record<string, unknown>; bytes: Buffer }> {
  const stream = session.request({ ":path": path, ":method": body === undefined ? "GET" : "POST" });
  const head = new Promise<Record<string, unknown>>((resolve) => stream.once("response", resolve));
  stream.end(body);
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  const headers = await head;
  return { code: Number(headers[":status"]), headers, bytes: Buffer.concat(chunks) };
}

describe("HTTPServer", () => {
  beforeAll(async () => {
    authority = await createAuthority({ commonName: "ca", validDays: 1, nowMs });
    const issue = (commonName: string, usage: "server" | "client"): Promise<KeyedCertificate> =>
      issueCertificate(authority, { commonName, dnsNames: ["localhost"], usages: [usage], validDays: 1, nowMs });
    client = await issue("jane", "client");
    const tls = { ...(await issue("server", "server")), clientCA: authority.cert };
    http = await HTTPServer.listen({ address: "127.0.0.1", port: 0, tls, onRequest: serve, onUpgrade: (_, socket) => socket.destroy() });
    session = connect(`https://localhost:${http.port}`, { ca: authority.cert, cert: client.cert, key: client.key });
  });
  afterAll(async () => {
    session.destroy();
    await http.close();
  });

  it("offers only the configured TLS versions and cipher suites", async () => {
    const identity = await issueCertificate(authority, {
      commonName: "s",
      dnsNames: ["localhost"],
      usages: ["server"],
      validDays: 1,
      nowMs,
    });
    const negotiate = async (more: Partial<ServerTLS>): Promise<string> => {
      const tls = { ...identity, clientCA: undefined, ...more };
      const server = await HTTPServer.listen({ address: "127.0.0.1", port: 0, tls, onRequest: serve, onUpgrade: () => {} });
      const socket = connectTLS({
        host: "127.0.0.1",
        servername: "localhost",
        port: server.port,
        ca: authority.cert,
        maxVersion: "TLSv1.2",
      });
      const suite = await once(socket, "secureConnect").then(
        () => socket.getCipher().standardName,
        () => "refused",
      );
      socket.destroy();
      await server.close();
      return suite;
    };
    const cipherSuites = ["RSA", "ECDSA"].map((key) => `TLS_ECDHE_${key}_WITH_CHACHA20_POLY1305_SHA256`);
    expect(cipherSuites).toContain(await negotiate({ cipherSuites }));
    expect(await negotiate({ minVersion: "TLSv1.3" })).toBe("refused");
  });

  it("knows its client, and gives bodies of any size as a whole and as they come", async () => {
    const body = Buffer.alloc(900_000, "0123456789");
    const [read, relayed, none] = [await ask("/read", body), await ask("/relayed", body), await ask("/read")];
    expect([read.code, read.headers["x-user"], read.headers["content-length"], read.bytes.equals(body)]).toEqual([
      ...[200, "jane", "900000"],
      true,
    ]);
    expect([relayed.bytes.equals(body), relayed.headers["connection"], none.bytes.length]).toEqual([true, undefined, 0]);
    expect((await ask("/read", Buffer.alloc(1_000_001))).code).toBe(413);
  });

  it("sends long answers in pieces, packed where that is wanted", async () => {
    expect((await ask("/long")).bytes.length).toBe(3_000_000);
    const packed = await ask("/long?gzip");
    expect([packed.bytes.subarray(0, 2), packed.bytes.length < 100_000]).toEqual([Buffer.from([0x1f, 0x8b]), true]);
  });

  it("ends a compressed response whose pieces fail, and keeps serving", async () => {
    const stream = session.request({ ":path": "/failing" }).on("error", () => {});
    await new Promise((resolve) => stream.resume().once("close", resolve));
    expect((await ask("/read")).code).toBe(200);
    expect(failures).toEqual(["cannot encode"]);
  });

  it("tells a request that its client has gone", async () => {
    const stream = session.request({ ":path": "/waits" });
    stream.on("error", () => {});
    await ask("/read");
    stream.close(8);
    while (ends.length === 0) await ask("/read");
    expect(ends).toEqual(["Client closed the request"]);
  });

  it("does not take a body that was cut off for a whole one", async () => {
    for (const code of [0, 8]) {
      const stream = session.request({ ":path": "/upload", ":method": "POST" }).on("error", () => {});
      stream.write("the first half");
      await ask("/read");
      stream.destroy(code === 0 ? undefined : new Error("cancelled"));
    }
    while (uploads.length < 2) await ask("/read");
    expect(uploads).toEqual(["cut off", "cut off"]);
  });

  it("serves HTTP/1.1 at the same port", async () => {
    const text = await new Promise<string>((resolve, reject) => {
      const options = { host: "localhost", port: http.port, path: "/read", method: "POST", ca: authority.cert, agent: false };
      const sent = request(options, (response) => {
        response.setEncoding("utf8").once("data", (chunk: string) => resolve(`${response.httpVersion} ${chunk}`));
      });
      sent.once("error", reject).end("hello");
    });
    expect(text).toBe("1.1 hello");
  });
});
