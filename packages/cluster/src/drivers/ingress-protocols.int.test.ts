// The ingress proxy on the wire: TLS, HTTP/1.1, HTTP/2 and gRPC, towards clients and towards backends.
import { createServer } from "node:http";
import { connect as connectHTTP2 } from "node:http2";
import { connect, Server } from "node:net";
import { json } from "node:stream/consumers";
import { type ConnectionOptions, connect as connectTLS } from "node:tls";
import { createCertificate, type Echo, echo, IngressFixture, tlsSecret } from "../testing/ingress-fixture.js";

const ingress = (name: string, service: string, { tls = "", annotations = "{}" } = {}): string => `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: ${name}, annotations: ${annotations} }
spec:
  tls: [${tls}]
  rules: [{ host: ${name}.test, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: ${service}, port: { number: 80 } } } }] } }]
`;

const certificates = { rsa: createCertificate("rsa", "rsa.test"), ec: createCertificate("ec", "ec.test") };
let lab: IngressFixture;

beforeAll(async () => {
  lab = await IngressFixture.start({ sourceAddresses: ["127.0.0.80"] });
  await lab.service("web", [createServer({ maxHeaderSize: 1 << 20 }, echo("web"))]);
  for (const [name, pair] of Object.entries(certificates))
    await lab.apply(tlsSecret(name, pair), ingress(name, "web", { tls: `{ hosts: [${name}.test], secretName: ${name} }` }));
  await lab.expect(200, "ec.test", "/");
}, 120_000);

afterAll(() => lab?.close());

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
        client.once("data", async (hello: Buffer) => {
          for (const byte of hello) await new Promise((resolve) => upstream.write(Buffer.of(byte), () => setImmediate(resolve)));
          client.pipe(upstream);
        });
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
});
