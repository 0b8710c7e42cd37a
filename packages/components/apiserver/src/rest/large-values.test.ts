// Integers beyond 2^53 and deep nesting, through every way of writing.
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { type TestAnswer, TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterEach(() => test.close());

const jobs = "/apis/batch/v1/namespaces/default/jobs";
const crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const apply = "application/apply-patch+yaml";

async function send(method: string, url: string, type: string, body: string): Promise<TestAnswer> {
  const answer = await front.request(method, url, { headers: { "content-type": type }, body });
  await test.caughtUp();
  return answer;
}
const read = async (url: string, accept = "application/json"): Promise<string> =>
  (await front.request("GET", url, { headers: { accept } })).bytes.toString();

const job = (seconds: string): string =>
  `{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"j"},"spec":{"activeDeadlineSeconds":${seconds},
    "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}}`;
const crd = (property: string): string =>
  `{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"routes.example.com"},
    "spec":{"group":"example.com","scope":"Namespaced","names":{"plural":"routes","kind":"Route"},"versions":[{"name":"v1","served":true,
    "storage":true,"schema":{"openAPIV3Schema":{"type":"object","properties":{"priority":${property}}}}}]}}`;

describe.each(["9007199254740993", "9223372036854775807"])("the int64 %s", (value) => {
  it.each([
    ["JSON", "POST", jobs, "application/json", ""],
    ["YAML", "POST", jobs, "application/yaml", "# YAML\n"],
    ["apply as JSON", "PATCH", `${jobs}/j?fieldManager=kubectl`, apply, ""],
    ["apply as YAML", "PATCH", `${jobs}/j?fieldManager=helm`, apply, "# YAML\n"],
  ])("is stored exactly by %s", async (_how, method, url, type, head) => {
    expect((await send(method, url, type, head + job(value))).code).toBe(201);
    expect(await read(`${jobs}/j`)).toContain(`"activeDeadlineSeconds":${value},`);
    expect(await read(jobs, "application/yaml")).toContain(`activeDeadlineSeconds: ${value}\n`);
  });

  it("is stored exactly by a patch", async () => {
    await send("POST", jobs, "application/json", job("1"));
    await send("PATCH", `${jobs}/j`, "application/merge-patch+json", `{"spec":{"activeDeadlineSeconds":${value}}}`);
    expect(await read(`${jobs}/j`)).toContain(`"activeDeadlineSeconds":${value},`);
  });

  it("is a grace period with which a pod can be deleted", async () => {
    const pods = "/api/v1/namespaces/default/pods";
    const spec = `{"nodeName":"n","terminationGracePeriodSeconds":${value},"containers":[{"name":"c","image":"i"}]}`;
    await send("POST", pods, "application/json", `{"metadata":{"name":"p"},"spec":${spec}}`);
    expect((await front.request("DELETE", `${pods}/p`)).code).toBe(200);
    expect((await front.request("DELETE", `${pods}/p?gracePeriodSeconds=0`)).code).toBe(200);
    expect((await front.request("GET", `${pods}/p`)).code).toBe(404);
  });
});

it("refuses an integer that does not fit its field", async () => {
  const { code, document } = await send("POST", jobs, "application/json", job("9223372036854775808"));
  expect([code, document]).toMatchObject([400, { message: expect.stringContaining("cannot unmarshal number") }]);
});

it.each([
  ['{"type":"integer","maximum":9223372036854775000}', '"maximum":9223372036854775000'],
  ['{"type":"string","maxLength":9223372036854775807}', '"maxLength":9223372036854775807'],
  ['{"type":"integer","default":9223372036854775807}', '"default":9223372036854775807'],
])("applies and publishes a CRD with %s", async (property, stored) => {
  const url = `${crds}/routes.example.com`;
  expect((await send("PATCH", `${url}?fieldManager=helm`, apply, crd(property))).code).toBe(201);
  expect((await send("PATCH", `${url}?fieldManager=helm`, apply, crd(property))).code).toBe(200);
  expect(await read(url)).toContain(stored);
  await test.caughtUp();
  expect(await read("/openapi/v3/apis/example.com/v1")).toContain('"priority"');
});

describe("nesting", () => {
  const revisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  const revision = (depth: number): string =>
    `{"apiVersion":"apps/v1","kind":"ControllerRevision","metadata":{"name":"r"},"data":${'{"a":'.repeat(depth)}1${"}".repeat(depth)}}`;

  it("is accepted up to the limit", async () => {
    expect((await send("PATCH", `${revisions}/r?fieldManager=a`, apply, revision(990))).code).toBe(201);
  });

  it.each([
    ["POST", revisions, "application/json"],
    ["POST", revisions, "application/yaml"],
    ["PATCH", `${revisions}/r`, "application/merge-patch+json"],
    ["PATCH", `${revisions}/r?fieldManager=a`, apply],
  ])("beyond the limit is a bad request: %s %s %s", async (method, url, type) => {
    await send("POST", revisions, "application/json", revision(1));
    const { code, document } = await send(method, url, type, revision(100_000));
    expect([code, document]).toMatchObject([400, { message: expect.stringContaining("exceeded max depth") }]);
  });
});
