// curl and Node.js's server as peers. The redirect into the proxy needs a pod, and is tested in e2e/src/chaos-mesh.e2e.test.ts.
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect, createServer as createTCPServer } from "node:net";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { describeNeeding } from "@lenj/base/testing";
import type { HTTPFaultParameters } from "@lenj/faults";
import { tryRun } from "../../../../host/drivers/run.js";
import { serveHTTP } from "./http-proxy.js";
import type { Counted } from "./message-faults.js";
import { ProxySockets } from "./sockets.js";

const rawResponses = [
  (tag) => `HTTP/1.1 200 Fine\r\nContent-Length: 1\r\nX-Tag: ${tag}\r\nContent-Disposition: ${tag}\r\n\r\na`,
  (tag) => `HTTP/1.1 200 Fine\r\nTransfer-Encoding: chunked\r\nTrailer: X-Tag\r\n\r\n1\r\na\r\n0\r\nX-Tag: ${tag}\r\n\r\n`,
] satisfies ((tag: unknown) => string)[];

describeNeeding(["curl"], "the HTTP fault proxy", () => {
  let [port, handled] = [0, 0];
  let faults: HTTPFaultParameters[] = [];
  const server = createServer((request, response) => {
    const { method, url, headers } = request;
    handled++;
    if (url === "/hints") response.writeEarlyHints({ link: "</a.css>; rel=preload" });
    if (url === "/gzip") return void response.setHeader("Content-Encoding", "gzip").end(gzipSync('{"ok":true}'));
    if (url === "/text") return void response.end("text");
    if (url === "/raw") return void request.socket.end(rawResponses[Number(headers["x-which"])]?.(headers["x-tag"]) ?? "", "latin1");
    if (url === "/exact") return void response.setHeader("Content-Length", 37).end('{"id":9007199254740993,"s":"\\" 1.10"}');
    void text(request).then((body) =>
      response.setHeader("X-Tag", "server").end(JSON.stringify({ method, url, tag: headers["x-tag"], body })),
    );
  })
    .on("upgrade", (_, socket) => socket.end("HTTP/1.1 101 Switching Protocols\r\n\r\nupgraded"))
    .on("clientError", (_, socket) => socket.end("not HTTP"));

  beforeAll(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    port = (await serveHTTP(new ProxySockets((server.address() as AddressInfo).port, [61_000, 65_535]), () => faults)).outgoing;
  });
  afterAll(() => void server.close());

  const inject = (...given: Counted<Omit<HTTPFaultParameters, "port">>[]): void => {
    [faults, handled] = [given.map((fault) => ({ ...fault, port })), 0];
  };
  const curl = async (path: string, args: string[] = [], input = ""): Promise<string> => {
    const { stdout, stderr } = await tryRun("curl", ["-sS", "--noproxy", "*", ...args, `http://127.0.0.1:${port}${path}`], { input });
    return stdout + stderr;
  };

  it("aborts only matching requests, before the server sees them", async () => {
    inject({ abort: true, path: "/a/*/?", method: "GET", requestHeaders: "x-tag: 1" });
    expect([await curl("/a/b/c/d?e", ["-H", "X-Tag: 1"]), handled]).toEqual([expect.stringContaining("reset"), 0]);
    await curl("/a/b/cd", ["-H", "X-Tag: 1"]);
    await curl("/a/b/c", ["-H", "X-Tag: 2"]);
    await curl("/a/b/c", ["-H", "X-Tag: 1", "-XPUT"]);
    expect(await curl("/", ["-H", "X-Tag: 1", "--request-target", "http://a/a/b/c"])).toContain("reset");
    expect(handled).toBe(3);
  });

  it("aborts a response after the server has handled the request", async () => {
    inject({ abort: true, code: 200, responseHeaders: "X-Tag: server" });
    expect([await curl("/"), handled]).toEqual([expect.stringContaining("reset"), 1]);
  });

  it("replaces parts of a request, and then patches it", async () => {
    const replace = { setMethod: "PUT", setPath: "/new", setQuery: "a=2", setHeaders: "X-Tag: 2", setBody: '{"a":1,"b":1}' };
    inject({ ...replace, addQuery: "a=3", addHeaders: "X-Tag: 3", patchBody: '{"a":null}' });
    const seen = JSON.parse(await curl("/old?a=1&b=1", ["-H", "X-Tag: 1", "-d", "old"]));
    expect(seen).toEqual({ method: "PUT", url: "/new?a=2&b=1&a=3", tag: "2, 3", body: '{"b":1}' });
  });

  it("applies every matching fault to a response", async () => {
    inject({ setCode: 503 }, { response: true, patchBody: '{"url":"patched"}', delayMs: 200 }, { code: 404, abort: true });
    const [body = "", code, seconds] = (await curl("/", ["-w", " %{http_code} %{time_total}"])).split(" ");
    expect([JSON.parse(body), code]).toEqual([{ method: "GET", url: "patched", body: "" }, "503"]);
    expect(Number(seconds)).toBeGreaterThan(0.19);
  });

  it.each([[[]], [["-H", "Transfer-Encoding: chunked"]], [["--http1.0"]]])("streams large bodies with %j", async (args) => {
    inject({ delayMs: 1 }, { response: true, delayMs: 50 });
    expect(JSON.parse(await curl("/", [...args, "--data-binary", "@-"], "x".repeat(3e6))).body).toHaveLength(3e6);
  });

  it("changes the responses to a client that offers an upgrade to h2c", async () => {
    inject({ setCode: 503 });
    expect(await curl("/{a,b}", ["--http2", "-d", "sent", "-w", " %{http_code}\n"])).toMatch(/^(.*"body":"sent"} 503\n){2}$/);
  });

  it("patches a body without changing its numbers, or the length in a response to HEAD", async () => {
    inject({ response: true, patchBody: '{"n":1.0}' });
    expect(await curl("/exact")).toBe('{"id":9007199254740993,"s":"\\" 1.10","n":1.0}');
    expect(await curl("/exact", ["-I"])).toContain("Content-Length: 37");
  });

  it("patches a compressed body, and has no hit where the body is not JSON", async () => {
    let hits = 0;
    inject({ response: true, patchBody: '{"ok":false}', onHit: () => hits++ });
    expect([await curl("/text"), hits]).toEqual(["text", 0]);
    expect([await curl("/gzip", ["--compressed"]), hits]).toEqual(['{"ok":false}', 1]);
  });

  it("matches a path without its escapes, and replaces no body in the response to HEAD", async () => {
    let hits = 0;
    inject({ response: true, path: "/a b", setBody: "new", onHit: () => hits++ });
    await curl("/a%20b", ["-I"]);
    expect([await curl("/a%20b"), hits]).toEqual(["new", 1]);
  });

  it("leaves the reason phrase, header bytes and trailers of other requests as they are", async () => {
    inject({ abort: true, path: "/never" });
    const get = (which: number): Promise<string> => curl("/raw", ["-i", "-H", `X-Which: ${which}`, "-H", "X-Tag: café"]);
    expect(await get(0)).toMatch(/200 Fine.*X-Tag: café\r\nContent-Disposition: café\r\n/s);
    expect(await get(1)).toMatch(/\r\n\r\naX-Tag: café\r\n/);
  });

  it("passes interim responses, and an unknown method on a reused connection", async () => {
    inject({ delayMs: 1 });
    expect(await curl("/hints", ["-i"])).toMatch(/103 Early Hints\r\nLink: <\/a.css>.*200 OK/s);
    const client = connect(port, "127.0.0.1");
    client.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    let received = "";
    for await (const chunk of client) {
      received += chunk;
      if (received.endsWith("}") || received.endsWith("0\r\n\r\n")) client.write("BAN / HTTP/1.1\r\nHost: a\r\n\r\n");
    }
    expect(received).toMatch(/200 OK.*not HTTP$/s);
  });

  it("lets a silent client hear a server that speaks first, and resets it if there is none", async () => {
    const greeter = createTCPServer((socket) => socket.end("220 hello"));
    await once(greeter.listen(0, "127.0.0.1"), "listening");
    const { outgoing } = await serveHTTP(new ProxySockets((greeter.address() as AddressInfo).port, [61_000, 65_535]), () => faults);
    expect(await text(connect(outgoing, "127.0.0.1")).finally(() => greeter.close())).toBe("220 hello");
    await expect(text(connect(outgoing, "127.0.0.1"))).rejects.toThrow("ECONNRESET");
  });

  it("keeps connections alive only while it has faults", async () => {
    const connections = (): Promise<string> => curl("/{a,b}", ["-o", "/dev/null", "-w", "%{num_connects}"]);
    inject({ delayMs: 1 });
    expect(await connections()).toBe("10");
    inject();
    expect(await connections()).toBe("11");
  });

  it.each([
    ["GET / HTTP/1.1\r\nHost: a\r\n\r\n", '"url":"/"'],
    ["GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n", "upgraded"],
    ["\x16\x03\x01", "not HTTP"],
    ["BAN / HTTP/1.1\r\nHost: a\r\n\r\n", "not HTTP"],
  ])("passes %j from a client that closes its side early", async (sent, expected) => {
    inject({ delayMs: 20 });
    expect(await text(connect(port, "127.0.0.1").end(sent))).toContain(expected);
  });
});
