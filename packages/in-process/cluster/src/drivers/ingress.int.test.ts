// The ingress proxy on a cluster in the same process: real connections from a client to pods that are small servers of the test.

import { createServer, request, type Server } from "node:http";
import { connect as connectHTTP2 } from "node:http2";
import { get as getSecurely } from "node:https";
import { describeNeeding } from "@lenj/base/testing";
import type { KubeObject } from "@lenj/client";
import type { Proxy } from "@lenj/ingress/assembly";
import { type Cluster, resources } from "../index.js";
import { createCertificate, echo, example, IngressFixture, type Sent, tlsSecret } from "../testing/ingress-fixture.js";

/** Pods whose client went away in the middle of an answer. */
const left: string[] = [];

function createPod(name: string): Server {
  const server = createServer((incoming, response) => {
    if (incoming.url === "/endless") {
      response.write("and so on");
      response.once("close", () => left.push(name));
      return;
    }
    response.setHeader("set-cookie", ["a=1", "b=2"]);
    echo(name)(incoming, response);
  });
  server.on("upgrade", (_, socket, head) => {
    socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n");
    socket.write(head);
    socket.pipe(socket);
  });
  return server;
}

const path = (value: string, type: string, name: string): string =>
  `{ path: ${value}, pathType: ${type}, backend: { service: { name: ${name}, port: { name: http } } } }`;

const ingress = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop }
spec:
  tls: [{ hosts: [shop.example.com], secretName: shop }]
  defaultBackend: { service: { name: rest, port: { number: 80 } } }
  rules:
    - host: shop.example.com
      http: { paths: [${path("/", "Prefix", "web")}, ${path("/admin", "Exact", "rest")}] }
