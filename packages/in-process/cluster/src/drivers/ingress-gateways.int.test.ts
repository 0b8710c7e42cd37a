// Gateways with their own addresses, and gRPC through them between real gRPC clients and servers.
import { once } from "node:events";
import { createServer } from "node:http";
import { connect as connectTLS } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import type { KubeObject } from "@lenj/client";
import { createCertificate, echo, example, IngressFixture, tlsSecret } from "../testing/ingress-fixture.js";

const object = (kind: string, name: string, spec: string): string =>
  `{ apiVersion: gateway.networking.k8s.io/v1, kind: ${kind}, metadata: { name: ${name} }, spec: ${spec} }`;
const route = (kind: string, name: string, parent: string, hostnames: string, rules: string): string =>
  object(kind, name, `{ parentRefs: [{ name: ${parent} }], hostnames: [${hostnames}], rules: [${rules}] }`);
const backend = (name: string): string => `backendRefs: [{ name: ${name}, port: 80 }]`;

const certificates = { rsa: createCertificate("rsa", "grpc.test"), ec: createCertificate("ec", "grpc.test") };
const same = (bytes: Buffer): Buffer => bytes;
const method = (name: string, isStream: boolean) => ({
  path: `/shop.Cart/${name}`,
  requestStream: isStream,
  responseStream: isStream,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
});

let lab: IngressFixture;
const addresses = { one: "", two: "" };
const server = new grpc.Server();
const clients: grpc.Client[] = [];
let cancelled = 0;

async function statusOf<T>(resource: string, name: string): Promise<T | undefined> {
  const gvr = { group: "gateway.networking.k8s.io", version: "v1", resource };
  return (await lab.cluster.client.get<KubeObject & { status?: T }>(gvr, { namespace: "default", name })).status;
}

async function startGRPCServer(): Promise<number[]> {
  server.addService(
    { get: method("Get", false), chat: method("Chat", true) },
    {
      get: (call: grpc.ServerUnaryCall<Buffer, Buffer>, done: grpc.sendUnaryData<Buffer>) =>
        call.request.toString() === "fail"
          ? done({ code: grpc.status.NOT_FOUND, details: "no such cart" })
          : done(null, call.request, call.metadata),
      chat: (call: grpc.ServerDuplexStream<Buffer, Buffer>) => {
        call.on("data", (message: Buffer) => call.write(message)).on("cancelled", () => cancelled++);
        call.on("end", () => call.emit("error", { code: grpc.status.ABORTED, details: "goodbye" }));
      },
    },
  );
  const pair = { private_key: Buffer.from(certificates.ec.key), cert_chain: Buffer.from(certificates.ec.cert) };
  const bind = (credentials: grpc.ServerCredentials): Promise<number> =>
    new Promise((resolve, reject) =>
      server.bindAsync("127.0.0.1:0", credentials, (error, port) => (error ? reject(error) : resolve(port))),
    );
  return [await bind(grpc.ServerCredentials.createInsecure()), await bind(grpc.ServerCredentials.createSsl(null, [pair]))];
}

