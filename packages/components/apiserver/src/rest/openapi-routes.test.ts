import { gunzipSync } from "node:zlib";
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterAll(() => test.close());

const asked = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";

describe("/openapi/v2", () => {
  it("answers client-go with protobuf, compressed for those who take it", async () => {
    const plain = await front.request("GET", "/openapi/v2", { headers: { accept: asked } });
    expect([plain.code, plain.headers["content-type"]]).toEqual([200, "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"]);
    const gzipped = await front.request("GET", "/openapi/v2", { headers: { accept: asked, "accept-encoding": "gzip" } });
    expect(gzipped.headers["content-encoding"]).toBe("gzip");
    expect(gunzipSync(gzipped.bytes).equals(plain.bytes)).toBe(true);
  }, 60_000);

  it("answers others with JSON, and with nothing when they have it already", async () => {
    const { document, headers } = await front.request("GET", "/openapi/v2");
    expect((document as { swagger: string }).swagger).toBe("2.0");
    const again = await front.request("GET", "/openapi/v2", { headers: { "if-none-match": headers["etag"] as string } });
    expect(again.code).toBe(304);
  });

  it("refuses a form that it does not have", async () => {
    expect((await front.request("GET", "/openapi/v2", { headers: { accept: "application/xml" } })).code).toBe(406);
  });
});
