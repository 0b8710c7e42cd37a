// The ingress proxy on the wire: TLS, HTTP/1.1 and HTTP/2 towards clients and backends, and the annotations that need real connections.
import { createSocket } from "node:dgram";
import { createServer } from "node:http";
import { connect as connectHTTP2, createServer as createHTTP2Server } from "node:http2";
import { createServer as createHTTPSServer } from "node:https";
import { connect, Server, type Socket } from "node:net";
import { json } from "node:stream/consumers";
import { type ConnectionOptions, connect as connectTLS } from "node:tls";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { resources } from "../index.js";
import { createCertificate, type Echo, echo, IngressFixture, tlsSecret } from "../testing/ingress-fixture.js";

const ingress = (name: string, service: string, { tls = "", annotations = {}, className = "lenj" } = {}): string => `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: ${name}, annotations: ${JSON.stringify(annotations).replace(/"([a-z-]+)":/g, '"nginx.ingress.kubernetes.io/$1":')} }
spec:
  ingressClassName: ${className}
  tls: [${tls}]
  rules: [{ host: ${name}.test, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: ${service}, port: { number: 80 } } } }] } }]
`;

const certificates = { rsa: createCertificate("rsa", "rsa.test"), ec: createCertificate("ec", "ec.test") };
let lab: IngressFixture;

/** Resolves outside.example to `outsideAddress`, and nothing else. */
const dns = createSocket("udp4");
let outsideAddress = "";
dns.on("message", (query, { port, address }) => {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const record = /outside.example/i.test(question.toString())
    ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...outsideAddress.split(".").map(Number)]
    : [];
  const counts = [0x81, record.length > 0 ? 0x80 : 0x83, 0, 1, 0, record.length > 0 ? 1 : 0, 0, 0, 0, 0];
  dns.send(Buffer.from([...query.subarray(0, 2), ...counts, ...question, ...record]), port, address);
});

beforeAll(async () => {
  await new Promise<void>((resolve) => dns.bind(0, "127.0.0.1", resolve));
  lab = await IngressFixture.start({ sourceAddresses: ["127.0.0.80"], dnsServers: [`127.0.0.1:${dns.address().port}`] });
  await lab.service("web", [createServer({ maxHeaderSize: 1 << 20 }, echo("web"))]);
  for (const [name, pair] of Object.entries(certificates))
    await lab.apply(tlsSecret(name, pair), ingress(name, "web", { tls: `{ hosts: [${name}.test], secretName: ${name} }` }));
  await lab.expect(200, "ec.test", "/");
}, 120_000);

afterAll(async () => {
  dns.close();
  await lab?.close();
});

/** The organization in the certificate that the proxy presents. */
function presented(options: ConnectionOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connectTLS({ host: "127.0.0.1", port: lab.proxy.portOf(443) ?? 1, rejectUnauthorized: false, ...options }, () => {
      resolve(String(socket.getPeerCertificate().subject.O));
      socket.destroy();
    });
    socket.on("error", reject);
  });
}

describe("TLS", () => {
  const [rsa, ec] = ["rsa_pss_rsae_sha256", "ecdsa_secp256r1_sha256"];
  const [rsaCipher, ecCipher] = ["ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"];

  it.each<ConnectionOptions>([
    {},
    { sigalgs: `${ec}:${rsa}` },
    { sigalgs: `${rsa}:${ec}` },
    { maxVersion: "TLSv1.2", ciphers: `${ecCipher}:${rsaCipher}` },
    { maxVersion: "TLSv1.2", ciphers: `${rsaCipher}:${ecCipher}` },
  ])("presents the Secret's certificate, RSA or EC, to a client with %j", async (preferences) => {
    for (const type of ["rsa", "ec"] as const) {
      await lab.until("the certificate", async () => (await presented({ servername: `${type}.test` })) === type);
      const verified = { ca: certificates[type].cert, rejectUnauthorized: true };
      expect(await presented({ servername: `${type}.test`, ...verified, ...preferences })).toBe(type);
    }
  });

  it("presents its own certificate for other names and without SNI", async () =>
    expect([await presented({ servername: "other.test" }), await presented({})]).toEqual(["Lenj ingress", "Lenj ingress"]));

  it("finds the server name in a ClientHello that arrives byte by byte", async () => {
    const slow = await lab.listen(
      new Server((client) => {
        const upstream = connect({ host: "127.0.0.1", port: lab.proxy.portOf(443) ?? 1, noDelay: true });
        upstream.on("error", () => client.destroy()).pipe(client);
        client.on("error", () => upstream.destroy());
        const trickle = async (hello: Buffer): Promise<void> => {
          for (const byte of hello) await new Promise((resolve) => upstream.write(Buffer.of(byte), () => setImmediate(resolve)));
          client.pipe(upstream);
        };
        client.once("data", (hello: Buffer) => void trickle(hello));
      }),
    );
    expect(await presented({ port: slow, servername: "rsa.test" })).toBe("rsa");
  });
});

