import { gunzipSync } from "node:zlib";
import { builtinResources, withFeatures } from "@lenj/api";
import { formatYAML } from "@lenj/apimachinery/yaml";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { type TestAnswer, TestFront } from "../testing/test-front.js";

const path = "/api/v1/namespaces/default/configmaps";
const metadataOnly = ";as=PartialObjectMetadataList;v=v1;g=meta.k8s.io";

let test: TestAssembly;
let front: TestFront;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: withFeatures(builtinResources, "1.36", () => true) });
  front = new TestFront(test);
  for (let n = 100; n < 400; n += 1) {
    const body = { metadata: { name: `c${n}`, labels: { rest: `${n % 100}` } }, data: { long: "é".repeat(300), text: " a\nb []\n\n" } };
    await front.request("POST", path, { body });
  }
  await test.caughtUp();
}, 60_000);
afterAll(() => test.close());

const list = (query: string, accept = "application/json"): Promise<TestAnswer> =>
  front.request("GET", `${path}?${query}`, { headers: { accept } });

it("has null for the rows of an empty table only if the kind has no columns of its own", async () => {
  const headers = { accept: "application/json;as=Table;v=v1;g=meta.k8s.io" };
  const rowsOf = async (plural: string) => (await front.request("GET", `/api/v1/${plural}`, { headers })).document["rows"];
  expect([await rowsOf("limitranges"), await rowsOf("secrets")]).toEqual([null, []]);
});

describe.each([
  ["labelSelector=rest=99", 3],
  ["labelSelector=rest=99&limit=2", 2],
  ["labelSelector=absent", 0],
])("a list with %s", (query, count) => {
  it.each(["", ";as=Table;v=v1;g=meta.k8s.io", metadataOnly])("has the text of the whole document (%s)", async (transform) => {
    const { document } = await list(query, `application/json${transform}`);
    if (count === 0 && transform === metadataOnly) expect(document["items"]).toBeNull();
    else expect(document["items"] ?? document["rows"]).toHaveLength(count);
    expect(String((await list(`${query}&pretty=true`, `application/json${transform}`)).bytes)).toBe(JSON.stringify(document, null, 2));
    expect(String((await list(query, `application/yaml${transform}`)).bytes)).toBe(formatYAML(document));
  });

  it("has the protobuf of the whole metadata list", async () => {
    const { document } = await list(query, `application/json${metadataOnly}`);
    const whole = test.handlerContext.codec.encodeProtobuf(document, {
      group: "meta.k8s.io",
      version: "v1",
      kind: "PartialObjectMetadataList",
    });
    expect((await list(query, `application/vnd.kubernetes.protobuf${metadataOnly}`)).bytes.equals(whole)).toBe(true);
  });
});

it("compresses a list of many pieces", async () => {
  const { bytes } = await front.request("GET", path, { headers: { "accept-encoding": "gzip" }, remoteAddress: "10.0.0.1" });
  expect(gunzipSync(bytes).equals((await list("")).bytes)).toBe(true);
});

it.each(["127.0.0.1", "::1", "::ffff:127.0.0.1"])("does not compress for a client at %s", async (remoteAddress) => {
  const { headers, bytes } = await front.request("GET", path, { headers: { "accept-encoding": "gzip" }, remoteAddress });
  expect([headers["content-encoding"], bytes.equals((await list("")).bytes)]).toEqual([undefined, true]);
});

it.each([
  [true, "127.0.0.1", "gzip"],
  [false, "10.0.0.1", undefined],
])("follows APIResponseCompression=%s for a client at %s", async (responseCompression, remoteAddress, encoding) => {
  await using other = await startTestAssembly({ declarations: builtinResources, storage: test.storage, responseCompression });
  const { headers } = await new TestFront(other).request("GET", path, { headers: { "accept-encoding": "gzip" }, remoteAddress });
  expect(headers["content-encoding"]).toBe(encoding);
});
