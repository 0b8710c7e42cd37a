import { builtinResources } from "@lenj/api";
import { grpcClient, restClient } from "../testing/front-clients.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";
import { createAuditor } from "./auditor.js";
import { parseAuditPolicy } from "./policy.js";

let test: TestAssembly;
let events: Record<string, never>[];

beforeEach(async () => {
  events = [];
  test = await startTestAssembly({ declarations: builtinResources });
});
afterEach(() => test.close());

function audited(rules: string, more = ""): TestFront {
  const policy = parseAuditPolicy(`apiVersion: audit.k8s.io/v1\nkind: Policy\n${more}\nrules: ${rules}`);
  const sink = { write: (event: string) => void events.push(JSON.parse(event) as never) };
  return new TestFront(test, undefined, undefined, { auditor: createAuditor({ policy, sink, clock: test.clock }) });
}

/** Lets everything happen that waits for nothing else. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
const body = { metadata: { name: "a" }, data: { a: "b" } };
const path = "/api/v1/namespaces/ns/configmaps";

describe("the audit log", () => {
  it("has the addresses that proxies name, and the start of a long user agent", async () => {
    const headers = { "x-forwarded-for": "192.0.2.1, nonsense, 192.0.2.2", "x-real-ip": "192.0.2.1", "user-agent": "a".repeat(1_025) };
    await audited("[{ level: Metadata }]").request("GET", path, { headers });
    expect(events[0]).toMatchObject({ sourceIPs: ["192.0.2.1", "192.0.2.2", "127.0.0.1"], userAgent: `${"a".repeat(1_024)}...TRUNCATED` });
  });

  it("checks the paths and groups of its policy", () => {
    for (const rule of ["nonResourceURLs: [healthz]", "nonResourceURLs: ['/a/*/b']", "resources: [{ group: Apps }]"])
      expect(() => audited(`[{ level: None, ${rule} }]`)).toThrow("Invalid value");
    expect(() => audited("[{ level: None, nonResourceURLs: ['/a*'], resources: [] }]")).not.toThrow();
  });

  it("has an event for each stage, with objects where the policy wants them", async () => {
    const front = audited("[{ level: RequestResponse, resources: [{ resources: [configmaps] }] }, { level: Metadata }]");
    await front.request("POST", `${path}?dryRun=All`, { body, headers: { "user-agent": "kubectl/1" } });
    expect(events.map(({ stage }) => stage)).toEqual(["RequestReceived", "ResponseComplete"]);
    expect(events[0]).not.toHaveProperty("requestObject");
    expect(events[1]).toMatchObject({
      kind: "Event",
      apiVersion: "audit.k8s.io/v1",
      level: "RequestResponse",
      auditID: "audit",
      verb: "create",
      requestURI: `${path}?dryRun=All`,
      user: { username: "tester", groups: ["system:authenticated"] },
      sourceIPs: ["127.0.0.1"],
      userAgent: "kubectl/1",
      objectRef: { resource: "configmaps", namespace: "ns", name: "a", apiVersion: "v1" },
      responseStatus: { metadata: {}, code: 201 },
      requestObject: { kind: "ConfigMap", apiVersion: "v1", data: { a: "b" } },
      responseObject: { kind: "ConfigMap", metadata: { uid: expect.any(String) } },
      annotations: { "authorization.k8s.io/decision": "allow" },
    });
    expect((events[1] as Record<string, object>)["requestObject"]).not.toHaveProperty("metadata.uid");
    await front.request("GET", "/api/v1/namespaces/ns/secrets");
    expect(events[3]).toMatchObject({ level: "Metadata", verb: "list" });
    expect(events[3]).not.toHaveProperty("responseObject");
  });

  it.each(["rest", "grpc"])("tells why a request over %s was refused", async (kind) => {
    const front = audited("[{ level: Metadata, omitStages: [RequestReceived] }]");
    const client = kind === "rest" ? restClient(test, front, "json") : grpcClient(test, front);
    await client({ verb: "get", of: "v1/configmaps", namespace: "ns", name: "missing" });
    await settled();
    expect(events).toHaveLength(1);
    expect(events[0]).toMatchObject({
      stage: "ResponseComplete",
      objectRef: { resource: "configmaps", namespace: "ns", name: "missing", apiVersion: "v1" },
      responseStatus: { status: "Failure", reason: "NotFound", code: 404, message: 'configmaps "missing" not found' },
    });
  });

  it("identifies the object of an update, and records the options and the Status of a deletion", async () => {
    const front = audited("[{ level: Request, omitStages: [RequestReceived] }]");
    const { metadata } = (await front.request("POST", path, { body })).document as { metadata: { uid: string; resourceVersion: string } };
    await front.request("PUT", `${path}/a`, { body: { metadata } });
    await front.request("DELETE", `${path}/a`, { body: { propagationPolicy: "Background" } });
    await front.request("GET", "/api/v1/endpoints");
    expect(events.slice(1)).toMatchObject([
      { objectRef: { uid: metadata.uid, resourceVersion: metadata.resourceVersion } },
      { requestObject: { propagationPolicy: "Background" }, responseStatus: { status: "Success", details: { name: "a" }, code: 200 } },
      { annotations: { "k8s.io/deprecated": "true" } },
    ]);
  });

  it("has one event for a request that fails before its user is known", async () => {
    await audited("[{ level: Metadata }]").request("GET", `${path}?timeout=x`);
    expect(events).toMatchObject([{ stage: "ResponseStarted", user: {}, responseStatus: { code: 400 } }]);
  });

  it("tells of a watch when it begins and when it ends", async () => {
    const watch = audited("[{ level: Metadata }]", "omitStages: [RequestReceived]").watch(`${path}?watch=true`);
    await settled();
    expect(events.map(({ stage }) => stage)).toEqual(["ResponseStarted"]);
    await watch.stop();
    expect(events.map(({ stage }) => stage)).toEqual(["ResponseStarted", "ResponseComplete"]);
  });

  it("leaves out what no rule, or a rule of level None, is about", async () => {
    const front = audited("[{ level: None, users: [tester], verbs: [get] }, { level: Metadata, resources: [{ group: apps }] }]");
    await front.request("GET", `${path}/a`);
    await front.request("POST", path, { body });
    expect(events).toEqual([]);
  });
});

describe("parseAuditPolicy()", () => {
  it.each([
    ["kind: Policy", "it must be of apiVersion audit.k8s.io/v1 and kind Policy"],
    ["apiVersion: audit.k8s.io/v1\nkind: Policy", "loaded illegal policy with 0 rules"],
    ["apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: All }]", 'rules[0].level: Unsupported value: "All"'],
    ["apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None, omitStages: [End] }]", 'rules[0].omitStages: Invalid value: "End"'],
  ])("refuses %j", (text, message) => {
    expect(() => parseAuditPolicy(text)).toThrow(message);
  });
});
