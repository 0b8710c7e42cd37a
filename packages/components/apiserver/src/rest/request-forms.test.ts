// Options, media types and mistakes of requests. Each expectation is what kube-apiserver does.

import { builtinResources } from "@lenj/api";
import { emulatedAPI } from "../emulation/index.js";
import { RecordedServer } from "../testing/recorded-admission.js";
import { startTestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const core = "/api/v1/namespaces/default";
const maps = `${core}/configmaps`;
const as = (form: string): Record<string, string> => ({ accept: `application/json;as=${form};g=meta.k8s.io;v=v1` });
const strategic = { "content-type": "application/strategic-merge-patch+json" };

let server: RecordedServer;
beforeEach(async () => {
  server = await RecordedServer.start();
  await server.send("POST", maps, { metadata: { name: "a", labels: { app: "a" } } });
  await server.send("POST", maps, { metadata: { name: "b" } });
});
afterEach(() => server[Symbol.asyncDispose]());

it.each<[string, string, number, Record<string, string>?, object?]>([
  ["GET", `${maps}?labelSelector=app+notin+()`, 200],
  ["GET", `${maps}?labelSelector=a+b&resourceVersionMatch=Other`, 400],
  ["GET", `${maps}?resourceVersion=x`, 400],
  ["GET", `${maps}?resourceVersion=x&watch=true`, 500],
  ["GET", `${core}/pods?fieldSelector=spec.host%3Da`, 200],
  ["GET", "/api/v1/watch/namespaces/default/configmaps/a?fieldSelector=metadata.name%3Db", 400],
  ["GET", "/api/v1/watch/configmaps?sendInitialEvents=true&resourceVersionMatch=NotOlderThan", 422],
  ["GET", "/api/v1/nodes?fieldSelector=metadata.namespace%3Da", 400],
  ["GET", "/api/v1/namespaces?fieldSelector=name%3Da", 400],
  ["POST", maps, 201, {}, { metadata: { name: "c", resourceVersion: "0" } }],
  ["PUT", `${core}/endpoints/a`, 500, {}, { metadata: { name: "a", resourceVersion: "x" } }],
  ["HEAD", `${maps}/a`, 405],
  ["GET", `${core}/bindings/a`, 404],
  ["GET", `${maps}?watch=true`, 406, { accept: "application/yaml" }],
  ["GET", maps, 406, { accept: "application/json;g=meta.k8s.io;v=v1" }],
  ["GET", maps, 406, as("PartialObjectMetadata")],
  ["GET", `${maps}/a`, 406, as("PartialObjectMetadataList")],
  ["PUT", `${maps}/a`, 500, {}, { metadata: { name: "a", resourceVersion: "x" } }],
  ["PATCH", `${maps}/a`, 500, strategic, { metadata: { ownerReferences: [{ name: "o" }], labels: { $patch: "other" } } }],
  ["DELETE", `${maps}/a`, 400, {}, { apiVersion: "v1", kind: "Other" }],
  ["POST", `${core}/pods/a/eviction`, 400, {}, { apiVersion: "policy/v2", kind: "Eviction", metadata: { name: "a" } }],
  ["POST", `${core}/pods/a/eviction`, 404, {}, { apiVersion: "policy/v1beta1", kind: "Eviction", metadata: { name: "a" } }],
])("responds to %s %s with %i", async (method, url, code, headers = {}, body = undefined) => {
  expect((await server.front.request(method, url, { headers, ...(body && { body }) })).code).toBe(code);
});

it("gives a full page a token, even if nothing after it matches", async () => {
  expect((await server.send("GET", `${maps}?labelSelector=app&limit=1`)).document).toHaveProperty("metadata.continue");
  expect((await server.send("GET", `${maps}?labelSelector=!app&limit=1`)).document).not.toHaveProperty("metadata.continue");
});

it("continues a list after a name with two dots", async () => {
  const roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles";
  for (const name of ["a..b", "c"]) await server.send("POST", roles, { metadata: { name } });
  const { metadata } = (await server.send("GET", `${roles}?limit=1`)).document as { metadata: { continue: string } };
  expect((await server.send("GET", `${roles}?continue=${metadata.continue}`)).document).toHaveProperty("items.0.metadata.name", "c");
});

it("stores no selfLink, and tracks the fields of a new object that resets its owners", async () => {
  const { document } = await server.send("POST", maps, { metadata: { name: "c", managedFields: [{}] }, data: { a: "b" } });
  expect(document).toHaveProperty("metadata.managedFields.length", 1);
  expect((await server.send("merge", `${maps}/c`, { metadata: { selfLink: "/c" } })).document).toEqual(document);
});

it("drops a map with a directive if there is nothing to merge it into", async () => {
  const body = { data: { $patch: "replace", a: "b" } };
  expect((await server.front.request("PATCH", `${maps}/a`, { headers: strategic, body })).document).not.toHaveProperty("data");
});

it("allocates a cluster IP with leading zeros as 1.35", async () => {
  await using test = await startTestAssembly({ declarations: emulatedAPI({ release: "1.35", gates: {} }, {}).declarations });
  const create = async (name: string, clusterIP: string): Promise<number> =>
    (
      await new TestFront(test).request("POST", `${core}/services`, {
        body: { metadata: { name }, spec: { clusterIP, ports: [{ port: 1 }] } },
      })
    ).code;
  expect([await create("a", "10.96.0.011"), await create("b", "10.96.0.11")]).toEqual([201, 422]);
});

it("serves discovery as YAML", async () => {
  expect(String((await server.front.request("GET", "/apis/apps/v1", { headers: { accept: "application/yaml" } })).bytes)).toMatch(
    /^kind: APIResourceList$/m,
  );
});

it("streams no lists as 1.33", async () => {
  await using test = await startTestAssembly({ declarations: builtinResources, emulation: { release: "1.33", gates: {} } });
  const url = `${maps}?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`;
  expect((await new TestFront(test).request("GET", url)).document).toHaveProperty("message", expect.stringContaining("WatchList"));
});

it.each([
  ["apply-patch+yaml", "null", "invalid object type: /, Kind="],
  ["merge-patch+json", "[]", "error decoding patch: json: cannot unmarshal array into Go value of type map[string]interface {}"],
  ["merge-patch+json", "null", "Invalid JSON Patch"],
  ["json-patch+json", '[{"op":"add","path":"","value":"b"}]', "the server rejected our request due to an error in our request"],
])("refuses the %s %s", async (type, body, message) => {
  const headers = { "content-type": `application/${type}` };
  expect((await server.front.request("PATCH", `${maps}/a?fieldManager=m`, { headers, body })).document).toHaveProperty("message", message);
});

it("prints storage capacities with the default columns", async () => {
  const { document } = await server.front.request("GET", "/apis/storage.k8s.io/v1/csistoragecapacities", { headers: as("Table") });
  expect(document).toMatchObject({ columnDefinitions: [{ name: "Name" }, { name: "Created At" }] });
});