`;

describeNeeding(["openssl"], "the ingress proxy", () => {
  let cluster: Cluster;
  let proxy: Proxy;

  let lab: IngressFixture;
  /** Addresses of the two pods of the Service "web", and of two where nothing listens. */
  const web: string[] = [];
  const gone = ["10.9.0.207", "10.9.0.208"];

  const ask = (host: string, target: string, sent?: Sent) => lab.send(host, target, sent);
  const podFor = async (host: string, target: string): Promise<string> =>
    (JSON.parse((await ask(host, target)).body) as { name: string }).name;

  beforeAll(async () => {
    lab = await IngressFixture.start();
    ({ cluster, proxy } = lab);
    for (const name of ["web-1", "web-2"]) web.push(lab.podAt(await lab.listen(createPod(name))));
    await lab.service("web", web);
    await lab.service("rest", [createPod("rest")]);
    await lab.apply(tlsSecret("shop", createCertificate("ec", "shop.example.com")), ingress);
    for (const target of ["/", "/admin"]) await lab.expect(200, "shop.example.com", target);
  }, 120_000);

  afterAll(() => lab?.close());

  it("leads hosts and paths of an Ingress to pods, tells them who asked, and writes its address", async () => {
    expect([await podFor("shop.example.com", "/admin"), await podFor("other.example.com", "/")]).toEqual(["rest", "rest"]);
    const given = await ask("shop.example.com:9080", "/admin/users?q=1", {
      method: "POST",
      body: "x".repeat(100_000),
      headers: { "x-forwarded-for": "1.2.3.4", connection: "x-private", "x-private": "1" },
    });
    expect(given.headers["set-cookie"]).toEqual(["a=1", "b=2"]);
    const seen = JSON.parse(given.body) as { name: string; url: string; size: number; headers: Record<string, string> };
    expect(seen).toMatchObject({
      name: expect.stringMatching(/^web-/),
      url: "/admin/users?q=1",
      size: 100_000,
      headers: { host: "shop.example.com:9080", "x-forwarded-for": "127.0.0.1", "x-forwarded-proto": "http" },
    });
    expect(seen.headers["x-private"]).toBeUndefined();
    await cluster.until("the address", async () => {
      const { status } = await cluster.client.get(resources.ingresses, { namespace: "default", name: "shop" });
      return status?.loadBalancer?.ingress?.[0]?.ip === "10.200.0.80";
    });
  }, 60_000);

  it("shows the certificate of the Secret, and speaks HTTP/2 with who can", async () => {
    const port = proxy.portOf(443) ?? 0;
    const shown = await new Promise<string | undefined>((resolve, reject) => {
      const options = { host: "127.0.0.1", port, servername: "shop.example.com", rejectUnauthorized: false, agent: false } as const;
      getSecurely({ ...options, headers: { host: "shop.example.com" } }, (message) => {
        message.resume();
        resolve((message.socket as import("node:tls").TLSSocket).getPeerCertificate().subject.CN as string);
      }).on("error", reject);
    });
    expect(shown).toBe("shop.example.com");
    const session = connectHTTP2(`https://127.0.0.1:${port}`, { servername: "shop.example.com", rejectUnauthorized: false });
    const text = await new Promise<string>((resolve, reject) => {
      session.on("error", reject);
      const stream = session.request({ ":authority": "shop.example.com", ":path": "/", ":method": "POST" });
      let body = "";
      stream.setEncoding("utf8").on("data", (chunk: string) => (body += chunk));
      stream.on("end", () => resolve(body));
      stream.end("hello");
    });
    session.close();
    expect(JSON.parse(text)).toMatchObject({ size: 5, headers: { "x-forwarded-proto": "https", host: "shop.example.com" } });
  }, 60_000);

  it("lets both sides talk on after an upgrade, as web sockets do", async () => {
    const echoed = await new Promise<string>((resolve, reject) => {
      const outgoing = request({
        host: "127.0.0.1",
        port: proxy.portOf(80),
        headers: { host: "shop.example.com", connection: "Upgrade", upgrade: "echo" },
      });
      outgoing.on("error", reject).on("upgrade", (_, socket) => {
        socket.once("data", (chunk: Buffer) => {
          resolve(chunk.toString());
          socket.destroy();
        });
        socket.write("hello");
      });
      outgoing.end();
    });
    expect(echoed).toBe("hello");
  }, 60_000);

  it("ends a request at the pod when its client goes away", async () => {
    await new Promise<void>((resolve, reject) => {
      const outgoing = request({ host: "127.0.0.1", port: proxy.portOf(80), path: "/endless", headers: { host: "shop.example.com" } });
      outgoing.on("error", reject).on("response", (message) => {
        message
          .on("error", () => {})
          .once("data", () => {
            message.destroy();
            resolve();
          });
      });
      outgoing.end();
    });
    await cluster.until("the pod to be told", async () => left.length === 1, "30s");
  }, 60_000);

  it("asks another pod where one is gone, and says so where all are", async () => {
    await lab.service("web", [...web.slice(0, 1), ...gone]);
    const pods = await Promise.all(Array.from({ length: 20 }, () => podFor("shop.example.com", "/")));
    expect(new Set(pods)).toEqual(new Set(["web-1"]));
    await lab.service("web", gone.slice(0, 1));
    await lab.expect(502, "shop.example.com", "/");
    await lab.service("web", []);
    await lab.expect(503, "shop.example.com", "/");
    await lab.service("web", web);
    await lab.expect(200, "shop.example.com", "/");
  }, 60_000);

  it("goes on when the Gateway API is taken away again", async () => {
    const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };
    const classes = { group: "gateway.networking.k8s.io", version: "v1", resource: "gatewayclasses" };
    const find = (): Promise<KubeObject | undefined> => cluster.client.get(classes, { name: "lenj" }).catch(() => undefined);
    await cluster.apply(example("gateway-api"));
    // It comes although nothing else changes.
    await cluster.until("a class to name", find);
    for (const { metadata } of (await cluster.client.list(definitions)).items)
      await cluster.client.delete(definitions, { name: metadata?.name ?? "" });
    await cluster.until("no classes", async () => (await find()) === undefined);
    await cluster.apply(ingress.replace("name: shop", "name: later"));
    const later = { namespace: "default", name: "later" };
    await cluster.until("its address", async () => {
      const { status } = (await cluster.client.get(resources.ingresses, later)) as { status?: { loadBalancer?: { ingress?: unknown[] } } };
      return (status?.loadBalancer?.ingress?.length ?? 0) > 0;
    });
    await cluster.client.delete(resources.ingresses, later);
  });

  it("serves HTTPRoutes once the Gateway API is defined: weights, headers, redirects, and what is wrong with one", async () => {
    await cluster.apply(example("gateway-api"));
    await cluster.apply(`
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: lab }
spec: { gatewayClassName: lenj, listeners: [{ name: http, port: 80, protocol: HTTP, hostname: "*.gateway.test" }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: lab }]
  hostnames: [a.gateway.test, elsewhere.test]
  rules:
    - matches: [{ path: { value: /old } }]
      filters: [{ type: RequestRedirect, requestRedirect: { statusCode: 301, path: { type: ReplacePrefixMatch, replacePrefixMatch: /new } } }]
    - matches: [{ headers: [{ name: version, value: "2" }] }]
      backendRefs: [{ name: rest, port: 80 }]
      filters:
        - { type: URLRewrite, urlRewrite: { path: { type: ReplacePrefixMatch, replacePrefixMatch: /v2 } } }
        - { type: ResponseHeaderModifier, responseHeaderModifier: { set: [{ name: x-version, value: "2" }], remove: [set-cookie] } }
    - backendRefs: [{ name: web, port: 80, weight: 1 }, { name: rest, port: 80, weight: 0 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: broken }
spec: { parentRefs: [{ name: lab }], hostnames: [b.gateway.test], rules: [{ backendRefs: [{ name: nobody, port: 80 }] }] }
`);
    const host = "a.gateway.test";
    const isServed = async (): Promise<boolean> => (await ask(host, "/old")).status === 301;
    await cluster.until("the route", isServed, "30s");
    expect((await ask(`${host}:9080`, "/old/x?y=1")).headers["location"]).toBe(`http://${host}:9080/new/x?y=1`);
    const changed = await ask(host, "/x", { headers: { version: "2" } });
    expect(changed.headers).toMatchObject({ "x-version": "2" });
    expect(changed.headers["set-cookie"]).toBeUndefined();
    expect(JSON.parse(changed.body)).toMatchObject({ name: "rest", url: "/v2/x" });
    expect(new Set(await Promise.all(Array.from({ length: 20 }, () => podFor(host, "/"))))).toEqual(new Set(["web-1", "web-2"]));
    expect([(await ask("b.gateway.test", "/")).status, await podFor("elsewhere.test", "/")]).toEqual([500, "rest"]);

    const statusOf = async (resource: string, name: string): Promise<object | undefined> => {
      const gvr = { group: "gateway.networking.k8s.io", version: "v1", resource };
      return (await cluster.client.get<KubeObject & { status?: object }>(gvr, { namespace: "default", name })).status;
    };
    const broken = await cluster.until("its status", () => statusOf("httproutes", "broken"));
    const conditions = [
      { type: "Accepted", status: "True" },
      { type: "ResolvedRefs", status: "False", reason: "BackendNotFound" },
    ];
    expect(broken).toMatchObject({ parents: [{ controllerName: "lenj.dev/gateway", conditions }] });
    const gateway = await cluster.until("the Gateway's status", () => statusOf("gateways", "lab"));
    expect(gateway).toMatchObject({
      addresses: [{ value: "10.200.0.80" }],
      conditions: [
        { type: "Accepted", status: "True" },
        { type: "Programmed", status: "True" },
      ],
      listeners: [{ name: "http", attachedRoutes: 2 }],
    });
  }, 90_000);
});
