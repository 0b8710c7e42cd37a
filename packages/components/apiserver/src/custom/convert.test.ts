// Versions that only a webhook can convert: addresses are "host:port" in v1 and two fields in v2.
import { builtinResources } from "@lenj/api";
import { cloneJSON, type KubernetesObject } from "@lenj/apimachinery";
import type { WebhookCaller } from "../core/webhook.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

type Endpoint = KubernetesObject & { spec: { hostPort?: string; host?: string; port?: string } };
interface Review {
  readonly apiVersion: string;
  readonly request: { readonly uid: string; readonly desiredAPIVersion: string; readonly objects: readonly Endpoint[] };
}

class Converter implements WebhookCaller {
  readonly batches: number[] = [];
  /** Changes what comes back, for the bad days. */
  spoil: (response: { convertedObjects: Endpoint[]; result: object }) => void = () => {};

  async call(_target: object, body: object): Promise<unknown> {
    const { apiVersion, request } = cloneJSON(body as never) as Review;
    this.batches.push(request.objects.length);
    const convertedObjects = request.objects.map((object) => {
      // What an applier no longer names is taken out before others' fields come back: no spec is a case, too.
      const { hostPort, host = "", port = "" } = (object as Partial<Endpoint>).spec ?? {};
      const spec = request.desiredAPIVersion.endsWith("/v1")
        ? { hostPort: `${host}:${port}` }
        : { host: hostPort?.split(":")[0] ?? "", port: hostPort?.split(":")[1] ?? "" };
      return { ...object, apiVersion: request.desiredAPIVersion, spec };
    });
    const response = { uid: request.uid, result: { status: "Success" }, convertedObjects };
    this.spoil(response);
    return { apiVersion, kind: "ConversionReview", response };
  }
}

const strings = (...names: string[]): object => ({
  openAPIV3Schema: {
    type: "object",
    properties: { spec: { type: "object", properties: Object.fromEntries(names.map((name) => [name, { type: "string" }])) } },
  },
});

const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "endpoints.example.com" },
  spec: {
    group: "example.com",
    scope: "Cluster",
    names: { plural: "endpoints", kind: "Endpoint" },
    versions: [
      { name: "v1", served: true, storage: true, schema: strings("hostPort") },
      { name: "v2", served: true, storage: false, schema: strings("host", "port") },
    ],
    conversion: {
      strategy: "Webhook",
      webhook: { clientConfig: { url: "https://converter.example.com/" }, conversionReviewVersions: ["v1"] },
    },
  },
};

const url = (version: string, name = ""): string => `/apis/example.com/${version}/endpoints${name === "" ? "" : `/${name}`}`;
const v2 = (name: string, host: string): object => ({
  apiVersion: "example.com/v2",
  kind: "Endpoint",
  metadata: { name },
  spec: { host, port: "80" },
});

let converter: Converter;
let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  converter = new Converter();
  test = await startTestAssembly({ declarations: builtinResources, webhooks: converter });
  front = new TestFront(test);
  await front.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", { body: definition });
  while ((await front.request("GET", url("v2"))).code !== 200) await new Promise<void>((resolve) => setImmediate(resolve));
});
afterEach(() => test.close());

