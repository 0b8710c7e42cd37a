// Forms of an answer: what a client asks for by its Accept header, on endpoints that answer with other kinds than their resource's.
import { builtinResources } from "@lenj/api";
import { decodeProtobuf } from "@lenj/apimachinery/schema";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const protobuf = "application/vnd.kubernetes.protobuf";
const table = "application/json;as=Table;v=v1;g=meta.k8s.io";
const deployments = "/apis/apps/v1/namespaces/default/deployments";

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
  const template = { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "c", image: "i" }] } };
  const body = { metadata: { name: "web" }, spec: { replicas: 2, selector: { matchLabels: { app: "web" } }, template } };
  expect((await front.request("POST", deployments, { body })).code).toBe(201);
  await test.caughtUp();
});
afterEach(() => test.close());

const asProtobuf = async (method: string, url: string, body?: object | Uint8Array): Promise<{ code: number; object: unknown }> => {
  const contentType = body instanceof Uint8Array ? protobuf : "application/json";
  const { code, headers, bytes } = await front.request(method, url, {
    headers: { accept: protobuf, "content-type": contentType },
    ...(body && { body }),
  });
  expect(headers["content-type"]).toBe(protobuf);
  return { code, object: decodeProtobuf(test.schemas, bytes) };
};

describe("a client that speaks protobuf", () => {
  it("reads and writes scales", async () => {
    const { object } = await asProtobuf("GET", `${deployments}/web/scale`);
    expect(object).toMatchObject({ kind: "Scale", apiVersion: "autoscaling/v1", spec: { replicas: 2 }, status: { selector: "app=web" } });
    const wanted = test.handlerContext.codec.encodeProtobuf(
      { metadata: { name: "web", namespace: "default" }, spec: { replicas: 5 } } as object,
      {
        group: "autoscaling",
        version: "v1",
        kind: "Scale",
      },
    );
    expect((await asProtobuf("PUT", `${deployments}/web/scale`, wanted)).object).toMatchObject({ spec: { replicas: 5 } });
  });

  it("gets errors and metadata so, too", async () => {
    expect(await asProtobuf("GET", `${deployments}/none`)).toMatchObject({ code: 404, object: { kind: "Status", reason: "NotFound" } });
    const { headers, bytes } = await front.request("GET", deployments, {
      headers: { accept: `${protobuf};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1` },
    });
    expect(headers["content-type"]).toBe(protobuf);
    expect(decodeProtobuf(test.schemas, bytes)).toMatchObject({
      kind: "PartialObjectMetadataList",
      items: [{ metadata: { name: "web" } }],
    });
  });
});

describe("a Table", () => {
  it("of a scale shows wanted and present replicas", async () => {
    const { document } = await front.request("GET", `${deployments}/web/scale`, { headers: { accept: table } });
    const { columnDefinitions, rows } = document as { columnDefinitions: { name: string }[]; rows: { cells: unknown[] }[] };
    expect(columnDefinitions.map(({ name }) => name)).toEqual(["Name", "Desired", "Available", "Age"]);
    expect(rows[0]?.cells).toEqual(["web", 2, 0, "0s"]);
  });

  it("is not acceptable where nothing is kept", async () => {
    const review = { spec: { resourceAttributes: { verb: "get", resource: "pods" } } };
    const { code } = await front.request("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", {
      headers: { accept: table },
      body: review,
    });
    expect(code).toBe(406);
  });
});
