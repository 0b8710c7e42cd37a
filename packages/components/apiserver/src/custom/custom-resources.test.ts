// Custom resources as clients see them: the whole server without sockets.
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
const base = "/apis/stable.example.com/v1/namespaces/default/crontabs";

const specSchema = {
  type: "object",
  required: ["cron"],
  properties: {
    cron: { type: "string", pattern: "^\\S+( \\S+){4}$" },
    replicas: { type: "integer", default: 1, minimum: 0 },
    note: { type: "string", nullable: true },
    big: { type: "integer", format: "int64" },
  },
};

const cronTabs = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "crontabs.stable.example.com" },
  spec: {
    group: "stable.example.com",
    scope: "Namespaced",
    names: { plural: "crontabs", singular: "crontab", kind: "CronTab", shortNames: ["ct"], categories: ["all"] },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: {
            type: "object",
            properties: {
              spec: specSchema,
              status: { type: "object", properties: { replicas: { type: "integer" }, selector: { type: "string" } } },
            },
          },
        },
        subresources: {
          status: {},
          scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas", labelSelectorPath: ".status.selector" },
        },
        additionalPrinterColumns: [{ name: "Cron", type: "string", jsonPath: ".spec.cron" }],
        selectableFields: [{ jsonPath: ".spec.cron" }],
      },
      {
        name: "v1beta1",
        served: true,
        storage: false,
        deprecated: true,
        schema: { openAPIV3Schema: { type: "object", properties: { spec: specSchema } } },
      },
    ],
  },
};

const tab = (name: string, spec: object = { cron: "* * * * *" }): object => ({
  apiVersion: "stable.example.com/v1",
  kind: "CronTab",
  metadata: { name },
  spec,
});

interface Definition extends KubernetesObject {
  readonly status: { readonly conditions: readonly { type: string; status: string; reason: string }[] };
}

async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  for (let turn = 0; turn < 2_000; turn += 1) {
    if (await isSo()) return;
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
  throw new Error("it never came to that");
}

async function define(definition: { metadata: { name: string } } = cronTabs): Promise<void> {
  const answer = await front.request("POST", definitions, { body: definition });
  expect([answer.code, answer.bytes.toString()]).toEqual([201, expect.any(String)]);
  await until(async () => (await conditionsOf(definition.metadata.name)).includes("Established=True"));
}

async function conditionsOf(name: string): Promise<string[]> {
  const { document } = await front.request("GET", `${definitions}/${name}`);
  return ((document as Definition).status.conditions ?? []).map(({ type, status }) => `${type}=${status}`);
}

