// What is stored of a custom resource and what each version shows of it; a definition's conditions and deletion.
import { builtinResources } from "@lenj/api";
import type { KubernetesObject } from "@lenj/apimachinery";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { type TestAnswer, TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterEach(() => test.close());

const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const definition = `${definitions}/plans.example.com`;
const plans = (version: string): string => `/apis/example.com/${version}/plans`;
const text = { type: "string" };

function versionOf(name: string, spec: object, status: object = { type: "object" }): object {
  const openAPIV3Schema = { type: "object", properties: { spec: { type: "object", properties: spec }, status } };
  return { name, served: true, storage: name === "v1", schema: { openAPIV3Schema }, subresources: { status: {} } };
}

async function until(isSo: () => Promise<boolean>): Promise<void> {
  for (let turn = 0; turn < 2_000; turn += 1) {
    if (await isSo()) return;
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
  throw new Error("The condition never held");
}

async function post(versions: object[], { group = "example.com", metadata = {}, spec = {} } = {}): Promise<void> {
  const body = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `plans.${group}`, ...metadata },
    spec: { group, scope: "Cluster", names: { plural: "plans", kind: "Plan" }, versions, ...spec },
  };
  expect((await front.request("POST", definitions, { body })).code).toBe(201);
}

async function hasCondition(url: string, wanted: string): Promise<boolean> {
  const { status } = (await front.request("GET", url)).document as { status: { conditions?: Record<string, string>[] } };
  return (status.conditions ?? []).some(({ type, status, reason }) => `${type}=${status} ${reason}` === wanted);
}

async function define(...versions: object[]): Promise<void> {
  await post(versions);
  await until(() => hasCondition(definition, "Established=True InitialNamesAccepted"));
}

const merge = (url: string, patch: object): Promise<TestAnswer> =>
  front.request("PATCH", url, { headers: { "content-type": "application/merge-patch+json" }, body: JSON.stringify(patch) });

type Plan = KubernetesObject & { spec?: object; status?: object };

async function create(version: string, spec: object): Promise<Plan> {
  const body = { apiVersion: `example.com/${version}`, kind: "Plan", metadata: { name: "a" }, spec };
  return (await front.request("POST", plans(version), { body })).document as Plan;
}

const read = async (version: string): Promise<Plan> => (await front.request("GET", `${plans(version)}/a`)).document as Plan;

function apply(version: string, spec: object): Promise<TestAnswer> {
  const body = JSON.stringify({ apiVersion: `example.com/${version}`, kind: "Plan", metadata: { name: "a" }, spec });
  return front.request("PATCH", `${plans(version)}/a?fieldManager=m`, {
    headers: { "content-type": "application/apply-patch+yaml" },
    body,
  });
}

async function stored(): Promise<Plan> {
  const { record } = await test.storage.get("/registry/example.com/plans/a");
  return JSON.parse(Buffer.from(record?.value ?? []).toString()) as Plan;
}

describe("defaults", () => {
  it("of the requested version are not applied on a read", async () => {
    await define(versionOf("v1", { tier: text, old: text }), versionOf("v2", { tier: text, size: { type: "integer", default: 3 } }));
    await create("v1", { tier: "gold", old: "x" });
    expect((await read("v2")).spec).toEqual({ tier: "gold" });
  });

  it("of the storage version are applied on a read, and are not stored by a write in another version", async () => {
    await define(versionOf("v1", { tier: { ...text, default: "basic" } }), versionOf("v2", { tier: text }));
    expect((await create("v2", {})).spec).toEqual({ tier: "basic" });
    expect((await stored()).spec).toEqual({});
  });

  it("of the requested version are not set by an apply that changes nothing", async () => {
    await define(versionOf("v1", { tier: text }), versionOf("v2", { tier: text, size: { type: "integer", default: 3 } }));
    await create("v1", { tier: "gold" });
    expect((await apply("v2", { tier: "gold" })).document).toHaveProperty("metadata.generation", 1);
  });

  it("of the status are in the response to a creation, but are not stored", async () => {
    await define(versionOf("v1", {}, { type: "object", default: { phase: "New" }, properties: { phase: text } }));
    expect((await create("v1", {})).status).toEqual({ phase: "New" });
    expect(await stored()).not.toHaveProperty("status");
  });

  it("that were added later are stored by an update that changes nothing, once", async () => {
    await define(versionOf("v1", {}));
    await create("v1", {});
    await merge(definition, { spec: { versions: [versionOf("v1", { tier: { ...text, default: "basic" } })] } });
    await until(async () => JSON.stringify((await read("v1")).spec ?? {}).includes("basic"));
    const first = (await merge(`${plans("v1")}/a`, {})).document as Plan;
    expect((await stored()).spec).toEqual({ tier: "basic" });
    expect(((await merge(`${plans("v1")}/a`, {})).document as Plan).metadata).toEqual(first.metadata);
  });
});