describe("HTTP", () => {
  it("connects to backends from its source address", async () => expect((await lab.echoOf("ec.test", "/")).from).toBe("127.0.0.80"));

  it("treats a POST that offers h2c as an ordinary request", async () => {
    const headers = { connection: "Upgrade, HTTP2-Settings", upgrade: "h2c", "http2-settings": "AAMAAABkAAQAAP__" };
    const seen = await lab.echoOf("ec.test", "/", { method: "POST", body: "x".repeat(100_000), headers });
    expect([seen.size, seen.headers["upgrade"], seen.headers["http2-settings"]]).toEqual([100_000, undefined, undefined]);
  });

  it.each(["http", "https"])("speaks HTTP/2 over %s", async (scheme) => {
    const session = connectHTTP2(`${scheme}://127.0.0.1:${lab.proxy.portOf(scheme === "http" ? 80 : 443)}`, { rejectUnauthorized: false });
    const stream = session.request({ ":authority": "ec.test", ":path": "/", ":method": "POST" }).end("hello");
    expect((await json(stream)) as Echo).toMatchObject({ size: 5, headers: { host: "ec.test", "x-forwarded-proto": scheme } });
    session.close();
  });

  it("accepts 60 KB of headers, and rejects more than 64 KiB", async () => {
    expect((await lab.echoOf("ec.test", "/", { headers: { cookie: "c".repeat(60_000) } })).headers["cookie"]).toHaveLength(60_000);
    expect((await lab.send("ec.test", "/", { headers: { cookie: "c".repeat(66_000) } })).status).toBe(431);
  });

  it.each(["GET", "DELETE", "POST"])("frames the chunked body of a %s", async (method) =>
    expect((await lab.echoOf("ec.test", "/", { method, body: "hello", headers: { "transfer-encoding": "chunked" } })).size).toBe(5),
  );
});

describe("backends", () => {
  it("are reached over TLS by annotation or appProtocol", async () => {
    await lab.service("tls", [createHTTPSServer(certificates.rsa, echo("annotated"))]);
    await lab.service("named", [createHTTPSServer(certificates.ec, echo("named"))], "https");
    await lab.apply(ingress("tls", "tls", { annotations: { "backend-protocol": "HTTPS" } }), ingress("named", "named"));
    expect(await lab.echoOf("tls.test", "/", { method: "POST", body: "hello" })).toMatchObject({ name: "annotated", size: 5 });
    expect((await lab.echoOf("named.test", "/")).name).toBe("named");
  });

  it("are reached over h2c by appProtocol, another one if the first is gone, and a broken response stays broken", async () => {
    const server = createHTTP2Server((request, response) => {
      if (request.url === "/broken") response.write("half", () => request.stream.session?.destroy());
      else if (request.url === "/large") response.end("x".repeat(3_000_000));
      else echo("h2c")(request as never, response as never);
    });
    await lab.service("h2c", ["10.9.0.200", server], "kubernetes.io/h2c");
    await lab.apply(ingress("h2c", "h2c"));
    await lab.expect(200, "h2c.test", "/");
    for (let count = 0; count < 8; count++)
      expect(JSON.parse((await lab.send("h2c.test", "/", { method: "PUT", body: "hello" })).body)).toMatchObject({
        version: "2.0",
        size: 5,
        headers: { ":authority": "h2c.test" },
      });
    expect((await lab.send("h2c.test", "/large")).body).toHaveLength(3_000_000);
    expect(
      await lab.send("h2c.test", "/broken").then(
        ({ status }) => status === 502,
        () => true,
      ),
    ).toBe(true);
    await lab.expect(200, "h2c.test", "/");
  });

  it.each(["099 Odd", "101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: odd"])(
    "that respond with %j cause a 502",
    async (head) => {
      const name = `odd-${head.slice(0, 3)}`;
      const respond = (socket: Socket): void => void socket.end(`HTTP/1.1 ${head}\r\nContent-Length: 2\r\n\r\nhi`);
      await lab.service(name, [new Server((socket) => socket.on("error", () => undefined).once("data", () => respond(socket)))]);
      await lab.apply(ingress(name, name));
      await lab.expect(502, `${name}.test`, "/");
    },
  );

  it("of ExternalName Services are found through DNS or among the Services, and never on loopback", async () => {
    outsideAddress = lab.podAt(await lab.listen(createServer(echo("outside"))));
    const names = { outside: "outside.example", alias: "web.default.svc.cluster.local", unknown: "unknown.example", local: "127.0.0.1" };
    for (const [name, externalName] of Object.entries(names))
      await lab.apply(
        JSON.stringify({ apiVersion: "v1", kind: "Service", metadata: { name }, spec: { type: "ExternalName", externalName } }),
        ingress(name, name),
      );
    expect([(await lab.echoOf("outside.test", "/")).name, (await lab.echoOf("alias.test", "/")).name]).toEqual(["outside", "web"]);
    expect((await lab.expect(502, "unknown.test", "/")).body).toBe("cannot resolve the ExternalName unknown.example: ENOTFOUND\n");
    expect((await lab.expect(502, "local.test", "/")).body).toContain("loopback");
  });
});

