import { once } from "node:events";
import { createServer as createPlainServer } from "node:http";
import { createSecureServer, type ServerHttp2Session } from "node:http2";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import type { PeerCertificate } from "node:tls";
import { createSelfSigned } from "@lenj/component-base/pki";
import type { ObjectReader } from "../../auth/ports.js";
import { checkAlternativeNames } from "./server-identity.js";
import { WebhookClient } from "./webhook-client.js";

let server: Server;
let url: string;
let caBundle: string;
const client = new WebhookClient({ get: () => undefined } as unknown as ObjectReader);

beforeAll(async () => {
  const { cert, key } = await createSelfSigned({ organization: "lenj-test", hosts: ["127.0.0.1"], validDays: 1, nowMs: Date.now() });
  caBundle = Buffer.from(cert).toString("base64");
  server = createServer({ cert, key }, (request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      if (request.url === "/slow") return;
      if (request.url === "/brief") response.setHeader("connection", "keep-alive").setHeader("keep-alive", "timeout=2");
      response.statusCode = request.url === "/broken" ? 500 : 200;
      response.end(request.url === "/broken" ? "out of order" : Buffer.concat(chunks));
    });
  });
  server.keepAliveTimeout = 0;
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(async () => {
  client.close();
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

describe("WebhookClient", () => {
  it("posts a body and reads the answer, with long integers exact", async () => {
    expect(await client.call({ url, caBundle }, { count: 9007199254740993n }, { timeoutMs: 10_000 })).toEqual({ count: 9007199254740993n });
  });

  it("closes an idle connection itself if the server says that it will", async () => {
    const closed = once(server, "request").then(([request]) => once(request.socket, "close"));
    await client.call({ url: `${url}/brief`, caBundle }, {}, { timeoutMs: 10_000 });
    expect(await closed).toEqual([false]);
  });

  it("calls a URL on loopback over one HTTP/2 connection, and a Service over HTTP/1.1", async () => {
    const tls = await createSelfSigned({ organization: "o", hosts: ["127.0.0.1", "hook.default.svc"], validDays: 1, nowMs: Date.now() });
    const sessions: ServerHttp2Session[] = [];
    const both = createSecureServer({ ...tls, allowHTTP1: true }, (request, response) => {
      if (request.url !== "/slow") response.end(JSON.stringify(request.httpVersion));
    }).on("session", (session) => sessions.push(session));
    await once(both.listen(0, "127.0.0.1"), "listening");
    const { port } = both.address() as AddressInfo;
    const own = new WebhookClient({} as ObjectReader);
    const call = (target: object, timeoutMs = 10_000) => own.call({ ...target, caBundle: btoa(tls.cert) }, {}, { timeoutMs });
    const local = { url: `https://127.0.0.1:${port}` };
    try {
      expect(await Promise.all([call(local), call(local), call(local)])).toEqual(["2.0", "2.0", "2.0"]);
      await expect(call({ url: `${local.url}/slow` }, 50)).rejects.toThrow("context deadline exceeded");
      expect(sessions).toHaveLength(1);
      await new Promise((resolve) => sessions[0]?.close(() => resolve(undefined)));
      expect(await call(local)).toBe("2.0");
      expect(await call({ service: { namespace: "default", name: "hook" }, endpoint: { host: "127.0.0.1", port } })).toBe("1.1");
    } finally {
      own.close();
      both.close();
    }
  });

  it("believes the given authority alone", async () => {
    await expect(client.call({ url }, {}, { timeoutMs: 10_000 })).rejects.toThrow(
      /^Post "https:\/\/127\.0\.0\.1:\d+\/": .*x509: certificate signed by unknown authority/,
    );
  });

  it("verifies nothing where a kubeconfig says so", async () => {
    expect(await client.call({ url, isInsecure: true }, { a: 1 }, { timeoutMs: 10_000 })).toEqual({ a: 1 });
  });

  it("uses plain HTTP only where that is allowed, and sends no token over it", async () => {
    const plain = createPlainServer((request, response) => response.end(JSON.stringify([request.headers.authorization ?? "none"])));
    await once(plain.listen(0, "127.0.0.1"), "listening");
    const target = { url: `http://127.0.0.1:${(plain.address() as AddressInfo).port}`, bearerToken: "t" };
    try {
      expect(await client.call({ ...target, allowsHTTP: true }, {}, { timeoutMs: 10_000 })).toEqual(["none"]);
      await expect(client.call(target, {}, { timeoutMs: 10_000 })).rejects.toThrow("Post");
    } finally {
      plain.close().closeAllConnections();
    }
  });

  it("says what a server answered in place of a result", async () => {
    await expect(client.call({ url: `${url}/broken`, caBundle }, {}, { timeoutMs: 10_000 })).rejects.toThrow("out of order");
  });

  it("does not wait longer than it was told to", async () => {
    await expect(client.call({ url: `${url}/slow`, caBundle }, {}, { timeoutMs: 100 })).rejects.toThrow("context deadline exceeded");
  });

  it("names the service that is not there", async () => {
    const service = { namespace: "default", name: "converter" };
    await expect(client.call({ service }, {}, { timeoutMs: 100 })).rejects.toThrow(
      'Post "https://converter.default.svc:443/": service "converter" not found',
    );
  });

  it("says that a server speaks plain HTTP", async () => {
    const plain = createPlainServer().listen(0, "127.0.0.1");
    await once(plain, "listening");
    const { port } = plain.address() as AddressInfo;
    const service = { namespace: "default", name: "hook" };
    for (const target of [{ url: `https://127.0.0.1:${port}` }, { service, endpoint: { host: "127.0.0.1", port } }])
      await expect(client.call(target, {}, { timeoutMs: 10_000 })).rejects.toThrow("http: server gave HTTP response to HTTPS client");
    plain.close();
  });

  it("knows a server by its alternative names alone", async () => {
    const target = { service: { namespace: "default", name: "hook" }, endpoint: { host: "127.0.0.1", port: Number(new URL(url).port) } };
    await expect(client.call({ ...target, caBundle }, {}, { timeoutMs: 10_000 })).rejects.toThrow(
      "x509: certificate is not valid for any names",
    );
    const byCommonName = { subject: { CN: "hook.default.svc" } } as PeerCertificate;
    expect(checkAlternativeNames("hook.default.svc", byCommonName)?.message).toContain("relies on legacy Common Name field");
    expect(checkAlternativeNames("hook.default.svc", { ...byCommonName, subjectaltname: "DNS:*.default.svc" })).toBeUndefined();
  });
});
