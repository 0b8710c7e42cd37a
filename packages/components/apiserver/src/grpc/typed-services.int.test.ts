// Typed services as a client in any language sees them: by their .proto files, with objects in the messages.

import { type Client, credentials, loadPackageDefinition, type ServiceError } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { builtinResources } from "@lenj/api";
import { lenjPath } from "@lenj/base/installation";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import { GrpcServer } from "../drivers/grpc/server.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";
import { createServices } from "./services.js";

const protos = lenjPath("proto");
type Message = Record<string, never>;
type Stream = NodeJS.ReadWriteStream & AsyncIterable<Message> & { cancel(): void };
interface Calls {
  [method: string]: (request?: object, callback?: (error: ServiceError | null, answer: Message) => void) => Stream;
}

let test: TestAssembly;
let server: GrpcServer;
const clients = new Map<string, Calls>();

beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  const nowMs = Date.now();
  const authority = await createAuthority({ commonName: "test-ca", validDays: 1, nowMs });
  const serving = await issueCertificate(authority, {
    commonName: "server",
    dnsNames: ["localhost"],
    usages: ["server"],
    validDays: 1,
    nowMs,
  });
  const services = createServices(test.handlerContext, new TestFront(test).pipeline, builtinResources);
  server = await GrpcServer.listen({
    address: "127.0.0.1",
    port: 0,
    tls: { ...serving, clientCA: authority.cert },
    services,
  });
  const loaded = loadPackageDefinition(
    loadSync(["lenj/core/v1/services.proto", "lenj/apps/v1/services.proto"], {
      includeDirs: [protos],
      keepCase: true,
      enums: String,
      oneofs: true,
    }),
  ) as never as { lenj: Record<string, Record<string, Record<string, new (...args: unknown[]) => Calls & Client>>> };
  for (const [group, service] of [
    ["core", "Bindings"],
    ["core", "ConfigMaps"],
    ["core", "Pods"],
    ["apps", "Deployments"],
  ] as const) {
    const Service = loaded.lenj[group]?.["v1"]?.[service] as new (...args: unknown[]) => Calls & Client;
    clients.set(service, new Service(`localhost:${server.port}`, credentials.createSsl(Buffer.from(authority.cert))));
  }
});

afterAll(async () => {
  for (const client of clients.values()) (client as unknown as Client).close();
  await server?.close();
  await test?.close();
});

function ask(service: string, method: string, request: object): Promise<Message> {
  return new Promise((resolve, reject) => {
    const client = clients.get(service) as Calls;
    client[method]?.(request, (error, answer) => (error === null ? resolve(answer) : reject(error)));
  });
}

async function all(stream: Stream, count = Number.POSITIVE_INFINITY): Promise<Message[]> {
  const messages: Message[] = [];
  for await (const message of stream) if (messages.push(message) >= count) break;
  return messages;
}

const open = (service: string, method: string, request?: object): Stream => (clients.get(service) as Calls)[method]?.(request) as Stream;
const ref = (name = ""): object => ({ namespace: "default", name });

describe("lenj.core.v1", () => {
  it("creates, reads, changes, watches and deletes objects that are messages", async () => {
    const object = { metadata: { namespace: "default", name: "typed" }, data: { a: "1" } };
    const made = await ask("ConfigMaps", "Create", { object });
    expect(made).toMatchObject({ metadata: { name: "typed" }, data: { a: "1" } });
    await test.caughtUp();
    const watch = open("ConfigMaps", "Watch", { ref: ref() });
    const events = all(watch, 3);
    expect(await ask("ConfigMaps", "Update", { object: { ...(made as object), data: { a: "2" } } })).toMatchObject({ data: { a: "2" } });
    const patch = { ref: ref("typed"), type: "MERGE_PATCH", patch: Buffer.from('{"data":{"b":"3"}}') };
    expect(await ask("ConfigMaps", "Patch", patch)).toMatchObject({ data: { a: "2", b: "3" } });
    expect(await events).toMatchObject([
      { object: { data: { a: "1" } } }, // ADDED is 0, which goes without saying.
      { type: "MODIFIED", object: { data: { a: "2" } } },
      { type: "MODIFIED", object: { metadata: { name: "typed" } } },
    ]);
    await test.caughtUp();
    expect(await all(open("ConfigMaps", "List", { ref: ref() }))).toMatchObject([{ items: [{ data: { b: "3" } }] }]);
    expect(await ask("ConfigMaps", "Delete", { ref: ref("typed") })).toEqual({});
    await expect(ask("ConfigMaps", "Get", { ref: ref("typed") })).rejects.toMatchObject({
      code: 5,
      details: 'configmaps "typed" not found',
    });
  });

  it("refuses a subresource of another kind, whose bytes the client would misread", async () => {
    const labels = { app: "web" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "c", image: "i" }] } };
    await ask("Deployments", "Create", {
      object: { metadata: ref("web"), spec: { replicas: 3, selector: { matchLabels: labels }, template } },
    });
    const of = (subresource: string): object => ({ ref: { ...ref("web"), subresource } });
    const refusal = { code: 3, details: 'subresource "scale" is a Scale, not a Deployment: use lenj.api.v1.ResourceService' };
    await expect(ask("Deployments", "Get", of("scale"))).rejects.toMatchObject(refusal);
    const patch = { type: "MERGE_PATCH", patch: Buffer.from('{"spec":{"replicas":1}}') };
    await expect(ask("Deployments", "Patch", { ...of("scale"), ...patch })).rejects.toMatchObject(refusal);
    expect(await ask("Deployments", "Get", of("status"))).toMatchObject({ spec: { replicas: 3 } });
  });

  it("responds to a binding with the Binding, where REST has a Status", async () => {
    await ask("Pods", "Create", { object: { metadata: ref("unbound"), spec: { containers: [{ name: "c", image: "i" }] } } });
    const object = { metadata: ref("unbound"), target: { kind: "Node", name: "n" } };
    expect(await ask("Bindings", "Create", { object })).toMatchObject(object);
    expect(await ask("Pods", "Get", { ref: ref("unbound") })).toMatchObject({ spec: { nodeName: "n" } });
    await expect(ask("Bindings", "Create", { object })).rejects.toMatchObject({ code: 10 });
  });

  it("names the type that a patch lacks", async () => {
    const patch = { ref: ref("typed"), patch: Buffer.from('{"data":{"b":"3"}}') };
    await expect(ask("ConfigMaps", "Patch", patch)).rejects.toMatchObject({ code: 3, details: expect.stringContaining("set type to") });
  });

  it("reads an IntOrString that has only strVal as a string", async () => {
    const readinessProbe = { handler: { tcpSocket: { port: { strVal: "http" } } } };
    const object = { metadata: ref("named-port"), spec: { containers: [{ name: "c", image: "i", readinessProbe }] } };
    expect(await ask("Pods", "Create", { object })).toMatchObject({ spec: { containers: [{ readinessProbe }] } });
  });
});
