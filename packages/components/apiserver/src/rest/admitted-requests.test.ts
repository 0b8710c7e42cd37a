// Admission sees the request that the client sent, whatever the server writes for it.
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

describe("the scale subresource", () => {
  const web = "/apis/apps/v1/namespaces/default/deployments/web";
  const labels = { app: "web" };
  const scale = (replicas: number, metadata: object = {}): object => ({
    apiVersion: "autoscaling/v1",
    kind: "Scale",
    metadata: { name: "web", ...metadata },
    spec: { replicas },
  });
  beforeEach(async () => {
    const spec = { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } };
    await send("apply", `${web}?fieldManager=chart`, {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web", labels },
      spec,
    });
  });

  it("shows a Scale without the workload's labels, and takes the replicas that a webhook sets", async () => {
    server.patch = [{ op: "replace", path: "/spec/replicas", value: 4 }];
    const { reviews, document } = await send("PUT", `${web}/scale`, scale(6));
    expect(document).toMatchObject({ spec: { replicas: 4 } });
    expect(reviews).toMatchObject([
      { kind: { kind: "Scale" }, object: { kind: "Scale", spec: { replicas: 6 } }, oldObject: { kind: "Scale", spec: { replicas: 1 } } },
      { kind: { kind: "Scale" }, object: { kind: "Scale", spec: { replicas: 4 } } },
    ]);
    expect(reviews.map(({ oldObject }) => oldObject?.metadata?.labels)).toEqual([undefined, undefined]);
  });

  it("passes only the replicas of an applied Scale and their owner to the workload", async () => {
    expect((await send("apply", `${web}/scale?fieldManager=scaler`, scale(3))).code).toBe(409);
    await send("apply", `${web}/scale?fieldManager=scaler&force=true`, scale(3, { labels: { extra: "yes" } }));
    const { metadata } = await read(web);
    expect(metadata["labels"]).toEqual(labels);
    const entry = { manager: "scaler", apiVersion: "apps/v1", subresource: "scale", fieldsV1: { "f:spec": { "f:replicas": {} } } };
    expect(metadata["managedFields"]).toContainEqual(expect.objectContaining(entry));
  });
});

describe("an eviction", () => {
  const evict = (deleteOptions: object = {}) => send("POST", `${pods}/a/eviction`, { metadata: { name: "a" }, deleteOptions });
  beforeEach(() => send("POST", pods, { metadata: { name: "a" }, spec: podSpec }));

  it("is no DELETE, and names its namespace", async () => {
    const { code, seen, reviews } = await evict();
    expect([code, seen, reviews[0]?.object?.metadata?.namespace]).toEqual([201, ["CREATE pods/eviction"], "default"]);
  });

  it("succeeds with the pod's current resourceVersion", async () => {
    const { resourceVersion } = (await read(`${pods}/a`)).metadata;
    expect((await evict({ preconditions: { resourceVersion } })).code).toBe(201);
    expect((await send("GET", `${pods}/a`)).code).toBe(404);
  });

  it("leaves a pod with another UID as it is", async () => {
    const before = await read(`${pods}/a`);
    expect((await evict({ preconditions: { uid: otherUID } })).code).toBe(409);
    expect(await read(`${pods}/a`)).toEqual(before);
  });
});

describe("a deletion", () => {
  it("is reviewed with the effective grace period, and not again while that runs", async () => {
    await send("POST", pods, { metadata: { name: "a" }, spec: { ...podSpec, nodeName: "n" } });
    const { reviews } = await send("DELETE", `${pods}/a`, { apiVersion: "v1", kind: "DeleteOptions" });
    expect(reviews[1]).toMatchObject({ options: { apiVersion: "meta.k8s.io/v1", gracePeriodSeconds: 30 } });
    expect((await send("DELETE", `${pods}/a`, { propagationPolicy: "Foreground" })).seen).toEqual([]);
    expect((await read(`${pods}/a`)).metadata["finalizers"]).toBeUndefined();
  });

  it("of a collection is reviewed for each object, without a name", async () => {
    for (const name of ["a", "b"]) await send("POST", `${core}/configmaps`, { metadata: { name } });
    const reviews = (await send("DELETE", `${core}/configmaps`)).reviews.filter(({ stage }) => stage === "validating");
    expect(reviews.map(({ name, oldObject }) => [name, oldObject?.metadata?.name])).toEqual([
      [undefined, "a"],
      [undefined, "b"],
    ]);
  });

  it("of a Service takes its Endpoints along, unseen", async () => {
    await send("POST", `${core}/services`, { metadata: { name: "db" }, spec: { clusterIP: "None" } });
    await send("POST", `${core}/endpoints`, { metadata: { name: "db" } });
    expect((await send("DELETE", `${core}/services/db`)).seen).toEqual(["DELETE services"]);
    expect((await send("GET", `${core}/endpoints/db`)).code).toBe(404);
  });
});

