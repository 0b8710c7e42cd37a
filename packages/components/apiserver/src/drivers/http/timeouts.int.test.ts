// Connections that never make a request are closed, and requests that take long are not.
import { once } from "node:events";
import { connect as connectTCP, type Socket } from "node:net";
import { connect } from "node:tls";
import { serverTimeouts } from "@lenj/base";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import { createServerDriver, Listener } from "@lenj/grpc";
import { HTTPServer } from "./server.js";

const original = { ...serverTimeouts };
beforeAll(() => void Object.assign(serverTimeouts, { handshakeTimeout: 5_000, headersTimeout: 5_000 }));
afterAll(() => void Object.assign(serverTimeouts, original));

it("closes unfinished handshakes and headers without a response, and keeps watches, uploads and upgrades", async () => {
  const validity = { validDays: 1, nowMs: Date.now() };
  const authority = await createAuthority({ commonName: "ca", ...validity });
  const { cert, key } = await issueCertificate(authority, { commonName: "server", usages: ["server"], ...validity });
  const http = await HTTPServer.listen({
    address: "127.0.0.1",
    port: 0,
    tls: { cert, key, clientCA: undefined },
    onRequest: async (exchange) => {
      if (exchange.path === "/watch") await exchange.startStream(200, {}).write(Buffer.from("event"));
      else await exchange.send(200, {}, await exchange.readBody(100));
    },
    onUpgrade: (_request, socket) => void socket.on("error", () => {}).pipe(socket),
  });
  const rpc = createServerDriver({ receiveBytesMax: 1, toStatus: () => ({ code: 2, details: "" }) });
  const listener = await Listener.listen({
    host: "127.0.0.1",
    port: 0,
    tls: { cert, key, requireClientCert: false },
    rpc,
    onHttp1: () => {},
  });
  const open = async (port: number, text: string): Promise<Socket> => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
    await once(socket, "secureConnect");
    socket.write(text);
    return socket;
  };
  const received = async (socket: Socket): Promise<string> => (await socket.toArray()).join("");
  const head = (line: string): string => `${line} HTTP/1.1\r\nHost: a\r\n`;
  try {
    const watch = await open(http.port, `${head("GET /watch")}\r\n`);
    const upload = await open(http.port, `${head("POST /")}Connection: close\r\nContent-Length: 4\r\n\r\nla`);
    const upgrade = await open(http.port, `${head("GET /")}Connection: Upgrade\r\nUpgrade: echo\r\n\r\n`);
    watch.resume();
    const stalled = [http.port, listener.port].flatMap((port) => [
      received(connectTCP(port, "127.0.0.1")),
      open(port, "").then(received),
      open(port, head("GET /")).then(received),
    ]);
    expect(await Promise.all(stalled)).toEqual(["", "", "", "", "", ""]);
    upload.write("te");
    upgrade.write("echo");
    expect(await received(upload)).toMatch(/^HTTP\/1.1 200 .*late$/s);
    expect(String(await once(upgrade, "data"))).toBe("echo");
    expect(watch.readableEnded).toBe(false);
    expect(await received(await open(http.port, "nonsense\r\n\r\n"))).toMatch(/^HTTP\/1.1 400 /);
    for (const socket of [watch, upgrade]) socket.destroy();
  } finally {
    await Promise.all([http.close(), listener.close()]);
  }
}, 60_000);
