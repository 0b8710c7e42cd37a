// The calls that a server process makes for a request: through an egress proxy, in traces, and in the audit log's latencies.
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer as createHTTPServer, type IncomingHttpHeaders } from "node:http";
import { createServer as createHTTPSServer } from "node:https";
import { type AddressInfo, connect, type Server } from "node:net";
import { pipeline } from "node:stream";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { Server as GrpcServer, ServerCredentials } from "@grpc/grpc-js";
import { eventually, freePort } from "@lenj/base/testing";
import { type Span, type TraceServiceServer, TraceServiceService } from "@lenj/proto/otlp";
import { ownStore, ProcessCluster } from "./testing/process-cluster.js";

jest.setTimeout(120_000);

const traceID = "0af7651916cd43dd8448eb211c80319c";
const traceparent = `00-${traceID}-b7ad6b7169203331-01`;
const spans: Span[] = [];
const hookHeaders: IncomingHttpHeaders[] = [];
const tunnels: string[] = [];
const servers: Server[] = [];
const collector = new GrpcServer();
let cluster: ProcessCluster;
let hookPort: number;
let proxiedPort: number;
let tracedPort: number;
let proxyAnswer: "200 OK" | "403 Forbidden" | "nothing" = "200 OK";

async function listen(server: Server, path?: string) {
  servers.push(server.listen(path === undefined ? { host: "127.0.0.1", port: 0 } : { path }));
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

/** Leads every tunnel to the webhook. */
function proxying(name: string, server: Server) {
  return server.on("connect", (request, client) => {
    tunnels.push(`${name} ${request.url}`);
    client.on("error", () => {});
    if (proxyAnswer === "nothing") return client.resume().on("end", () => client.destroy());
    client.write(`HTTP/1.1 ${proxyAnswer}\r\n\r\n`);
    return pipeline(client, connect(hookPort, "127.0.0.1"), client, () => {});
  });
}

const post = (path: string, body: object, headers = {}, port = cluster.ports.rest) =>
  cluster.fetch(path, { method: "POST", port, headers: { "content-type": "application/json", ...headers }, body: JSON.stringify(body) });
const create = (name: string, headers = {}, port = cluster.ports.rest) =>
  post("/api/v1/namespaces/default/secrets", { metadata: { generateName: name } }, headers, port);

beforeAll(async () => {
  cluster = await ProcessCluster.start(ownStore);
  const { folder, pem } = cluster;
  const [cert, key] = await Promise.all(["crt", "key"].map((ending) => readFile(`${folder}/server.${ending}`, "utf8")));
  hookPort = await listen(
    createHTTPSServer({ cert, key }, (request, response) => {
      if (request.method === "GET") return void response.end("from the node");
      hookHeaders.push(request.headers);
      void json(request).then(async (body) => {
        const { request: review, ...type } = body as { request: { uid: string; name: string } };
        if (review.name.startsWith("slow")) await sleep(600);
        response.end(JSON.stringify({ ...type, response: { uid: review.uid, allowed: true } }));
      });
    }),
  );
  await listen(proxying("socket", createHTTPServer()), `${folder}/proxy.sock`);
  const proxyPort = await listen(proxying("tls", createHTTPSServer({ cert, key, ca: pem.ca, requestCert: true })));
  const collectorAddress = `127.0.0.1:${await freePort()}`;
  const exportSpans: TraceServiceServer["export"] = ({ request }, done) => {
    spans.push(...request.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)));
    done(null, {});
  };
  collector.addService(TraceServiceService, { export: exportSpans });
  await new Promise((resolve) => collector.bindAsync(collectorAddress, ServerCredentials.createInsecure(), resolve));
  const flag = async (name: string, content: object) => {
    await writeFile(`${folder}/${name}.json`, JSON.stringify(content));
    return `--${name}=${folder}/${name}.json`;
  };
  const tlsConfig = { caBundle: `${folder}/ca.crt`, clientCert: `${folder}/admin.crt`, clientKey: `${folder}/admin.key` };
  const via = (name: string, transport: object) => ({ name, connection: { proxyProtocol: "HTTPConnect", transport } });
  const egressSelections = [
    via("controlplane", { uds: { udsName: `${folder}/proxy.sock` } }),
    via("cluster", { tcp: { url: `https://127.0.0.1:${proxyPort}`, tlsConfig } }),
  ];
  proxiedPort = (
    await cluster.addServer(await flag("egress-selector-config-file", { kind: "EgressSelectorConfiguration", egressSelections }))
  ).ports.rest;
  const traced = await cluster.addServer(
    await flag("tracing-config-file", { kind: "TracingConfiguration", endpoint: collectorAddress }),
    await flag("audit-policy-file", {
      apiVersion: "audit.k8s.io/v1",
      kind: "Policy",
      rules: [{ level: "Metadata", resources: [{ resources: ["secrets"] }] }],
    }),
    `--audit-log-path=${folder}/audit.log`,
  );
  tracedPort = traced.ports.rest;
  const hook = {
    name: "hook.example.com",
    clientConfig: { url: `https://127.0.0.1:${hookPort}`, caBundle: btoa(pem.ca) },
    rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["secrets"] }],
    sideEffects: "None",
    timeoutSeconds: 3,
    admissionReviewVersions: ["v1"],
  };
  await post("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", { metadata: { name: "hook" }, webhooks: [hook] });
  for (const port of [cluster.ports.rest, proxiedPort, tracedPort]) {
    hookHeaders.length = 0;
    await eventually("the webhook is called", async () => (await create("a", {}, port)).code === 201 && hookHeaders.length > 0);
  }
});
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  collector.forceShutdown();
  for (const server of servers) server.close();
});

