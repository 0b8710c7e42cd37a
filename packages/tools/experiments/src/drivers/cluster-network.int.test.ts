// Requests through the lab's tunnel, and directly to localhost.
import { once, setMaxListeners } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { temporaryDirectory } from "@lenj/base/testing";
import { openTunnel, streamOf } from "@lenj/lab/drivers";
import type { HTTPRequest } from "../run/requests.js";
import { ClusterNetwork } from "./cluster-network.js";

describe.each(["192.0.2.1", "127.0.0.1"])("a request to %s", (host) => {
  const socketPath = `${temporaryDirectory("tunnel")}/socket`;
  const raw: Record<string, (socket: Socket) => unknown> = {
    "/closed": (socket) => socket.end("HTTP/1.0 200 OK\r\n\r\nall"),
    "/bare-lf": (socket) => socket.end("HTTP/1.1 200 OK\nContent-Length: 3\n\nall"),
    "/short": (socket) => socket.end("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"),
    "/no-last-chunk": (socket) => socket.end("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"),
    "/reset": (socket) => socket.write("HTTP/1.0 200 OK\r\n\r\nhalf", () => socket.resetAndDestroy()),
    "/late-reset": (socket) => socket.write("HTTP/1.0 200 OK\r\n\r\nhalf", () => setTimeout(() => socket.resetAndDestroy(), 50)),
    "/complete": (socket) => socket.write("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nall", () => socket.resetAndDestroy()),
    "/early": (socket) => socket.end("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nall", () => socket.destroy()),
    "/empty": (socket) => socket.write("HTTP/1.1 204 None\r\n\r\n", () => socket.resetAndDestroy()),
    "/bom": (socket) => socket.end("HTTP/1.1 200 OK\r\n\r\n\ufeffprêt"),
    "/latin": (socket) => socket.end("HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=ISO-8859-1\r\n\r\nprêt", "latin1"),
    "/upgrade": (socket) => socket.write("HTTP/1.1 101 Yes\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n"),
  };
  const server = createServer((request, response) => {
    const { url = "", method, headers } = request;
    if (url in raw) return void raw[url]?.(request.socket);
    if (url === "/large") return void response.end("x".repeat(5e6));
    response.setHeader("X-Long", "x".repeat(20_000)).setHeader("Content-Encoding", "gzip");
    void text(request).then((body) => response.end(gzipSync(`${method} ${body} ${headers.authorization}`)));
  });
  // It leads every address to loopback.
  const tunnel = createServer().on("connect", (request, socket) =>
    openTunnel(Object.assign(request, { url: request.url?.replace(host, "127.0.0.1") }), socket, new Set()),
  );
  const lab = { openServiceProxy: async () => ({ server: { socketPath }, close: async () => {} }) };
  const network = new ClusterNetwork({ lab } as never);
  const ended = new AbortController();
  setMaxListeners(0, ended.signal);
  let address = "";
  const request = (path: string, more: Partial<HTTPRequest> = {}) =>
    network.request(address, "", { url: `http://${address}${path}`, ...more }, ended.signal);

  beforeAll(async () => {
    await Promise.all([once(server.listen(0, "127.0.0.1"), "listening"), once(tunnel.listen(socketPath), "listening")]);
    address = `${host}:${(server.address() as AddressInfo).port}`;
  });
  afterAll(async () => {
    ended.abort();
    await network.close();
    for (const one of [server, tunnel]) one.close().closeAllConnections();
  });

  it.each(["/bom", "/latin"])("decodes the text of %s", async (path) => expect((await request(path)).body).toBe("prêt"));

  it.each(["/reset", "/late-reset", "/short", "/no-last-chunk"])("fails if the body of %s is cut off", (path) =>
    expect(request(path)).rejects.toThrow("before the end of the response"),
  );

  it.each([
    ["/closed", 200, 3],
    ["/bare-lf", 200, 3],
    ["/complete", 200, 3],
    ["/empty", 204, 0],
    ["/upgrade", 101, 0],
    ["/large", 200, 5e6],
  ])("reads all of %s", async (path, status, length) => {
    const response = await request(path);
    expect([response.status, response.body.length]).toEqual([status, length]);
  });

  it("reads the response of a server that closed before the last write of the request", async () => {
    const accepted = once(server, "connection");
    const socket = await network.connect(address, "", ended.signal);
    socket.write("GET /early HTTP/1.1\r\nHost: a\r\n\r\n");
    await once((await accepted)[0], "close");
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    // Directly, bytes would make the server's kernel reset the connection.
    for (const rest of host === "127.0.0.1" ? [""] : ["", "late"]) await new Promise((resolve) => socket.write(rest, resolve));
    expect(await text(socket)).toMatch(/all$/);
  });

  it("pings the relay without a connection to any server", async () => {
    await network.prepare("192.0.2.1:80");
    const [arrived] = await Promise.all([once(tunnel, "connect"), network.pingRelay(ended.signal)]);
    expect(arrived[0].url).toBe("none:0");
  });

  it("sends a body with any method and the URL's credentials, and reads a long head and a compressed body", async () => {
    const { body } = await request("", { url: `http://a:b%40@${address}/`, method: "DELETE", send: "café" });
    expect(body).toBe(`DELETE café Basic ${btoa("a:b@")}`);
  });

  it("reaches a client of a forwarded port with the end or the reset of its server", async () => {
    const port = Number((await network.forward(address, "")).split(":")[1]);
    const get = (path: string): Promise<string> => {
      const socket = connect(port, "127.0.0.1");
      socket.write(`GET ${path} HTTP/1.0\r\n\r\n`);
      return text(streamOf(socket));
    };
    expect(await get("/closed")).toMatch(/all$/);
    await expect(get("/reset")).rejects.toThrow("ECONNRESET");
  });
});
