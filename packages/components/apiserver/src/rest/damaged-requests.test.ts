// Bodies and queries that were right before something happened to them: the answer is a client's error, or the request is taken; the server
// itself never fails. Seeded, so that what fails once fails again.
import { builtinResources } from "@lenj/api";
import { samples } from "@lenj/api/testing";
import { formatYAML } from "@lenj/apimachinery/yaml";
import { SeededRandom } from "@lenj/base";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const path = "/apis/apps/v1/namespaces/default/deployments";
const kind = { group: "apps", version: "v1", kind: "Deployment" };
const object = { kind: "Deployment", apiVersion: "apps/v1", metadata: { name: "a" }, ...samples["Deployment.apps/v1"]?.object };
const change = {
  spec: {
    replicas: 2,
    template: {
      spec: {
        containers: [
          { name: "c", $patch: "delete" },
          { name: "d", image: "i" },
        ],
      },
    },
  },
};
const operations = [{ op: "replace", path: "/spec/template/spec/containers/0/image", value: "j" }];
const rounds = 40;

/** Some bytes changed, left out, repeated or cut off. */
function damaged(bytes: Uint8Array, random: SeededRandom): Buffer {
  let out = Buffer.from(bytes);
  for (let left = 1 + random.below(4); left > 0; left--) {
    const at = random.below(out.length + 1);
    const to = Math.min(out.length, at + random.below(12));
    const kept = [out.subarray(0, at), out.subarray(to)] as const;
    const ways = [
      Buffer.of(random.below(256)),
      Buffer.alloc(0),
      out.subarray(at, to),
      Buffer.from('{"[]}:,\\-0e'.charAt(random.below(11))),
    ];
    const between = ways[random.below(ways.length)] as Buffer;
    out = random.below(10) === 0 ? Buffer.from(kept[0]) : Buffer.concat([kept[0], between, between, kept[1]]);
  }
  return out;
}

describe("a damaged request is no trouble for the server", () => {
  let test: TestAssembly;
  let front: TestFront;
  let bodies: Record<string, [method: string, url: string, body: Uint8Array]>;
  beforeAll(async () => {
    test = await startTestAssembly({ declarations: builtinResources });
    front = new TestFront(test);
    const text = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
    bodies = {
      "application/json": ["POST", path, text(object)],
      "application/yaml": ["POST", path, Buffer.from(formatYAML(object))],
      "application/vnd.kubernetes.protobuf": ["POST", path, test.handlerContext.codec.encodeProtobuf(object, kind)],
      "application/json-patch+json": ["PATCH", `${path}/a`, text(operations)],
      "application/merge-patch+json": ["PATCH", `${path}/a`, text(change)],
      "application/strategic-merge-patch+json": ["PATCH", `${path}/a`, text(change)],
      "application/apply-patch+yaml": ["PATCH", `${path}/a?fieldManager=m`, Buffer.from(formatYAML(object))],
    };
    expect((await front.request("POST", path, { body: object })).code).toBe(201);
    await test.caughtUp();
  });
  afterAll(() => test.close());

  it.each([
    ...["application/json", "application/yaml", "application/vnd.kubernetes.protobuf", "application/json-patch+json"],
    ...["application/merge-patch+json", "application/strategic-merge-patch+json", "application/apply-patch+yaml"],
  ])("with a body of %s", async (type) => {
    const [method, url, whole] = bodies[type] as (typeof bodies)[string];
    for (let seed = 1; seed <= rounds; seed++) {
      const body = damaged(whole, new SeededRandom(seed));
      const query = `${url.includes("?") ? "&" : "?"}dryRun=All`;
      const { code, document } = await front.request(method, `${url}${query}`, { body, headers: { "content-type": type } });
      // A configuration that does not fit its type, or a patch that cannot be merged: upstream calls those failures of its own, too.
      if (
        code === 500 &&
        /^(failed to create typed patch object|unknown patch type|map: |The order in patch)/.test((document as { message: string }).message)
      )
        continue;
      if (code >= 500 || code < 200) throw new Error(`seed ${seed}: ${code} ${JSON.stringify(document)} for ${body.toString("latin1")}`);
    }
  });

  it("with selectors and continue tokens", async () => {
    const { document } = await front.request("GET", `${path}?limit=1`);
    const token = (document as { metadata?: { continue?: string } }).metadata?.continue ?? "eyJ2IjoibWV0YS5rOHMuaW8vdjEifQ";
    const query = {
      labelSelector: "a in (b,c),!d,e!=f",
      fieldSelector: "metadata.name=a,metadata.namespace!=b",
      continue: token,
      limit: "1",
    };
    for (let seed = 1; seed <= rounds; seed++)
      for (const [name, value] of Object.entries(query)) {
        const sent = damaged(Buffer.from(value), new SeededRandom(seed)).toString("latin1");
        const { code } = await front.request("GET", `${path}?${new URLSearchParams({ [name]: sent })}`);
        if (code >= 500 || code < 200) throw new Error(`seed ${seed}: ${code} for ${name}=${sent}`);
      }
  });
});