describe("a custom resource", () => {
  it("is served once its definition is established, with defaults, pruning and validation", async () => {
    expect((await front.request("GET", base)).code).toBe(404);
    await define();
    expect(await conditionsOf("crontabs.stable.example.com")).toEqual(["NamesAccepted=True", "Established=True"]);
    const created = await front.request("POST", base, { body: tab("one", { cron: "* * * * *", note: null, unknown: 1 }) });
    expect(created.code).toBe(201);
    expect(created.document).toMatchObject({ metadata: { generation: 1 }, spec: { cron: "* * * * *", replicas: 1, note: null } });
    expect(created.document).not.toHaveProperty("spec.unknown");
    const refused = await front.request("POST", base, { body: tab("two", { cron: "never", replicas: -1 }) });
    expect(refused.document).toMatchObject({
      code: 422,
      message:
        'CronTab.stable.example.com "two" is invalid: [spec.cron: Invalid value: "never": spec.cron in body should match \'^\\S+( \\S+){4}$\', spec.replicas: Invalid value: -1: spec.replicas in body should be greater than or equal to 0, .spec.replicas: Invalid value: -1: should be a non-negative integer]',
    });
  });

  it("is listed, selected by its own fields, shown in tables and counted exactly", async () => {
    await define();
    await front.request("POST", base, {
      body: '{"kind":"CronTab","apiVersion":"stable.example.com/v1","metadata":{"name":"a"},"spec":{"cron":"1 * * * *","big":9007199254740993}}',
      headers: { "content-type": "application/json" },
    });
    await front.request("POST", base, { body: tab("b", { cron: "2 * * * *" }) });
    const list = await front.request("GET", base);
    expect(list.bytes.toString()).toContain('"big":9007199254740993');
    expect(list.document).toMatchObject({ kind: "CronTabList", items: [{ kind: "CronTab", apiVersion: "stable.example.com/v1" }, {}] });
    const selected = await front.request("GET", `${base}?fieldSelector=${encodeURIComponent("spec.cron=2 * * * *")}`);
    expect((selected.document as { items: KubernetesObject[] }).items.map(({ metadata }) => metadata?.name)).toEqual(["b"]);
    const table = await front.request("GET", base, { headers: { accept: "application/json;as=Table;v=v1;g=meta.k8s.io" } });
    expect(table.document).toMatchObject({
      columnDefinitions: [{ name: "Name" }, { name: "Cron" }],
      rows: [{ cells: ["a", "1 * * * *"] }, { cells: ["b", "2 * * * *"] }],
    });
  });

  it("keeps status apart, counts generations of the rest, and scales", async () => {
    await define();
    const { document: first } = await front.request("POST", base, { body: { ...tab("one"), status: { replicas: 5 } } });
    expect(first).not.toHaveProperty("status");
    const merge = { "content-type": "application/merge-patch+json" };
    const { document: second } = await front.request("PATCH", `${base}/one/status`, {
      headers: merge,
      body: JSON.stringify({ spec: { cron: "9 9 9 9 9" }, status: { replicas: 2, selector: "a=b" } }),
    });
    expect(second).toMatchObject({ metadata: { generation: 1 }, spec: { cron: "* * * * *" }, status: { replicas: 2 } });
    const scaled = await front.request("PATCH", `${base}/one/scale`, { headers: merge, body: JSON.stringify({ spec: { replicas: 4 } }) });
    expect(scaled.document).toMatchObject({ kind: "Scale", spec: { replicas: 4 }, status: { replicas: 2, selector: "a=b" } });
    expect((await front.request("GET", `${base}/one`)).document).toMatchObject({ metadata: { generation: 2 }, spec: { replicas: 4 } });
  });

  it("takes JSON patches and merge patches, and says that it knows no strategic ones", async () => {
    await define();
    await front.request("POST", base, { body: tab("one") });
    const patched = await front.request("PATCH", `${base}/one`, {
      headers: { "content-type": "application/json-patch+json" },
      body: JSON.stringify([{ op: "replace", path: "/spec/replicas", value: 7 }]),
    });
    expect(patched.document).toMatchObject({ spec: { replicas: 7 } });
    const strategic = await front.request("PATCH", `${base}/one`, {
      headers: { "content-type": "application/strategic-merge-patch+json" },
      body: "{}",
    });
    expect(strategic.code).toBe(415);
  });

  it("is spoken in JSON and YAML alone", async () => {
    await define();
    const type = "application/vnd.kubernetes.protobuf";
    const sent = await front.request("POST", base, { headers: { "content-type": type }, body: Buffer.from("6b3873000a0022002a00", "hex") });
    expect(sent.document).toMatchObject({ code: 415, message: expect.stringContaining("application/json, application/yaml") });
    expect((await front.request("GET", base, { headers: { accept: type } })).code).toBe(406);
    expect((await front.request("GET", base, { headers: { accept: `${type},application/json` } })).code).toBe(200);
    const metadata = `${type};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`;
    const informer = await front.request("GET", base, {
      headers: { accept: `${metadata},application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1` },
    });
    expect(informer.code).toBe(200);
  });

  it("is applied by several managers, with owners of fields and conflicts", async () => {
    await define();
    const apply = (manager: string, spec: object): Promise<TestAnswer> =>
      front.request("PATCH", `${base}/one?fieldManager=${manager}`, {
        headers: { "content-type": "application/apply-patch+yaml" },
        body: JSON.stringify(tab("one", spec)),
      });
    expect((await apply("a", { cron: "1 * * * *" })).code).toBe(201);
    expect((await apply("b", { replicas: 3 })).document).toMatchObject({ spec: { cron: "1 * * * *", replicas: 3 } });
    expect((await apply("b", { cron: "2 * * * *", replicas: 3 })).document).toMatchObject({
      code: 409,
      message: 'Apply failed with 1 conflict: conflict with "a": .spec.cron',
    });
  });

  it("keeps long integers exact when it is applied", async () => {
    await define();
    const body = JSON.stringify(tab("one", { cron: "1 * * * *", big: 1 })).replace('"big":1', '"big":9007199254740993');
    const { bytes } = await front.request("PATCH", `${base}/one?fieldManager=a`, {
      headers: { "content-type": "application/apply-patch+yaml" },
      body,
    });
    expect(bytes.toString()).toContain('"big":9007199254740993');
  });

  it("shows the same objects in every version, and warns of old ones", async () => {
    await define();
    await front.request("POST", base.replace("/v1/", "/v1beta1/"), { body: { ...tab("old"), apiVersion: "stable.example.com/v1beta1" } });
    expect((await front.request("GET", `${base}/old`)).document).toMatchObject({
      apiVersion: "stable.example.com/v1",
      spec: { replicas: 1 },
    });
    const old = await front.request("GET", `${base.replace("/v1/", "/v1beta1/")}/old`);
    expect(old.document).toMatchObject({ apiVersion: "stable.example.com/v1beta1" });
    expect(old.headers["warning"]).toContain("stable.example.com/v1beta1 CronTab is deprecated; use stable.example.com/v1 CronTab");
  });

  it("is watched, and appears in discovery and OpenAPI", async () => {
    await define();
    const watch = front.watch(`${base}?watch=true`);
    await front.request("POST", base, { body: tab("one") });
    await until(() => watch.events.length === 1);
    expect(watch.events).toMatchObject([{ type: "ADDED", object: { metadata: { name: "one" } } }]);
    await watch.stop();
    expect((await front.request("GET", "/apis/stable.example.com")).document).toMatchObject({
      versions: [{ version: "v1" }, { version: "v1beta1" }],
      preferredVersion: { version: "v1" },
    });
    expect((await front.request("GET", "/apis/stable.example.com/v1")).document).toMatchObject({
      resources: [
        { name: "crontabs", singularName: "crontab", kind: "CronTab", shortNames: ["ct"], categories: ["all"] },
        { name: "crontabs/status" },
        { name: "crontabs/scale", group: "autoscaling", kind: "Scale" },
      ],
    });
    const { document } = await front.request("GET", "/openapi/v3/apis/stable.example.com/v1");
    expect(document).toHaveProperty(["components", "schemas", "com.example.stable.v1.CronTab", "properties", "spec", "properties", "cron"]);
    expect(document).toHaveProperty(
      ["components", "schemas", "com.example.stable.v1.CronTab", "properties", "apiVersion", "description"],
      expect.stringMatching(/^APIVersion defines/),
    );
    const swagger = await front.request("GET", "/openapi/v2", { headers: { accept: "application/json" } });
    expect(swagger.code).toBe(200);
  });
});