it("reviews a connection before its pod is looked up", async () => {
  expect(await send("POST", `${pods}/absent/exec?command=ls&stdout=1`)).toMatchObject({ code: 404, seen: ["CONNECT pods/exec"] });
});

it("shows an outdated update to mutating webhooks, with its namespace", async () => {
  await send("POST", `${core}/configmaps`, { metadata: { name: "a" } });
  const { code, reviews } = await send("PUT", `${core}/configmaps/a`, { metadata: { name: "a", resourceVersion: "1" } });
  expect([code, reviews]).toMatchObject([409, [{ stage: "mutating", object: { metadata: { namespace: "default" } } }]]);
});

it("shows a new pod with the fields that Go's types always have", async () => {
  expect((await send("POST", pods, { metadata: { name: "a" }, spec: podSpec })).reviews[0]?.object).toMatchObject({
    spec: { serviceAccount: "default" },
  });
  const service = { metadata: { name: "db" }, spec: { clusterIP: "None" } };
  expect((await send("POST", `${core}/services`, service)).reviews[1]?.object).toMatchObject({ status: { loadBalancer: {} } });
});

describe("a custom resource", () => {
  const definition = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com";
  const widget = (version: string): string => `/apis/example.com/${version}/namespaces/default/widgets/a`;
  const apply = (version: string, manager: string, tier: string) =>
    send("apply", `${widget(version)}?fieldManager=${manager}`, {
      apiVersion: `example.com/${version}`,
      kind: "Widget",
      metadata: { name: "a" },
      spec: { tier },
    });
  async function until(url: string, code: number): Promise<void> {
    for (let turn = 0; turn < 1_000 && (await server.front.request("GET", url)).code !== code; turn++) await new Promise(setImmediate);
  }
  beforeEach(async () => {
    const versions = ["v1", "v2"].map((name) => ({
      name,
      served: true,
      storage: name === "v2",
      schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      subresources: { scale: { specReplicasPath: ".spec.size", statusReplicasPath: ".status.size" } },
    }));
    const spec = { group: "example.com", scope: "Namespaced", names: { plural: "widgets", kind: "Widget" }, versions };
    const type = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition" };
    await send("apply", `${definition}?fieldManager=chart`, { ...type, metadata: { name: "widgets.example.com" }, spec });
    await until("/apis/example.com/v1/widgets", 200);
    await apply("v1", "operator", "gold");
  });

  it("has no Scale until it has replicas", async () => {
    const scale = `${widget("v1")}/scale`;
    expect((await send("GET", scale)).document).toMatchObject({
      code: 500,
      message: expect.stringContaining('".spec.size" does not exist'),
    });
    expect((await send("merge", scale, {})).code).toBe(400);
    await send("merge", scale, { spec: { replicas: 2 } });
    expect(await read(widget("v1"))).toMatchObject({ spec: { size: 2 } });
  });

  it("stores an empty list, and its metadata comes in protobuf", async () => {
    await send("merge", widget("v2"), { status: {} });
    const { resourceVersion } = (await read(widget("v2"))).metadata;
    expect((await send("merge", widget("v2"), { status: {} })).document).toMatchObject({ metadata: { resourceVersion } });
    await send("merge", widget("v2"), { status: { conditions: [] } });
    expect((await read(widget("v2"))).status).toEqual({ conditions: [] });
    const headers = { accept: "application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1" };
    expect((await server.front.request("GET", widget("v2"), { headers })).bytes.subarray(0, 3).toString()).toBe("k8s");
  });

  it("is not found at a subresource that it lacks, and its list has an empty token", async () => {
    expect((await send("merge", `${widget("v1")}/status`, {})).document).toMatchObject({ message: 'widgets.example.com "a" not found' });
    expect((await read("/apis/example.com/v1/widgets")).metadata).toMatchObject({ continue: "" });
  });

  it("keeps the owners of a version that is not served, and cannot be applied once that version is removed", async () => {
    await send("json", definition, [{ op: "replace", path: "/spec/versions/0/served", value: false }]);
    expect((await apply("v2", "user", "silver")).code).toBe(409);
    await send("json", definition, [{ op: "remove", path: "/spec/versions/0" }]);
    const message = "request to convert CR to an invalid group/version: example.com/v1";
    expect((await apply("v2", "user", "silver")).document).toMatchObject({ code: 500, message });
  });

  it("goes with its definition, even if a webhook refuses every deletion", async () => {
    server.patch = [{ op: "add", path: "/spec", value: {} }];
    expect((await send("DELETE", widget("v1"))).code).toBe(500);
    await send("DELETE", definition);
    await until(definition, 404);
    expect((await send("GET", definition)).code).toBe(404);
  });
});