describe("a custom resource", () => {
  it("gets a new generation for an empty list that it did not have", async () => {
    await define(versionOf("v1", { zones: { type: "array", items: text } }));
    await create("v1", {});
    await merge(`${plans("v1")}/a`, { spec: { zones: [] } });
    expect(await read("v1")).toMatchObject({ metadata: { generation: 2 }, spec: { zones: [] } });
  });

  it("is refused with another kind, and is not found with a namespace missing", async () => {
    await post([versionOf("v1", {})], { spec: { scope: "Namespaced" } });
    await until(() => hasCondition(definition, "Established=True InitialNamesAccepted"));
    const body = { apiVersion: "example.com/v1", kind: "Other", metadata: { name: "a" } };
    expect((await front.request("POST", plans("v1/namespaces/default"), { body })).document).toMatchObject({
      code: 422,
      message: 'Other.example.com "a" is invalid: kind: Invalid value: "Other": must be Plan',
    });
    expect((await front.request("POST", plans("v1"), { body: { ...body, kind: "Plan" } })).code).toBe(404);
  });

  it("takes an applied null as a value, also where the applier had fields", async () => {
    const inner = { type: "object", properties: { a: text } };
    await define(versionOf("v1", { open: { ...inner, nullable: true }, closed: inner }));
    await apply("v1", { open: { a: "1" }, closed: { a: "1" } });
    expect((await apply("v1", { open: null, closed: { a: "1" } })).document).toHaveProperty("spec.open", null);
    expect((await apply("v1", { closed: null })).document).toMatchObject({
      code: 422,
      message: expect.stringContaining("must be of type object"),
    });
  });

  it("keeps a null in the response to a dry run", async () => {
    await define(versionOf("v1", { tier: { ...text, nullable: true } }));
    const body = { apiVersion: "example.com/v1", kind: "Plan", metadata: { name: "a" }, spec: { tier: null } };
    expect((await front.request("POST", `${plans("v1")}?dryRun=All`, { body })).document).toHaveProperty("spec.tier", null);
  });

  it("may have a list for a string with a format, which fails a rule and every later apply", async () => {
    const time = { ...text, format: "date-time" };
    await define(versionOf("v1", { free: time, ruled: { ...time, "x-kubernetes-validations": [{ rule: "self.getFullYear() > 1" }] } }));
    expect(await create("v1", { ruled: [] })).toMatchObject({
      code: 422,
      message: expect.stringContaining("expected string, got []interface {}"),
    });
    await create("v1", { free: [] });
    expect((await apply("v1", {})).document).toMatchObject({ code: 500, message: expect.stringContaining("failed to create manager") });
  });

  it("has its selectable fields in the OpenAPI document", async () => {
    await define({ ...versionOf("v1", { tier: text }), selectableFields: [{ jsonPath: ".spec.tier" }] });
    const { document } = await front.request("GET", "/openapi/v3/apis/example.com/v1");
    const path = ["components", "schemas", "com.example.v1.Plan", "x-kubernetes-selectable-fields"];
    expect(document).toHaveProperty(path, [{ fieldPath: "spec.tier" }]);
  });

  it("cannot be read after the version in which it is stored was removed", async () => {
    await define(versionOf("v1", {}));
    await create("v1", {});
    const v2 = { ...versionOf("v2", {}), storage: true };
    await merge(definition, { spec: { versions: [{ ...versionOf("v1", {}), storage: false }, v2] } });
    await merge(`${definition}/status`, { status: { storedVersions: ["v2"] } });
    await merge(definition, { spec: { versions: [v2] } });
    await until(async () => (await front.request("GET", plans("v1"))).code === 404);
    expect(await read("v2")).toMatchObject({ code: 500, message: "request to convert CR from an invalid group/version: example.com/v1" });
  });

  it("warns of a rule that its unchanged status breaks", async () => {
    const status = (rules: object[]): object => ({
      type: "object",
      properties: { a: { ...text, "x-kubernetes-validations": rules }, b: text },
    });
    await define(versionOf("v1", {}, status([])));
    await create("v1", {});
    await merge(`${plans("v1")}/a/status`, { status: { a: "x" } });
    await merge(definition, { spec: { versions: [versionOf("v1", {}, status([{ rule: "self == 'y'" }]))] } });
    await until(async () =>
      String((await merge(`${plans("v1")}/a/status`, { status: { b: "z" } })).headers["warning"]).includes("failed rule"),
    );
  });
});

