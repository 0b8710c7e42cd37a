// Responses and events of writes that clients depend on. Each expectation is what kube-apiserver 1.36 does.
import { RecordedServer } from "../testing/recorded-admission.js";

const core = "/api/v1/namespaces/default";
const pods = `${core}/pods`;
const otherUID = "11111111-1111-1111-1111-111111111111";
const podSpec = { containers: [{ name: "c", image: "i" }] };

let server: RecordedServer;
beforeEach(async () => {
  server = await RecordedServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const send: RecordedServer["send"] = (...request) => server.send(...request);
const read = async (url: string): Promise<{ metadata: Record<string, unknown>; status?: object }> => (await send("GET", url)).document;
const configMaps = `${core}/configmaps`;

it("marks a pod as terminating before it removes it, even without a grace period", async () => {
  const watch = server.front.watch(`${pods}?watch=true`);
  await send("POST", pods, { metadata: { name: "a" }, spec: podSpec });
  await send("DELETE", `${pods}/a`);
  await send("GET", pods);
  await watch.stop();
  expect(watch.events.map(({ type, object }) => [type, object.metadata?.["deletionTimestamp"] !== undefined])).toEqual([
    ["ADDED", false],
    ["MODIFIED", true],
    ["DELETED", true],
  ]);
});

it("says that the name of a new object belongs to a terminating one", async () => {
  const body = { metadata: { name: "a", finalizers: ["example.com/keep"] } };
  await send("POST", configMaps, body);
  expect((await send("DELETE", `${configMaps}/a?orphanDependents=false`)).code).toBe(202);
  expect((await send("POST", configMaps, body)).document).toMatchObject({
    message: 'object is being deleted: configmaps "a" already exists',
  });
});

it("creates a Lease by an update with a resourceVersion, but not with a UID", async () => {
  const put = (metadata: object) => send("PUT", "/apis/coordination.k8s.io/v1/namespaces/default/leases/a", { metadata });
  expect((await put({ name: "a", resourceVersion: "3", uid: otherUID })).code).toBe(409);
  expect((await put({ name: "a", resourceVersion: "3" })).code).toBe(201);
});

it.each<[string, string, object | string | undefined, number]>([
  ["merge", "/a", { metadata: { uid: otherUID } }, 422],
  ["PUT", "/a", { metadata: { name: "a", uid: otherUID } }, 409],
  ["merge", "/a", { kind: "Secret" }, 422],
  ["merge", "/a?fieldValidation=Strict", '{"data":{"x":"1","x":"2"}}', 422],
  ["json", "/a?fieldValidation=Strict", [{ op: "add", path: "/data", value: {}, note: "" }], 422],
  ["DELETE", `/a?uid=${otherUID}`, undefined, 409],
  ["DELETE", "/a?orphanDependents=false", undefined, 200],
  ["POST", "?dryRun=", { metadata: { name: "b" } }, 422],
  ["POST", "/b", { metadata: { name: "b" } }, 405],
  ["PUT", "", { metadata: { name: "a" } }, 405],
  ["GET", "/a%25", undefined, 400],
  ["GET", "/a?export=true", undefined, 400],
])("responds to %s configmaps%s %j with %i", async (method, rest, body, code) => {
  await send("POST", configMaps, { metadata: { name: "a" } });
  expect((await send(method, `${configMaps}${rest}`, body)).code).toBe(code);
});

describe("an escaped surrogate", () => {
  const body = (text: string): string => `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"a":"${text}"}}`;

  it("becomes U+FFFD in JSON unless it is half of a pair", async () => {
    const { document } = await send("POST", configMaps, body(String.raw`\ud800 \\ud800 \ud83d\ude00 \udc00\ud800\u0041`));
    expect(document).toMatchObject({ data: { a: "\ufffd \\ud800 \u{1f600} \ufffd\ufffdA" } });
  });

  it("is refused by server-side apply, which reads YAML", async () => {
    expect((await send("apply", `${configMaps}/a?fieldManager=m`, body(String.raw`\ud83d\ude00`))).code).toBe(400);
    expect((await send("apply", `${configMaps}/a?fieldManager=m`, body(String.raw`\\ud83d`))).code).toBe(201);
  });
});

it("lists a page at exactly its resourceVersion", async () => {
  const { resourceVersion } = (await read(configMaps)).metadata;
  await send("POST", configMaps, { metadata: { name: "a" } });
  expect(await read(`${configMaps}?limit=5&resourceVersion=${resourceVersion}`)).toMatchObject({ items: [] });
});

it("ends the initial events of any watch that allows bookmarks with one", async () => {
  const watch = server.front.watch(`${configMaps}?watch=true&allowWatchBookmarks=true`);
  await send("GET", configMaps);
  await new Promise(setImmediate);
  await watch.stop();
  expect(watch.events).toMatchObject([
    { type: "BOOKMARK", object: { metadata: { annotations: { "k8s.io/initial-events-end": "true" } } } },
  ]);
});

it("serves the results of its health checks", async () => {
  await send("GET", "/livez");
  expect((await send("GET", "/metrics/slis")).bytes.toString()).toMatch(/^kubernetes_healthcheck\{/m);
});

describe("admission plugins", () => {
  const registration = "/apis/admissionregistration.k8s.io/v1";

  it("name a refused pod by its prefix", async () => {
    const { document } = await send("POST", pods, {
      metadata: { generateName: "web-" },
      spec: { ...podSpec, serviceAccountName: "absent" },
    });
    expect(document).toMatchObject({ message: expect.stringMatching(/^pods "web-" is forbidden/) });
  });

  it("allow a limit that is exactly at the ratio of a LimitRange", async () => {
    const limits = [{ type: "Container", maxLimitRequestRatio: { cpu: "3" } }];
    await send("POST", `${core}/limitranges`, { metadata: { name: "a" }, spec: { limits } });
    const containers = [{ name: "c", image: "i", resources: { requests: { cpu: "700m" }, limits: { cpu: "2100m" } } }];
    expect((await send("POST", pods, { metadata: { name: "a" }, spec: { containers } })).code).toBe(201);
  });

  it("know a default StorageClass by its beta annotation", async () => {
    const metadata = { name: "old", annotations: { "storageclass.beta.kubernetes.io/is-default-class": "true" } };
    await send("POST", "/apis/storage.k8s.io/v1/storageclasses", { metadata, provisioner: "example.com/p" });
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const { document } = await send("POST", `${core}/persistentvolumeclaims`, { metadata: { name: "a" }, spec });
    expect(document).toMatchObject({ spec: { storageClassName: "old" } });
  });

  it("apply policies to webhook configurations, and fail a policy whose paramKind is unknown", async () => {
    const resourceRules = [{ apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: ["DELETE"] }];
    const spec = { paramKind: { apiVersion: "example.com/v1", kind: "Absent" }, matchConstraints: { resourceRules } };
    const metadata = { name: "all" };
    await send("POST", `${registration}/validatingadmissionpolicies`, {
      metadata,
      spec: { ...spec, validations: [{ expression: "true" }] },
    });
    await send("POST", `${registration}/validatingadmissionpolicybindings`, {
      metadata,
      spec: { policyName: "all", validationActions: ["Deny"] },
    });
    expect((await send("DELETE", `${registration}/mutatingwebhookconfigurations/all`)).document).toMatchObject({
      message: expect.stringContaining("failed to configure policy: failed to find resource referenced by paramKind"),
    });
  });
});
