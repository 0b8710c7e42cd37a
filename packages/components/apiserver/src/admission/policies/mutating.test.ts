import { builtinResources } from "@lenj/api";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { startTestAssembly, type TestAssembly } from "../../testing/test-assembly.js";
import { TestFront } from "../../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;

beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources, plugins: "those of a server" });
  front = new TestFront(test);
  await post("/api/v1/namespaces", { metadata: { name: "default" } });
});
afterEach(() => test.close());

async function post(path: string, body: object): Promise<Record<string, unknown>> {
  const { document } = await front.request("POST", path, { body });
  await test.caughtUp();
  return document;
}

async function policy(
  name: string,
  mutations: readonly string[],
  spec: Partial<admissionregistrationv1.MutatingAdmissionPolicySpec> = {},
  resource = "configmaps",
): Promise<void> {
  const base = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolic";
  const resourceRules = [{ apiGroups: ["*"], apiVersions: ["v1"], resources: [resource], operations: ["CREATE"] }];
  const body = {
    metadata: { name },
    spec: {
      matchConstraints: { resourceRules },
      reinvocationPolicy: "Never",
      mutations: mutations.map((expression) =>
        expression.startsWith("[")
          ? { patchType: "JSONPatch", jsonPatch: { expression } }
          : { patchType: "ApplyConfiguration", applyConfiguration: { expression } },
      ),
      ...spec,
    },
  };
  expect(await post(`${base}ies`, body)).toHaveProperty("metadata.uid");
  expect(await post(`${base}ybindings`, { metadata: { name }, spec: { policyName: name } })).toHaveProperty("metadata.uid");
}

const create = (name: string, more: object = {}): ReturnType<typeof post> =>
  post("/api/v1/namespaces/default/configmaps", { metadata: { name }, ...more });

describe("MutatingAdmissionPolicies", () => {
  it("lay configurations over objects and patch them, one after the other", async () => {
    await policy("p", [
      "Object{metadata: Object.metadata{labels: {'made-by': request.userInfo.username}}}",
      `[JSONPatch{op: "add", path: "/data", value: {"labels": string(size(object.metadata.labels))}}]`,
    ]);
    expect(await create("a", { metadata: { name: "a", labels: { own: "1" } } })).toMatchObject({
      metadata: { labels: { own: "1", "made-by": "tester" } },
      data: { labels: "2" },
    });
  });

  it("add elements to lists by their keys, and leave wholes alone", async () => {
    await policy(
      "sidecar",
      ["Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: 'mesh', image: 'proxy', restartPolicy: 'Always'}]}}"],
      { matchConditions: [{ name: "once", expression: "!has(object.spec.initContainers)" }] },
      "pods",
    );
    await post("/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
    const pod = { metadata: { name: "p" }, spec: { containers: [{ name: "c", image: "i" }] } };
    expect(await post("/api/v1/namespaces/default/pods", pod)).toMatchObject({
      spec: {
        initContainers: [{ name: "mesh", restartPolicy: "Always", terminationMessagePath: "/dev/termination-log" }],
        containers: [{ name: "c" }],
      },
    });
    await policy("args", ["Object{spec: Object.spec{containers: [Object.spec.containers{name: 'c', args: ['x']}]}}"], {}, "pods");
    expect(await post("/api/v1/namespaces/default/pods", { ...pod, metadata: { name: "q" } })).toMatchObject({
      code: 403,
      reason: "Invalid",
      message: expect.stringContaining("may not mutate atomic arrays, maps or structs: .spec.containers[0].args"),
    });
  });

  it("must name each object after its place", async () => {
    await policy("p", ["Object{metadata: Object.data{}}"]);
    expect((await create("a"))["message"]).toContain('denied request: type mismatch: unexpected type name "Object.data"');
  });

  it("may not add unknown fields", async () => {
    await policy("configuration", ["Object{unknown: 1}"]);
    expect((await create("a"))["message"]).toContain(
      "failed to convert patch object to typed object: .unknown: field not declared in schema",
    );
    await policy("patch", [`[JSONPatch{op: "add", path: "/unknown", value: 1}]`], { failurePolicy: "Ignore" });
    expect(await create("a")).toMatchObject({
      code: 500,
      message: 'Internal error occurred: strict decoding error: unknown field "unknown"',
    });
  });

  it("continue after a failed mutation, and with IfNeeded run twice after their own change", async () => {
    const mutations = [`[JSONPatch{op: "remove", path: "/data/missing"}]`, "Object{data: {'a': object.data.a + 'x'}}"];
    await policy("p", mutations, { failurePolicy: "Ignore", reinvocationPolicy: "IfNeeded" });
    expect(await create("a", { data: { a: "" } })).toMatchObject({ data: { a: "xx" } });
  });

  it("refuse with their mistakes, unless they are to be lenient", async () => {
    await policy("lenient", ["Object{data: Object.data{a: object.spec}}"], { failurePolicy: "Ignore" });
    expect(await create("a")).not.toHaveProperty("code");
    await policy("strict", [`[JSONPatch{op: "remove", path: "/data/missing"}]`]);
    expect(await create("b")).toMatchObject({
      message: expect.stringMatching(/^policy 'strict' with binding 'strict' denied request: JSON Patch: /),
    });
  });
});
