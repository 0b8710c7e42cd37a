// What every request meets, whichever front it comes through.
import { builtinResources } from "@lenj/api";
import { type KubernetesObject, newForbidden } from "@lenj/apimachinery";
import type { AdmissionPlugin } from "../admission/ports.js";
import { createAuditor } from "../audit/auditor.js";
import { parseAuditPolicy } from "../audit/policy.js";
import type { AuthenticationResult, Authorizer, AuthorizerAttributes, Credentials } from "../auth/ports.js";
import { type FrontClient, type FrontRequest, grpcClient, restClient } from "../testing/front-clients.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";
import { Overloaded } from "./flow-control.js";
import type { PipelineOptions } from "./pipeline.js";
import type { RequestRecord } from "./record.js";
import { timings } from "./timing.js";

const configMap = (name: string): FrontRequest => ({
  verb: "create",
  of: "v1/configmaps",
  object: { apiVersion: "v1", kind: "ConfigMap", metadata: { name } },
});
const read: FrontRequest = { verb: "get", of: "v1/configmaps", name: "a" };
const authenticate = ({ headers }: Credentials): AuthenticationResult => {
  const [token] = headers.get("authorization") ?? [];
  if (token === undefined) return { outcome: "none" };
  if (token === "Bearer bad") return { outcome: "invalid", message: "expired" };
  return { outcome: "authenticated", user: { username: token.slice("Bearer ".length), groups: ["system:authenticated"] } };
};
const asAlice = { authorization: "Bearer alice" };

let test: TestAssembly;
let asked: AuthorizerAttributes[];
let allows: (attributes: AuthorizerAttributes) => boolean;
const authorizer: Authorizer = {
  authorize: (attributes) => {
    asked.push(attributes);
    return allows(attributes) ? { decision: "allow", reason: "" } : { decision: "noOpinion", reason: "" };
  },
};

const gate: AdmissionPlugin = {
  name: "Gate",
  handles: (operation) => operation === "CREATE",
  admit: ({ object }) => {
    if (object?.metadata !== undefined) object.metadata.labels = { seen: "yes" };
  },
  validate: ({ object, resource, name }) => {
    if (object?.metadata?.name === "closed") throw newForbidden(resource, name, "the gate is closed");
  },
};

beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources, plugins: [gate] });
  asked = [];
  allows = () => true;
});
afterEach(() => test.close());

const fronts: Readonly<Record<string, (front: TestFront) => FrontClient>> = {
  "REST in JSON": (front) => restClient(test, front, "json"),
  "REST in protobuf": (front) => restClient(test, front, "protobuf"),
  gRPC: (front) => grpcClient(test, front),
};

