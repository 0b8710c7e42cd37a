// The beta versions of resource.k8s.io show the objects of v1, and meet the same admission.
import { emulatedAPI } from "../emulation/index.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  const config = { "resource.k8s.io/v1beta1": true, "resource.k8s.io/v1beta2": true };
  test = await startTestAssembly({ ...emulatedAPI({ release: "1.36", gates: {} }, config), plugins: "those of a server" });
  front = new TestFront(test);
  await front.request("POST", "/api/v1/namespaces", { body: { metadata: { name: "default" } } });
  await test.caughtUp();
});
afterEach(() => test.close());

const claims = (version: string) => `/apis/resource.k8s.io/${version}/namespaces/default/resourceclaims`;
const slices = (version: string) => `/apis/resource.k8s.io/${version}/resourceslices`;
const claimOf = (request: object) => ({ body: { metadata: { name: "a" }, spec: { devices: { requests: [{ name: "r", ...request }] } } } });
const specAt = async (path: string) => ((await front.request("GET", `${path}/a`)).document as { spec: unknown }).spec;

it("moves the fields of a request between the versions", async () => {
  expect((await front.request("POST", claims("v1beta1"), claimOf({ deviceClassName: "gpu" }))).code).toBe(201);
  const exactly = { deviceClassName: "gpu", allocationMode: "ExactCount", count: 1 };
  expect(await specAt(claims("v1beta1"))).toEqual({ devices: { requests: [{ name: "r", ...exactly }] } });
  for (const version of ["v1", "v1beta2"])
    expect(await specAt(claims(version))).toEqual({ devices: { requests: [{ name: "r", exactly }] } });
});

it("moves the fields of a device between the versions", async () => {
  const basic = { attributes: { size: { int: 1 } } };
  const spec = { driver: "gpu.example.com", pool: { name: "p", generation: 1, resourceSliceCount: 1 }, allNodes: true };
  const body = { metadata: { name: "a" }, spec: { ...spec, devices: [{ name: "d", basic }] } };
  expect((await front.request("POST", slices("v1beta1"), { body })).code).toBe(201);
  expect(await specAt(slices("v1"))).toEqual({ ...spec, devices: [{ name: "d", ...basic }] });
  expect(await specAt(slices("v1beta1"))).toEqual(body.spec);
});

it.each([
  [{ adminAccess: true }, "admin access to devices requires"],
  [{ selectors: [{ cel: { expression: "device.nonsense" } }] }, "compilation failed"],
])("refuses %j in v1beta1", async (fields, message) =>
  expect(await front.request("POST", claims("v1beta1"), claimOf({ deviceClassName: "gpu", ...fields }))).toMatchObject({
    code: 422,
    document: { message: expect.stringContaining(message) },
  }),
);