beforeAll(async () => {
  lab = await IngressFixture.start({ gatewayAddressRange: "127.80.0.0/24" });
  const [plain = 1, secure = 1] = await startGRPCServer();
  for (const name of ["one", "two"]) await lab.service(name, [createServer(echo(name))]);
  await lab.service("cart", [lab.podAt(plain)]);
  await lab.service("cart-h2c", [lab.podAt(plain)], "kubernetes.io/h2c");
  await lab.service("cart-tls", [lab.podAt(secure)], "https");
  await lab.apply(example("gateway-api"), tlsSecret("rsa", certificates.rsa), tlsSecret("ec", certificates.ec));
  const http = "{ name: http, port: 80, protocol: HTTP }";
  const https = "{ name: https, port: 443, protocol: HTTPS, tls: { certificateRefs: [{ name: rsa }, { name: ec }] } }";
  const cart = `{ matches: [{ method: { service: shop.Cart } }], ${backend("cart")} }`;
  await lab.apply(
    object("Gateway", "one", `{ gatewayClassName: lenj, listeners: [${http}, ${https}] }`),
    object("Gateway", "two", `{ gatewayClassName: lenj, listeners: [${http}] }`),
    route("HTTPRoute", "one", "one", "", `{ ${backend("one")} }`),
    route("HTTPRoute", "two", "two", "", `{ ${backend("two")} }`),
    route("HTTPRoute", "named", "two", "two.test", `{ ${backend("two")} }`),
    route("HTTPRoute", "quick", "two", "quick.test", `{ timeouts: { backendRequest: 100ms }, ${backend("two")} }`),
    route("HTTPRoute", "h2c", "one", "h2c.test", `{ ${backend("cart-h2c")} }`),
    route("GRPCRoute", "cart", "one", "grpc.test", cart),
    route("GRPCRoute", "tls", "one", "tls.test", `{ ${backend("cart-tls")} }`),
    route("GRPCRoute", "broken", "one", "broken.test", `{ ${backend("missing")} }`),
  );
  for (const [name, count] of [
    ["one", 5],
    ["two", 3],
  ] as const)
    addresses[name] = await lab.until(`the routes of ${name}`, async () => {
      const status = await statusOf<{ addresses?: { value: string }[]; listeners?: { attachedRoutes: number }[] }>("gateways", name);
      return status?.listeners?.[0]?.attachedRoutes === count && status.addresses?.[0]?.value;
    });
}, 180_000);

afterAll(async () => {
  for (const client of clients) client.close();
  server.forceShutdown();
  await lab?.close();
});

describe("Gateways", () => {
  it("each have their own address and routes, and share the common address by host name", async () => {
    const nameAt = async (host: string, address?: string): Promise<string> =>
      (await lab.echoOf(host, "/", address ? { address } : {})).name;
    expect(await Promise.all([nameAt("any.test", addresses.one), nameAt("any.test", addresses.two)])).toEqual(["one", "two"]);
    expect(await Promise.all([nameAt("two.test", addresses.one), nameAt("two.test")])).toEqual(["one", "two"]);
  });

  it("enforce timeouts.backendRequest", async () =>
    expect((await lab.send("quick.test", "/hang", { address: addresses.two })).status).toBe(504));

  it.each([
    ["rsa_pss_rsae_sha256", "rsa"],
    ["ecdsa_secp256r1_sha256", "ec"],
  ])("choose among a listener's certificates for a client without SNI that accepts only %s", async (sigalgs, expected) => {
    const socket = connectTLS({ host: addresses.one, port: lab.proxy.portOf(443, addresses.one) ?? 1, rejectUnauthorized: false, sigalgs });
    await once(socket, "secureConnect");
    expect(socket.getPeerCertificate().subject.O).toBe(expected);
    socket.destroy();
  });
});

function clientFor(authority: string, port: 80 | 443 = 80): grpc.Client {
  const credentials =
    port === 80 ? grpc.credentials.createInsecure() : grpc.credentials.createSsl(Buffer.from(certificates.rsa.cert + certificates.ec.cert));
  const options = { "grpc.default_authority": authority, "grpc.ssl_target_name_override": "grpc.test", "grpc.enable_http_proxy": 0 };
  clients.push(new grpc.Client(`${addresses.one}:${lab.proxy.portOf(port, addresses.one)}`, credentials, options));
  return clients.at(-1) as grpc.Client;
}

function get(
  client: grpc.Client,
  text: string,
  metadata = new grpc.Metadata(),
): Promise<grpc.StatusObject & { readonly text: string | undefined }> {
  return new Promise((resolve) => {
    let reply: string | undefined;
    const call = client.makeUnaryRequest(
      "/shop.Cart/Get",
      same,
      same,
      Buffer.from(text),
      metadata,
      (_, value) => (reply = value?.toString()),
    );
    call.on("status", (status: grpc.StatusObject) => resolve({ ...status, text: reply }));
  });
}