describe("a conversion webhook", () => {
  it("shows an object of one version in the other, in reads, lists, watches and patches", async () => {
    const watch = front.watch(`${url("v1")}?watch=true`);
    const created = await front.request("POST", url("v2"), { body: v2("a", "one.example.com") });
    expect(created.document).toMatchObject({ apiVersion: "example.com/v2", spec: { host: "one.example.com", port: "80" } });
    expect((await front.request("GET", url("v1", "a"))).document).toMatchObject({ spec: { hostPort: "one.example.com:80" } });
    const patched = await front.request("PATCH", url("v2", "a"), {
      headers: { "content-type": "application/merge-patch+json" },
      body: JSON.stringify({ spec: { port: "81" } }),
    });
    expect(patched.document).toMatchObject({ spec: { host: "one.example.com", port: "81" } });
    expect((await front.request("GET", url("v1"))).document).toMatchObject({ items: [{ spec: { hostPort: "one.example.com:81" } }] });
    while (watch.events.length < 2) await new Promise<void>((resolve) => setImmediate(resolve));
    expect(watch.events).toMatchObject([
      { type: "ADDED", object: { spec: { hostPort: "one.example.com:80" } } },
      { type: "MODIFIED", object: { spec: { hostPort: "one.example.com:81" } } },
    ]);
    await watch.stop();
  });

  it("finds the owners of what changes in another version", async () => {
    const apply = (version: string, manager: string, spec: object, force = false): Promise<{ document: unknown }> =>
      front.request("PATCH", `${url(version, "a")}?fieldManager=${manager}&force=${force}`, {
        headers: { "content-type": "application/apply-patch+yaml" },
        body: JSON.stringify({ apiVersion: `example.com/${version}`, kind: "Endpoint", metadata: { name: "a" }, spec }),
      });
    await apply("v1", "alice", { hostPort: "x:80" });
    expect((await apply("v2", "bob", { host: "y", port: "80" })).document).toMatchObject({
      message: 'Apply failed with 1 conflict: conflict with "alice": .spec.hostPort',
    });
    expect((await apply("v2", "bob", { host: "y", port: "80" }, true)).document).toMatchObject({
      metadata: {
        managedFields: [{ manager: "bob", apiVersion: "example.com/v2", fieldsV1: { "f:spec": { "f:host": {}, "f:port": {} } } }],
      },
      spec: { host: "y", port: "80" },
    });
    expect((await apply("v1", "bob", { hostPort: "z:81" })).document).toMatchObject({
      metadata: { managedFields: [{ manager: "bob", apiVersion: "example.com/v1", fieldsV1: { "f:spec": { "f:hostPort": {} } } }] },
      spec: { hostPort: "z:81" },
    });
  });

  it("fails a write with its own words", async () => {
    converter.spoil = (response) => {
      response.result = { status: "Failed", message: "no such host" };
    };
    expect((await front.request("POST", url("v2"), { body: v2("a", "x") })).document).toMatchObject({
      code: 500,
      message: "conversion webhook for example.com/v2, Kind=Endpoint failed: no such host",
    });
  });

  it.each([
    [{ "a b": "c" }, 'returned invalid metadata: metadata.labels: Invalid value: "a b"'],
    [{ a: 1 }, "returned invalid metadata: metadata.labels[a] must be a string, but is int64 in converted object"],
  ])("may not set the labels %j", async (labels, message) => {
    converter.spoil = ({ convertedObjects }) => {
      for (const { metadata } of convertedObjects) Object.assign(metadata as object, { labels });
    };
    expect((await front.request("POST", url("v2"), { body: v2("a", "x") })).document).toMatchObject({
      code: 500,
      message: expect.stringContaining(`conversion webhook for example.com/v2, Kind=Endpoint ${message}`),
    });
  });

  it("may change labels and no other metadata", async () => {
    converter.spoil = ({ convertedObjects }) => {
      for (const { metadata } of convertedObjects) Object.assign(metadata as object, { labels: { by: "webhook" }, finalizers: ["x/y"] });
    };
    const { document } = await front.request("POST", url("v2"), { body: v2("a", "x") });
    expect(document).toMatchObject({ metadata: { labels: { by: "webhook" } } });
    expect(document).not.toHaveProperty("metadata.finalizers");
    converter.spoil = ({ convertedObjects }) => {
      for (const { metadata } of convertedObjects) Object.assign(metadata as object, { name: "other" });
    };
    expect((await front.request("POST", url("v2"), { body: v2("b", "x") })).document).toMatchObject({
      message: expect.stringContaining("must have the same name: b != other"),
    });
  });
});