it("reaches a webhook's URL through the control plane's proxy, and a node through the cluster's", async () => {
  expect(tunnels).toContain(`socket 127.0.0.1:${hookPort}`);
  const status = { addresses: [{ type: "InternalIP", address: "192.0.2.1" }], daemonEndpoints: { kubeletEndpoint: { Port: 10250 } } };
  await post("/api/v1/nodes", { metadata: { name: "n" }, status });
  const ask = () => cluster.fetch("/api/v1/nodes/n/proxy/", { port: proxiedPort });
  await eventually("the node responds", async () => (await ask()).body === "from the node");
  expect(tunnels.at(-1)).toBe("tls 192.0.2.1:10250");
  proxyAnswer = "403 Forbidden";
  expect((await ask()).body).toContain("while dialing 192.0.2.1:10250, code 403");
  proxyAnswer = "nothing";
  expect((await ask()).body).toContain("dial tcp 192.0.2.1:10250: i/o timeout");
});

it("passes an administrator's trace to webhooks, even if it records none", async () => {
  await create("a", { traceparent, baggage: "team=a" });
  expect(hookHeaders.at(-1)).toMatchObject({ traceparent, baggage: "team=a" });
});

it("records an administrator's trace, but not an anonymous client's", async () => {
  await cluster.fetch("/healthz", { port: tracedPort, anonymous: true, headers: { traceparent } });
  await create("a", { traceparent }, tracedPort);
  await eventually("the spans arrive", () => spans.length >= 3);
  expect(spans.map(({ name }) => name)).toEqual([
    "Call validating webhook",
    "etcdserverpb.KV/Txn",
    "POST /api/v1/namespaces/{:namespace}/secrets",
  ]);
  const [hook, , request] = spans as [Span, Span, Span];
  expect(spans.map((span) => span.traceId.toString("hex"))).toEqual([traceID, traceID, traceID]);
  expect(spans.map((span) => span.parentSpanId)).toEqual([request.spanId, request.spanId, Buffer.from("b7ad6b7169203331", "hex")]);
  expect(hookHeaders.at(-1)?.["traceparent"]).toBe(`00-${traceID}-${hook.spanId.toString("hex")}-01`);
  expect(request.startTimeUnixNano <= hook.startTimeUnixNano && hook.endTimeUnixNano < request.endTimeUnixNano).toBe(true);
});

it("annotates a slow request with the time of its stages", async () => {
  const { headers } = await create("slow", {}, tracedPort);
  const events = async () =>
    (await readFile(`${cluster.folder}/audit.log`, "utf8")).split("\n").filter((line) => line.includes(`${headers["audit-id"]}`));
  await eventually("the request is logged", async () => (await events()).length === 2);
  const { annotations } = JSON.parse((await events())[1] as string);
  for (const stage of ["total", "validating-webhook"])
    expect(annotations[`apiserver.latency.k8s.io/${stage}`]).toMatch(/^([5-9]\d\d[.\d]*ms|[.\d]+s)$/);
  expect(annotations["apiserver.latency.k8s.io/etcd"]).toMatch(/s$/);
});
