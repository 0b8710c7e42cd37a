// Go reads 3.0 as a float, and so does the API server, unless the text is YAML or a strategic merge patch.
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const core = "/api/v1/namespaces/default";
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const widget = (members: string, name = "a"): string =>
  `{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"${name}"},${members}}`;
const lease = (seconds: string): string => `{"metadata":{"name":"a"},"spec":{"leaseDurationSeconds":${seconds}}}`;
const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const integer = { type: "integer" };
const properties = {
  free: integer,
  checked: { ...integer, "x-kubernetes-validations": [{ rule: "self > 0" }] },
  spec: {
    type: "object",
    properties: { replicas: integer, size: integer },
    "x-kubernetes-validations": [{ rule: "!has(self.size) || self.size > 0" }],
  },
  inner: { type: "object", "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true },
};

let test: TestAssembly;
let front: TestFront;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
  const subresources = { scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas" } };
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object", properties } }, subresources }];
  const spec = { group: "example.com", scope: "Namespaced", names: { plural: "widgets", kind: "Widget" }, versions };
  await front.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    body: { metadata: { name: "widgets.example.com" }, spec },
  });
  while ((await front.request("GET", widgets)).code !== 200) await new Promise(setImmediate);
  await send("POST", leases, lease("1"));
  await test.caughtUp();
});
afterAll(() => test.close());

async function send(method: string, url: string, body: string, type = "json"): Promise<{ code: number; text: string }> {
  const { code, bytes } = await front.request(method, url, { headers: { "content-type": `application/${type}` }, body });
  return { code, text: bytes.toString() };
}

const response = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

describe.each(["3.0", "1e1"])("%s in an integer field of a built-in kind", (number) => {
  it.each([
    ["PUT", "json", lease(number), 400],
    ["PATCH", "merge-patch+json", lease(number), 422],
    ["PATCH", "json-patch+json", `[{"op":"replace","path":"/spec/leaseDurationSeconds","value":${number}}]`, 422],
    ["PATCH", "json-patch+json", `[{"op":"add","path":"/spec","value":{"leaseDurationSeconds":${number}}}]`, 422],
  ])("is refused in a %s of %s", async (method, type, body, code) => {
    expect(await send(method, `${leases}/a`, body, type)).toEqual(response(code, `cannot unmarshal number ${number} into`));
  });

  it("is an integer in a strategic merge patch and in YAML", async () => {
    expect((await send("PATCH", `${leases}/a?dryRun=All`, lease(number), "strategic-merge-patch+json")).code).toBe(200);
    expect((await send("POST", `${leases}?dryRun=All`, lease(number).replace('"a"', '"b"'), "yaml")).code).toBe(201);
  });
});

it.each([
  ['"free":3.0', 201, '"free":3'],
  ['"spec":{"replicas":3.0}', 422, "3 is of the type float64, expected int64"],
  ['"checked":3.0', 422, "invalid data, expected int, got float64"],
  ['"spec":{"size":3.0}', 422, "invalid data, expected int, got float64"],
  ['"free":1e400', 400, "cannot unmarshal number 1e400 into Go value of type float64"],
  ['"inner":{"metadata":[]}', 400, "inner.metadata: Invalid value: []: json: cannot unmarshal array"],
])("a custom resource with %s gets %i", async (members, code, text) => {
  expect(await send("POST", `${widgets}?dryRun=All`, widget(members))).toEqual(response(code, text));
});

it("reads other unusual spellings as Go does", async () => {
  const create = (plural: string, members: string) => send("POST", `${core}/${plural}?dryRun=All`, `{"metadata":{"name":"a"},${members}}`);
  expect(await create("resourcequotas", '"spec":{"hard":{"cpu":1e3}}')).toEqual(response(201, '"cpu":"1e3"'));
  expect(await create("secrets", '"data":{"a":[97,98]}')).toEqual(response(201, '"a":"YWI="'));
  const event = '"involvedObject":{"namespace":"default"},"firstTimestamp":"0001-01-01T00:00:00Z"';
  expect(await create("events", event)).toEqual(response(201, '"firstTimestamp":null'));
  expect((await front.request("GET", `${core}/pods?limit=`)).code).toBe(400);
});