describe.each([
  ["a GRPCRoute", "grpc.test", 80],
  ["a GRPCRoute with TLS from the client", "grpc.test", 443],
  ["a GRPCRoute with TLS to the backend", "tls.test", 80],
  ["an HTTPRoute to an h2c Service", "h2c.test", 80],
] as const)("gRPC through %s", (_, authority, port) => {
  it("carries a large message, metadata, trailers and an early error", async () => {
    const [client, large] = [clientFor(authority, port), "x".repeat(2_000_000)];
    const { code, text, metadata } = await get(client, large, grpc.Metadata.fromHttp2Headers({ "x-cart": "7" }));
    expect([code, text === large, metadata.get("x-cart")]).toEqual([grpc.status.OK, true, ["7"]]);
    expect(await get(client, "fail")).toMatchObject({ code: grpc.status.NOT_FOUND, details: "no such cart" });
  });

  it("streams both ways, and passes on the end and a cancellation", async () => {
    const client = clientFor(authority, port);
    const chat = async (): Promise<grpc.ClientDuplexStream<Buffer, Buffer>> => {
      const call = client.makeBidiStreamRequest("/shop.Cart/Chat", same, same);
      for (const text of ["a", "b"]) {
        call.write(Buffer.from(text));
        expect(String(await once(call, "data"))).toBe(text);
      }
      return call;
    };
    const before = cancelled;
    (await chat()).on("error", () => undefined).cancel();
    await lab.until("the backend to see the cancellation", async () => cancelled > before);
    expect(await once((await chat()).end(), "error")).toMatchObject([{ code: grpc.status.ABORTED, details: "goodbye" }]);
  });
});

it("a GRPCRoute without a backend says so in its status, and to gRPC clients", async () => {
  expect(await get(clientFor("broken.test"), "")).toMatchObject({
    code: grpc.status.UNAVAILABLE,
    details: expect.stringContaining("no valid backend"),
  });
  const conditions = [
    { type: "Accepted", status: "True" },
    { type: "ResolvedRefs", reason: "BackendNotFound" },
  ];
  expect(await lab.until("its status", () => statusOf("grpcroutes", "broken"))).toMatchObject({ parents: [{ conditions }] });
});

it("closes a route while a BackendTLSPolicy applies to its Service", async () => {
  const resource = { group: "gateway.networking.k8s.io", version: "v1", resource: "backendtlspolicies" };
  const schema = "{ openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }";
  await lab.service("verified", [createServer(echo("verified"))]);
  await lab.apply(
    route("HTTPRoute", "verified", "one", "verified.test", `{ ${backend("verified")} }`),
    `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${resource.resource}.${resource.group}, annotations: { api-approved.kubernetes.io: unapproved } }
spec:
  group: ${resource.group}
  scope: Namespaced
  names: { kind: BackendTLSPolicy, plural: ${resource.resource} }
  versions: [{ name: v1, served: true, storage: true, schema: ${schema} }]`,
  );
  const spec = { targetRefs: [{ group: "", kind: "Service", name: "verified" }] };
  const policy = { apiVersion: `${resource.group}/v1`, kind: "BackendTLSPolicy", metadata: { namespace: "default", name: "tls" }, spec };
  await lab.until("the policy", () => lab.cluster.client.create(resource, policy).catch(() => undefined));
  await lab.until("the condition", async () =>
    JSON.stringify((await statusOf("httproutes", "verified")) ?? {}).includes("BackendTLSPolicy tls"),
  );
  expect((await lab.expect(503, "verified.test", "/")).body).toContain("BackendTLSPolicy tls");
  await lab.cluster.client.delete(resource, policy.metadata);
  await lab.expect(200, "verified.test", "/");
});