it("reads the apiVersion /v1 as v1", async () => {
  const body = { apiVersion: "/v1", kind: "ConfigMap", metadata: { name: "a" } };
  expect((await front.request("POST", "/api/v1/namespaces/default/configmaps", { body })).document).toMatchObject({ apiVersion: "v1" });
});

it("refuses an apply that would change the scale", async () => {
  const scale = { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size" };
  await define({ ...versionOf("v1", { size: { type: "integer" } }), subresources: { scale } });
  await create("v1", { size: 1 });
  const headers = { "content-type": "application/apply-patch+yaml" };
  const codeOf = async (replicas: number): Promise<number> => {
    const body = JSON.stringify({ apiVersion: "autoscaling/v1", kind: "Scale", metadata: { name: "a" }, spec: { replicas } });
    return (await front.request("PATCH", `${plans("v1")}/a/scale?fieldManager=m&force=true`, { headers, body })).code;
  };
  expect([await codeOf(1), await codeOf(2)]).toEqual([200, 500]);
});

describe("a definition", () => {
  it("may have no rule for a field without a type", async () => {
    const free = { "x-kubernetes-preserve-unknown-fields": true, "x-kubernetes-validations": [{ rule: "true" }] };
    await expect(post([versionOf("v1", { free })])).rejects.toThrow("422");
  });

  it("is served from the form in which upstream stores it, and says that it is not structural", async () => {
    const spec = {
      group: "example.com",
      scope: "Cluster",
      names: { plural: "plans", kind: "Plan" },
      preserveUnknownFields: true,
      version: "v1",
      versions: [{ name: "v1", served: true, storage: true }],
      conversion: { strategy: "None" },
      validation: { openAPIV3Schema: { type: "object", properties: { spec: { type: "object" } } } },
      additionalPrinterColumns: [{ name: "Tier", type: "string", JSONPath: ".spec.tier" }],
    };
    const metadata = { name: "plans.example.com", uid: "1" };
    const record = JSON.stringify({ apiVersion: "apiextensions.k8s.io/v1beta1", kind: "CustomResourceDefinition", metadata, spec });
    await test.storage.create("/registry/apiextensions.k8s.io/customresourcedefinitions/plans.example.com", Buffer.from(record));
    await until(() => hasCondition(definition, "Established=True InitialNamesAccepted"));
    expect(await hasCondition(definition, "NonStructuralSchema=True Violations")).toBe(true);
    expect((await front.request("GET", definition)).document).toMatchObject({
      spec: { versions: [{ schema: spec.validation, additionalPrinterColumns: [{ jsonPath: ".spec.tier" }] }] },
    });
    expect((await create("v1", { tier: "gold" })).spec).toEqual({ tier: "gold" });
  });

  it("in a group of the Kubernetes project reports its approval", async () => {
    const url = `${definitions}/plans.example.k8s.io`;
    const approved = (value: string): object => ({ annotations: { "api-approved.kubernetes.io": value } });
    await post([versionOf("v1", {})], { group: "example.k8s.io", metadata: approved("unapproved, a trial") });
    await until(() => hasCondition(url, "KubernetesAPIApprovalPolicyConformant=False UnapprovedAnnotation"));
    await merge(url, { metadata: approved("https://example.com/1") });
    await until(() => hasCondition(url, "KubernetesAPIApprovalPolicyConformant=True ApprovedAnnotation"));
  });

  it("is not established with a placeholder for its CA bundle, and cannot get one later", async () => {
    const bundle = (caBundle: string | null): object => ({
      conversion: {
        strategy: "Webhook",
        webhook: { conversionReviewVersions: ["v1"], clientConfig: { url: "https://127.0.0.1:1", caBundle } },
      },
    });
    await post([versionOf("v1", {})], { spec: bundle("Cg==") });
    await until(() => hasCondition(definition, "Established=False InvalidCABundle"));
    expect([(await front.request("GET", plans("v1"))).code, (await front.request("GET", "/apis/example.com/v1")).code]).toEqual([200, 404]);
    await merge(definition, { spec: bundle(null) });
    await until(() => hasCondition(definition, "Established=True InitialNamesAccepted"));
    expect((await merge(definition, { spec: bundle("Cg==") })).document).toMatchObject({
      code: 422,
      message: expect.stringContaining(
        'caBundle: Invalid value: "Cg==": unable to load root certificates: unable to parse bytes as PEM block',
      ),
    });
  });

  it("is deleted without regard to the propagation policy, but with preconditions", async () => {
    await define(versionOf("v1", {}));
    expect((await front.request("DELETE", definition, { body: { preconditions: { uid: "other" } } })).document).toMatchObject({
      code: 409,
      message: expect.stringContaining('"plans.example.com": Precondition failed: UID in precondition: other, UID in object meta: '),
    });
    const { document } = await front.request("DELETE", definition, { body: { propagationPolicy: "Foreground" } });
    expect((document as Plan).metadata?.finalizers).toEqual(["customresourcecleanup.apiextensions.k8s.io"]);
  });
});

it("does not serve a definition in a version of a built-in group", async () => {
  const [group, annotations] = ["networking.k8s.io", { "api-approved.kubernetes.io": "unapproved" }];
  await post([versionOf("v1", {})], { group, metadata: { annotations } });
  await until(() => hasCondition(`${definitions}/plans.${group}`, "Established=True InitialNamesAccepted"));
  expect((await front.request("GET", `/apis/${group}/v1/plans`)).code).toBe(404);
});

describe("a field that only one version declares", () => {
  beforeEach(() => define(versionOf("v1", { tier: text, old: text }), versionOf("v2", { tier: text, size: { type: "integer" } })));

  it("is missing from the response to a dry run if the stored version lacks it", async () => {
    const created = await create("v2", { tier: "gold" });
    const { spec, metadata } = (await merge(`${plans("v2")}/a?dryRun=All`, { spec: { size: 1 } })).document as Plan;
    expect([spec, metadata?.resourceVersion]).toEqual([{ tier: "gold" }, created.metadata?.resourceVersion]);
  });

  it("is in the response to a dry run that removes the last finalizer", async () => {
    await create("v2", { tier: "gold" });
    await merge(`${plans("v2")}/a`, { metadata: { finalizers: ["example.com/hold"] } });
    await front.request("DELETE", `${plans("v2")}/a`);
    const { document } = await merge(`${plans("v2")}/a?dryRun=All`, { metadata: { finalizers: null }, spec: { size: 1 } });
    expect(document).toHaveProperty("spec", { tier: "gold", size: 1 });
  });

  it("is lost by an update in another version that changes nothing else, and that only once", async () => {
    const created = await create("v1", { tier: "gold", old: "x" });
    const versionAfterUpdate = async () => ((await merge(`${plans("v2")}/a`, {})).document as Plan).metadata?.resourceVersion;
    const version = await versionAfterUpdate();
    expect(version).not.toBe(created.metadata?.resourceVersion);
    expect([(await stored()).spec, await versionAfterUpdate()]).toEqual([{ tier: "gold" }, version]);
  });

  it("fails the pruning of an apply after one in the other version", async () => {
    await apply("v1", { tier: "gold" });
    expect((await apply("v2", { size: 1 })).document).toMatchObject({
      message: "failed to prune fields: failed to convert merged object to last applied version: .spec.size: field not declared in schema",
    });
  });

  it("makes an update forget the owners of another version, and fails an apply", async () => {
    await create("v1", { tier: "gold" });
    expect((await apply("v2", { size: 1 })).document).toMatchObject({
      code: 500,
      message: "failed to convert new object: .spec.size: field not declared in schema",
    });
    expect((await merge(`${plans("v2")}/a`, { spec: { size: 1 } })).document["metadata"]).not.toHaveProperty("managedFields");
  });
});

it("ignores another UID in a patch of the status", async () => {
  await define(versionOf("v1", {}));
  const { metadata } = await create("v1", {});
  expect((await merge(`${plans("v1")}/a/status`, { metadata: { uid: "other" }, status: {} })).document).toMatchObject({
    metadata: { uid: metadata?.uid },
  });
});