describe("an Ingress of class nginx", () => {
  const apply = (name: string, annotations: object, service = "web"): Promise<void> =>
    lab.apply(ingress(name, service, { className: "nginx", annotations }));
  const warningOf = (name: string): Promise<corev1.Event> =>
    lab.until("a warning", async () => {
      const { items } = await lab.cluster.client.list<corev1.Event>(resources.events, { namespace: "default" });
      return items.find(({ type, involvedObject }) => type === "Warning" && involvedObject?.name === name);
    });

  it("is closed until its password Secret exists, and then asks for the password", async () => {
    await apply("auth", {
      "auth-type": "basic",
      "auth-secret": "users",
      "auth-realm": "Staff",
      "upstream-vhost": "inner",
      "x-forwarded-prefix": "/p",
    });
    await lab.expect(503, "auth.test", "/");
    expect(await warningOf("auth")).toMatchObject({ reason: "InvalidBasicAuth", involvedObject: { kind: "Ingress" } });
    await lab.apply(
      JSON.stringify({
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: "users" },
        stringData: { auth: "foo:$apr1$saltsalt$HZb7DO9JU4769Nu3n58bv.\n" },
      }),
    );
    expect((await lab.expect(401, "auth.test", "/")).headers["www-authenticate"]).toBe('Basic realm="Staff"');
    const as = (credentials: string) => ({ headers: { authorization: `Basic ${btoa(credentials)}` } });
    expect((await lab.send("auth.test", "/", as("foo:baz"))).status).toBe(401);
    expect((await lab.send("auth.test", "/", { headers: { connection: "Upgrade", upgrade: "websocket" } })).status).toBe(401);
    const { headers } = await lab.echoOf("auth.test", "/", as("foo:bar"));
    expect([headers["host"], headers["x-forwarded-prefix"], headers["authorization"]]).toEqual(["inner", "/p", undefined]);
  });

  it("limits the size of a chunked body, and the time without a response", async () => {
    await apply("small", { "proxy-body-size": "1k" });
    await apply("quick", { "proxy-read-timeout": "1" });
    const chunked = (size: number) => ({ method: "POST", body: "x".repeat(size), headers: { "transfer-encoding": "chunked" } });
    expect((await lab.echoOf("small.test", "/", chunked(1_024))).size).toBe(1_024);
    expect((await lab.send("small.test", "/", chunked(1_025))).status).toBe(413);
    await lab.expect(504, "quick.test", "/hang");
  });

  it("responds 502 if a response's headers exceed proxy-buffer-size", async () => {
    await apply("tiny", { "proxy-buffer-size": "32" });
    await apply("roomy", { "proxy-buffer-size": "1k" });
    expect((await lab.expect(502, "tiny.test", "/")).body).toContain("larger than proxy-buffer-size (32 bytes)");
    await lab.expect(200, "roomy.test", "/");
  });

  it("keeps a session on one pod by a cookie", async () => {
    await lab.service(
      "three",
      ["a", "b", "c"].map((name) => createServer(echo(name))),
    );
    await apply("sticky", { affinity: "cookie", "session-cookie-name": "route", "session-cookie-max-age": "60" }, "three");
    const first = await lab.expect(200, "sticky.test", "/");
    const [cookie = "", ...attributes] = first.headers["set-cookie"]?.[0]?.split("; ") ?? [];
    expect([cookie.split("=")[0], ...attributes]).toEqual(["route", "Path=/", "Max-Age=60", "HttpOnly"]);
    const later = await Promise.all(Array.from({ length: 12 }, () => lab.send("sticky.test", "/", { headers: { cookie } })));
    const nameOf = ({ body }: { body: string }): string => (JSON.parse(body) as Echo).name;
    expect(later.map((reply) => [nameOf(reply), reply.headers["set-cookie"]])).toEqual(later.map(() => [nameOf(first), undefined]));
  });

  it("is released, with its status, when ingress-nginx's IngressClass appears", async () => {
    const hasAddresses = (count: number) => async (): Promise<boolean> => {
      const { status } = await lab.cluster.client.get<networkingv1.Ingress>(resources.ingresses, { namespace: "default", name: "lent" });
      return (status?.loadBalancer?.ingress ?? []).length === count;
    };
    await apply("lent", { "limit-rps": "5" });
    await lab.until("an address", hasAddresses(1));
    expect((await warningOf("lent")).reason).toBe("UnsupportedAnnotation");
    await lab.apply(
      "{ apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: { name: nginx }, spec: { controller: k8s.io/ingress-nginx } }",
    );
    await lab.until("no address", hasAddresses(0));
    expect((await lab.send("lent.test", "/")).status).toBe(404);
  });
});