describe("a definition", () => {
  it("does not get names that another of its group has, until they are free", async () => {
    await define();
    const other = {
      ...cronTabs,
      metadata: { name: "cronjobs.stable.example.com" },
      spec: { ...cronTabs.spec, names: { plural: "cronjobs", singular: "cronjob", kind: "CronJob", shortNames: ["ct"] } },
    };
    await front.request("POST", definitions, { body: other });
    await until(async () => (await conditionsOf("cronjobs.stable.example.com")).length > 0);
    const { document } = await front.request("GET", `${definitions}/cronjobs.stable.example.com`);
    expect(document).toMatchObject({
      status: {
        conditions: [
          { type: "NamesAccepted", status: "False", reason: "ShortNamesConflict", message: '"ct" is already in use' },
          { type: "Established", status: "False", reason: "NotAccepted", message: "not all names are accepted" },
        ],
      },
    });
    await front.request("DELETE", `${definitions}/crontabs.stable.example.com`);
    await until(async () => (await conditionsOf("cronjobs.stable.example.com")).includes("Established=True"));
  });

  it("may change while its resource is used: new fields, and another version to store", async () => {
    await define();
    await front.request("POST", base, { body: tab("one") });
    const url = `${definitions}/crontabs.stable.example.com`;
    const storedAs = async (): Promise<string> => {
      const { record } = await test.storage.get("/registry/stable.example.com/crontabs/default/one");
      return (JSON.parse(Buffer.from(record?.value ?? []).toString()) as KubernetesObject).apiVersion ?? "";
    };
    expect(await storedAs()).toBe("stable.example.com/v1");
    const patched = await front.request("PATCH", url, {
      headers: { "content-type": "application/json-patch+json" },
      body: JSON.stringify([
        { op: "replace", path: "/spec/versions/0/storage", value: false },
        { op: "replace", path: "/spec/versions/1/storage", value: true },
        ...[0, 1].map((version) => ({
          op: "add",
          path: `/spec/versions/${version}/schema/openAPIV3Schema/properties/spec/properties/zone`,
          value: { type: "string", default: "UTC" },
        })),
      ]),
    });
    expect(patched.document).toMatchObject({ status: { storedVersions: ["v1", "v1beta1"] } });
    await until(async () => {
      const { document } = await front.request("GET", `${base}/one`);
      return (document as { spec: { zone?: string } }).spec.zone === "UTC";
    });
    // A write that changes nothing brings the object into the new version.
    const same = await front.request("GET", `${base}/one`);
    expect((await front.request("PUT", `${base}/one`, { body: same.document as object })).code).toBe(200);
    expect(await storedAs()).toBe("stable.example.com/v1beta1");
    expect((await front.request("GET", `${base}/one`)).document).toMatchObject({
      apiVersion: "stable.example.com/v1",
      spec: { zone: "UTC" },
    });
  });

  it("is followed by every api-server on the store", async () => {
    const other = await startTestAssembly({ declarations: builtinResources, storage: test.storage });
    const otherFront = new TestFront(other);
    await define();
    await front.request("POST", base, { body: tab("one") });
    await until(async () => (await otherFront.request("GET", `${base}/one`)).code === 200);
    await otherFront.request("DELETE", `${definitions}/crontabs.stable.example.com`);
    await until(async () => {
      test.clock.advance(1_000);
      other.clock.advance(1_000);
      return (await front.request("GET", base)).code === 404 && (await otherFront.request("GET", base)).code === 404;
    });
    await other.close();
  });

  it("ends after its instances, which tell their watchers; nobody makes new ones meanwhile", async () => {
    await define();
    await front.request("POST", base, { body: tab("free") });
    await front.request("POST", base, { body: { ...tab("held"), metadata: { name: "held", finalizers: ["example.com/hold"] } } });
    const watch = front.watch(`${base}?watch=true`);
    await until(() => watch.events.length === 2);
    const deleted = await front.request("DELETE", `${definitions}/crontabs.stable.example.com`);
    expect(deleted.document).toMatchObject({ metadata: { finalizers: ["customresourcecleanup.apiextensions.k8s.io"] } });
    await until(() => watch.events.some(({ type, object }) => type === "DELETED" && object.metadata?.["name"] === "free"));
    expect((await front.request("POST", base, { body: tab("late") })).document).toMatchObject({
      code: 403,
      message: expect.stringContaining("create not allowed while custom resource definition is terminating"),
    });
    await front.request("PATCH", `${base}/held`, {
      headers: { "content-type": "application/merge-patch+json" },
      body: JSON.stringify({ metadata: { finalizers: null } }),
    });
    await until(async () => {
      test.clock.advance(1_000);
      return (await front.request("GET", `${definitions}/crontabs.stable.example.com`)).code === 404;
    });
    expect((await front.request("GET", base)).code).toBe(404);
    await watch.stop();
  });

  it("leaves no instance behind when none of its versions is served", async () => {
    await define();
    await front.request("POST", base, { body: tab("one") });
    const url = `${definitions}/crontabs.stable.example.com`;
    await front.request("PATCH", url, {
      headers: { "content-type": "application/json-patch+json" },
      body: JSON.stringify([0, 1].map((version) => ({ op: "replace", path: `/spec/versions/${version}/served`, value: false }))),
    });
    await until(async () => (await front.request("GET", base)).code === 404);
    const stored = "/registry/stable.example.com/crontabs/";
    expect((await test.storage.list({ prefix: stored })).count).toBe(1);
    await front.request("DELETE", url);
    await until(async () => {
      test.clock.advance(1_000);
      return (await front.request("GET", url)).code === 404;
    });
    expect((await test.storage.list({ prefix: stored })).count).toBe(0);
  });

  it("says why its instances cannot be deleted, and waits for it", async () => {
    await define();
    await front.request("POST", base, { body: tab("one") });
    const url = `${definitions}/crontabs.stable.example.com`;
    const webhook = { clientConfig: { url: "https://127.0.0.1:1/convert" }, conversionReviewVersions: ["v1"] };
    await front.request("PATCH", url, {
      headers: { "content-type": "application/json-patch+json" },
      body: JSON.stringify([
        { op: "add", path: "/spec/conversion", value: { strategy: "Webhook", webhook } },
        ...[0, 1].flatMap((version) => [
          { op: "replace", path: `/spec/versions/${version}/served`, value: false },
          { op: "replace", path: `/spec/versions/${version}/storage`, value: version === 1 },
        ]),
      ]),
    });
    await front.request("DELETE", url);
    const terminating = async (): Promise<object | undefined> =>
      ((await front.request("GET", url)).document as Definition).status.conditions.find(({ type }) => type === "Terminating");
    await until(async () => ((await terminating()) as { reason?: string }).reason === "InstanceDeletionFailed");
    expect(await terminating()).toMatchObject({
      status: "True",
      message: expect.stringMatching(/^could not list instances: conversion webhook for stable.example.com\/v1, Kind=CronTab failed: /),
    });
  });

  it("takes no built-in object with it that lies where its instances would", async () => {
    await define();
    const group = "apiextensions.k8s.io";
    const own = {
      ...cronTabs,
      metadata: {
        name: `customresourcedefinitions.${group}`,
        annotations: { "api-approved.kubernetes.io": "https://example.com/approved" },
      },
      spec: { ...cronTabs.spec, group, scope: "Cluster", names: { plural: "customresourcedefinitions", kind: "CustomResourceDefinition" } },
    };
    await define(own);
    await front.request("DELETE", `${definitions}/${own.metadata.name}`);
    await until(async () => (await front.request("GET", `${definitions}/${own.metadata.name}`)).code === 404);
    expect(await conditionsOf("crontabs.stable.example.com")).toContain("Established=True");
  });
});