describe.each(Object.entries(fronts))("a request over %s", (_, clientOf) => {
  const frontWith = (stages: Partial<PipelineOptions> = {}): TestFront =>
    new TestFront(test, authorizer, undefined, { authenticator: { authenticate }, ...stages });

  it("is refused when nobody vouches for its credentials, and is anonymous without any", async () => {
    const client = clientOf(frontWith());
    const refused = await client({ ...read, headers: { authorization: "Bearer bad" } });
    expect([refused.code, refused.object.message, asked]).toEqual([401, "Unauthorized", []]);
    await client(read);
    expect(asked[0]?.user).toEqual({ username: "system:anonymous", groups: ["system:unauthenticated"] });
    expect((await clientOf(frontWith({ allowAnonymous: false }))(read)).code).toBe(401);
    expect((await clientOf(frontWith({ anonymousPaths: ["/livez"] }))(read)).code).toBe(401);
  });

  it("is asked about before anything of it is read", async () => {
    allows = () => false;
    const { code, object } = await clientOf(frontWith())({ ...configMap("a"), of: "v1/nonsense", headers: asAlice });
    const why = 'User "alice" cannot create resource "nonsense" in API group "" in the namespace "default"';
    expect([code, object.reason, object.message]).toEqual([403, "Forbidden", `nonsense is forbidden: ${why}`]);
  });

  it("acts in another's name, with groups, uid and extra, where its sender may", async () => {
    const client = clientOf(frontWith());
    const headers = {
      ...asAlice,
      "impersonate-user": "bob",
      "impersonate-group": ["cn=admins, ou=people", "devs"],
      "impersonate-uid": "1",
      "impersonate-extra-acme.io%2fscopes": ["view", "edit"],
    };
    await client({ ...read, headers });
    expect(asked.at(-1)?.user).toEqual({
      username: "bob",
      uid: "1",
      groups: ["cn=admins, ou=people", "devs", "system:authenticated"],
      extra: { "acme.io/scopes": ["view", "edit"] },
    });
    const named = await client({ ...read, headers: { ...asAlice, "impersonate-group": "devs" } });
    expect([named.code, named.object.message]).toEqual([
      400,
      'requested &user.DefaultInfo{Name:"", UID:"", Groups:[]string{"devs"}, Extra:map[string][]string(nil)} without impersonating a user name',
    ]);
  });

  it("tells its id, the client's own where it has one, and warnings", async () => {
    const client = clientOf(frontWith());
    const made = await client({
      verb: "create",
      of: "v1/endpoints",
      object: { apiVersion: "v1", kind: "Endpoints", metadata: { name: "old" } },
      headers: { ...asAlice, "audit-id": "mine" },
    });
    expect([made.code, made.headers["audit-id"], made.warnings]).toEqual([
      201,
      "mine",
      ["v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"],
    ]);
    const missing = await client({ ...read, headers: asAlice });
    expect([missing.code, missing.headers["audit-id"]]).toEqual([404, "audit"]);
  });

  it("meets admission, validation and who wrote before", async () => {
    const client = clientOf(frontWith());
    const send = async (request: FrontRequest): Promise<readonly [number, string | undefined, string | undefined]> => {
      const { code, object } = await client({ ...request, headers: asAlice });
      return [code, object.reason, object.message];
    };
    expect(await send(configMap("closed"))).toEqual([403, "Forbidden", 'configmaps "closed" is forbidden: the gate is closed']);
    const [code, reason, message] = await send(configMap("Not a name"));
    expect([code, reason]).toEqual([422, "Invalid"]);
    expect(message).toMatch(
      /^ConfigMap "Not a name" is invalid: metadata.name: Invalid value: "Not a name": a lowercase RFC 1123 subdomain/,
    );
    const { object: made } = await client({ ...configMap("a"), headers: asAlice });
    expect(made.metadata?.labels).toEqual({ seen: "yes" });
    expect(await send(configMap("a"))).toEqual([409, "AlreadyExists", 'configmaps "a" already exists']);
    const stale = { ...made, data: { a: "b" }, metadata: { ...made.metadata, resourceVersion: "1" } } as KubernetesObject;
    expect((await send({ verb: "update", of: "v1/configmaps", name: "a", object: stale })).slice(0, 2)).toEqual([409, "Conflict"]);
  });

  it("is written down as the audit policy says", async () => {
    const events: object[] = [];
    const policy = parseAuditPolicy(
      "{ apiVersion: audit.k8s.io/v1, kind: Policy, omitStages: [RequestReceived], rules: [{ level: RequestResponse }] }",
    );
    const auditor = createAuditor({ policy, sink: { write: (event) => void events.push(JSON.parse(event)) }, clock: test.clock });
    await clientOf(frontWith({ auditor }))({ ...configMap("a"), headers: asAlice });
    await new Promise<void>((resolve) => setImmediate(resolve));
    expect(events).toEqual([
      expect.objectContaining({
        stage: "ResponseComplete",
        verb: "create",
        auditID: "audit",
        responseStatus: { metadata: {}, code: 201 },
        user: { username: "alice", groups: ["system:authenticated"] },
        objectRef: { resource: "configmaps", namespace: "default", name: "a", apiVersion: "v1" },
        requestObject: expect.objectContaining({ kind: "ConfigMap", metadata: { name: "a" } }),
        responseObject: expect.objectContaining({ metadata: expect.objectContaining({ labels: { seen: "yes" } }) }),
      }),
    ]);
  });

  it("waits for its turn under the name it acts in, before its rights are asked for", async () => {
    const seen: string[] = [];
    const busy = (record: RequestRecord): never => {
      seen.push(record.actor.username);
      throw new Overloaded(7);
    };
    const client = clientOf(frontWith({ flowControl: { admit: busy } }));
    const { code, object } = await client({ ...read, headers: { ...asAlice, "impersonate-user": "bob" } });
    expect([code, object.message, seen]).toEqual([429, "Too many requests, please try again later.", ["bob"]]);
    expect(asked.every(({ verb }) => verb.startsWith("impersonate"))).toBe(true);
  });

  it("is counted by what it was and how it ended", async () => {
    const front = frontWith();
    const client = clientOf(front);
    await client({ ...configMap("a"), headers: asAlice });
    await client({ ...read, headers: asAlice });
    await client({ ...read, name: "b", headers: asAlice });
    await client({ ...read, of: "v1/nonsense", headers: asAlice });
    // The answer is there before its request is counted.
    await new Promise<void>((resolve) => setImmediate(resolve));
    const total = await front.metrics.getSingleMetric("apiserver_request_total")?.get();
    const counted = total?.values.map(({ labels, value }) => [labels["verb"], labels["resource"], labels["code"], value]);
    expect(counted).toEqual([
      ["POST", "configmaps", "201", 1],
      ["GET", "configmaps", "200", 1],
      ["GET", "configmaps", "404", 1],
      ["GET", "", "404", 1],
    ]);
  });

  it("counts neither queues nor webhooks against the latency objective, and counts throttling as a termination", async () => {
    let isFull = false;
    const front = frontWith({
      flowControl: {
        admit: () => {
          if (isFull) throw new Overloaded(1);
          test.clock.advance(2_000);
          return { headers: {}, release: () => {} };
        },
      },
      authorizer: {
        authorize: async (_, signal) => {
          await timings.get(signal as AbortSignal)?.call("validating-webhook", "", {}, async () => test.clock.advance(3_000));
          test.clock.advance(500);
          return { decision: "allow", reason: "" };
        },
      },
    });
    await clientOf(front)({ ...read, headers: asAlice });
    isFull = true;
    await clientOf(front)({ ...read, headers: asAlice });
    await new Promise<void>((resolve) => setImmediate(resolve));
    const text = await front.metrics.metrics();
    expect(text).toMatch(/^apiserver_request_duration_seconds_sum\{.*configmaps.*\} 5\.5$/m);
    expect(text).toMatch(/^apiserver_request_sli_duration_seconds_sum\{.*configmaps.*\} 0\.5$/m);
    expect(text.match(/^apiserver_request_terminations_total.*/gm)).toEqual([expect.stringMatching(/code="429"\} 1$/)]);
  });

  it("ends at its deadline", async () => {
    const never = new Promise<never>(() => {});
    const admit: PipelineOptions["flowControl"]["admit"] = (_record, signal) =>
      Promise.race([never, new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)))]);
    const waiting = clientOf(frontWith({ flowControl: { admit } }))({ ...read, headers: asAlice });
    await new Promise<void>((resolve) => setImmediate(resolve));
    test.clock.advance(60_000);
    const { code, object } = await waiting;
    expect([code, object.message]).toEqual([504, expect.stringContaining("Timeout: request did not complete within the allotted timeout")]);
  });
});
