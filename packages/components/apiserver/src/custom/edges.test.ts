// Rare states of CRDs and their objects, with the responses of kube-apiserver 1.36.
import { RecordedServer } from "../testing/recorded-admission.js";

const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const definition = `${definitions}/widgets.example.com`;
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "a" } };
const version = {
  name: "v1",
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
  subresources: { scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas" } },
};

let server: RecordedServer;
beforeEach(async () => {
  server = await RecordedServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const send: RecordedServer["send"] = (...request) => server.send(...request);

async function expectCondition(wanted: { type: string; status: string; reason?: string }): Promise<void> {
  let conditions: object[] = [];
  // Enough turns for every write that follows from the last one.
  for (let turn = 0; turn < 20; turn += 1) conditions = (await send("GET", definition)).document["status"]["conditions"];
  expect(conditions).toContainEqual(expect.objectContaining(wanted));
}

async function define(spec: object = {}, finalizers: string[] = []): Promise<void> {
  await send("POST", definitions, {
    metadata: { name: "widgets.example.com", finalizers },
    spec: { group: "example.com", scope: "Namespaced", names: { plural: "widgets", kind: "Widget" }, versions: [version], ...spec },
  });
  await expectCondition({ type: "Established", status: "True" });
}

it("stays Terminating for a moment while another finalizer holds it, and refuses a creation before admission", async () => {
  await define({}, ["example.com/hold"]);
  await send("DELETE", definition);
  await expectCondition({ type: "Terminating", status: "True" });
  const verbs = async () => (await send("GET", "/apis/example.com/v1")).document["resources"][0]["verbs"];
  expect(await verbs()).toEqual(["delete", "deletecollection", "get", "list", "watch"]);
  expect(await send("apply", `${widgets}/a?fieldManager=m`, widget)).toMatchObject({ code: 403, reviews: [] });
  server.test.clock.advance(2_000);
  await expectCondition({ type: "Terminating", status: "False" });
  expect(await verbs()).toContain("create");
});

it("gets its APIService back after that was deleted", async () => {
  const url = "/apis/apiregistration.k8s.io/v1/apiservices/v1.example.com";
  await define();
  expect((await send("DELETE", url)).code).toBe(200);
  await expectCondition({ type: "Established", status: "True" });
  expect((await send("GET", url)).code).toBe(200);
});

it("does not accept its own singular as a new short name", async () => {
  await define();
  await send("merge", definition, { spec: { names: { shortNames: ["widget"] } } });
  await expectCondition({ type: "NamesAccepted", status: "False", reason: "ShortNamesConflict" });
});

it("has no namespace to select by if it is cluster-scoped", async () => {
  await define({ scope: "Cluster" });
  expect((await send("GET", "/apis/example.com/v1/widgets?fieldSelector=metadata.namespace=")).code).toBe(400);
});

it("lists its verbs and patch types, and warns of its deprecation in a refusal", async () => {
  await define({ versions: [{ ...version, deprecated: true }] });
  expect((await send("GET", "/apis/example.com/v1")).document["resources"][0]["verbs"][0]).toBe("delete");
  expect((await send("PATCH", `${widgets}/a`, {})).document["message"]).not.toContain("strategic");
  expect(await send("DELETE", `${widgets}/a/scale`)).toMatchObject({
    code: 405,
    headers: { warning: expect.stringContaining("deprecated") },
  });
});

it("prints the cells of a table as Go does", async () => {
  const values = { a: null, b: 1234567.5, c: { z: 1, a: 2 }, d: "", e: "0001-01-01T00:00:00Z" };
  const columns = Object.keys(values).map((name) => ({ name, type: name >= "d" ? "date" : "string", jsonPath: `.${name}` }));
  await define({ versions: [{ ...version, additionalPrinterColumns: columns }] });
  await send("POST", widgets, { ...widget, ...values });
  const { document } = await server.front.request("GET", widgets, { headers: { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" } });
  expect(document["rows"][0]["cells"]).toEqual(["a", "<no value>", "1.2345675e+06", '{"a":2,"z":1}', "<unknown>", "<unknown>"]);
});

it("prints a long integer exactly", async () => {
  await define({ versions: [{ ...version, additionalPrinterColumns: [{ name: "n", type: "integer", jsonPath: ".n" }] }] });
  await send("POST", widgets, `${JSON.stringify(widget).slice(0, -1)},"n":9007199254740993}`);
  const { bytes } = await server.front.request("GET", widgets, { headers: { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" } });
  expect(String(bytes)).toContain('"cells":["a",9007199254740993]');
});

it("drops the owners in a removed version when it is scaled", async () => {
  await define({ versions: [version, { ...version, name: "v2", storage: false }] });
  await send("POST", widgets.replace("v1", "v2"), { ...widget, apiVersion: "example.com/v2", spec: { replicas: 1, other: 1 } });
  await send("merge", definition, { spec: { versions: [version] } });
  expect((await send("merge", `${widgets}/a/scale`, { spec: { replicas: 2 } })).code).toBe(200);
  expect(JSON.stringify((await send("GET", `${widgets}/a`)).document)).not.toContain("example.com/v2");
});
