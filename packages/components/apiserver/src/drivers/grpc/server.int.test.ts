// What the tools of the gRPC world expect of any server: health, reflection, error details, and certificates that count.
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { field, newInvalid } from "@lenj/apimachinery";
import { createAuthority, issueCertificate, type KeyedCertificate } from "@lenj/component-base/pki";
import type { RpcCall, RpcService } from "@lenj/grpc";
import { ContentType, ResourceServiceService, type Object as WireObject } from "@lenj/proto/lenj";
import { failureOf } from "../../grpc/service-errors.js";
import { callCredentials } from "./credentials.js";
import { GrpcServer } from "./server.js";

const raw = (bytes: Buffer): Buffer => bytes;
const nowMs = Date.now();
let authority: KeyedCertificate;
let server: GrpcServer;
const clients: Client[] = [];

/** Shows the caller what it proved, or an error where it asks for nothing. */
function get(_request: unknown, call: RpcCall): WireObject {
  const { clientCertificate } = callCredentials(call);
  if (clientCertificate === undefined)
    throw failureOf(newInvalid({ group: "", kind: "Pod" }, "p", [field.required("spec.containers")]).status);
  const { verified, commonName } = clientCertificate;
  return { contentType: ContentType.CONTENT_TYPE_JSON, data: Buffer.from(JSON.stringify({ verified, commonName })), warnings: [] };
}

beforeAll(async () => {
  authority = await createAuthority({ commonName: "ca", validDays: 1, nowMs });
  const identity = { commonName: "server", dnsNames: ["localhost"], usages: ["server"], validDays: 1, nowMs } as const;
  server = await GrpcServer.listen({
    address: "127.0.0.1",
    port: 0,
    tls: { ...(await issueCertificate(authority, identity)), clientCA: authority.cert },
    services: [{ name: "lenj.api.v1.ResourceService", definition: ResourceServiceService as unknown as RpcService, handlers: { get } }],
  });
});
afterAll(async () => {
  for (const client of clients) client.close();
  await server.close();
});

function clientWith(identity?: KeyedCertificate): Client {
  const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text));
  const client = new Client(
    `localhost:${server.port}`,
    credentials.createSsl(pem(authority.cert), pem(identity?.key), pem(identity?.cert)),
  );
  clients.push(client);
  return client;
}

const ask = (client: Client, path: string, request: Buffer): Promise<Buffer> =>
  new Promise((resolve, reject) =>
    client.makeUnaryRequest(path, raw, raw, request, (error, answer) => (error === null ? resolve(answer as Buffer) : reject(error))),
  );
const { path: getPath } = ResourceServiceService.get;

it("tells the health of the whole server, which probes ask for without a name", async () => {
  expect(await ask(clientWith(), "/grpc.health.v1.Health/Check", Buffer.alloc(0))).toEqual(Buffer.from([8, 1]));
  await expect(ask(clientWith(), "/grpc.health.v1.Health/Check", Buffer.from([10, 1, 120]))).rejects.toMatchObject({ code: 5 });
});

it("reflects its services with the field names of their files", async () => {
  const about = async (symbol: string): Promise<string> => {
    const call = clientWith().makeBidiStreamRequest("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", raw, raw);
    call.write(Buffer.concat([Buffer.from([0x22, symbol.length]), Buffer.from(symbol)]));
    for await (const answer of call as AsyncIterable<Buffer>) {
      call.end();
      return answer.toString("latin1");
    }
    return "";
  };
  expect(await about("lenj.api.v1.ResourceService")).toContain("label_selector");
  expect(await about("grpc.health.v1.Health")).toContain("HealthCheckRequest");
  // With the files that it needs: those of Kubernetes' own messages.
  expect(await about("lenj.apps.v1.Deployments")).toContain("revisionHistoryLimit");
  for (const detail of ["ErrorInfo", "BadRequest", "RetryInfo"]) expect(await about(`google.rpc.${detail}`)).toContain("field_violations");
  expect(await about("lenj.apps.v1.Nonsense")).toContain("lenj.apps.v1.Nonsense not found");
});

it("knows a certificate of a foreign authority from none", async () => {
  const jane = { commonName: "jane", usages: ["client"], validDays: 1, nowMs } as const;
  const known = await issueCertificate(authority, jane);
  const foreign = await issueCertificate(await createAuthority({ commonName: "other", validDays: 1, nowMs }), jane);
  const shown = async (identity: KeyedCertificate): Promise<string> =>
    (await ask(clientWith(identity), getPath, Buffer.alloc(0))).toString();
  expect(await shown(known)).toContain('{"verified":true,"commonName":"jane"}');
  expect(await shown(foreign)).toContain('{"verified":false,"commonName":"jane"}');
});

it("says what went wrong where every language looks", async () => {
  const error = await ask(clientWith(), getPath, Buffer.alloc(0)).then(undefined, (failure: ServiceError) => failure);
  const details = ((error as ServiceError).metadata.get("grpc-status-details-bin")[0] as Buffer).toString("latin1");
  for (const part of ["google.rpc.ErrorInfo", "Invalid", "google.rpc.BadRequest", "spec.containers", "Required value"])
    expect(details).toContain(part);
  expect(details.charCodeAt(1)).toBe((error as ServiceError).code);
});
