import { builtinResources } from "@lenj/api";
import { newBadRequest, type ResourceDeclaration } from "@lenj/apimachinery";
import { decodeProtobuf } from "@lenj/apimachinery/schema";
import { Reader } from "@lenj/base/wire";
import { CachedObject } from "../core/cached-object.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { createWatchEncoder, type WatchEncoder } from "./encode-watch.js";

let test: TestAssembly;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
});
afterAll(() => test.close());

describe.each(["json", "protobuf"] as const)("watch events in %s", (encoding) => {
  const encoder = (): WatchEncoder =>
    createWatchEncoder({
      declaration: builtinResources.find(({ plural }) => plural === "secrets") as ResourceDeclaration,
      representation: { encoding, transform: { as: "object" } },
      includeObject: "Metadata",
      codec: test.handlerContext.codec,
      nowMs: () => 0,
    });
  const decode = (frame: Uint8Array): unknown => {
    const bytes = Buffer.from(frame);
    if (encoding === "json") return JSON.parse(bytes.toString());
    expect(bytes.readUInt32BE()).toBe(bytes.length - 4);
    const event = new Reader(bytes.subarray(4));
    const type = event.skip(1).string();
    return { type, object: decodeProtobuf(test.schemas, Buffer.from(new Reader(event.skip(1).bytes()).skip(1).bytes())) };
  };

  it("share one frame between the watchers of a change", () => {
    const [a, b] = ["a", "b"].map((name) => new CachedObject(name, 1, { metadata: { name } })) as [CachedObject, CachedObject];
    for (const [type, state] of [
      ["ADDED", a],
      ["DELETED", a],
      ["DELETED", b],
    ] as const) {
      const frame = encoder().event({ type, state, event: undefined });
      expect(decode(frame)).toMatchObject({ type, object: { kind: "Secret", metadata: { name: state.name } } });
      expect(encoder().event({ type, state, event: undefined })).toBe(frame);
    }
  });

  it("include bookmarks and errors", () => {
    expect(decode(encoder().event({ type: "BOOKMARK", revision: 7, endsInitialEvents: true }))).toMatchObject({
      type: "BOOKMARK",
      object: { kind: "Secret", metadata: { resourceVersion: "7", annotations: { "k8s.io/initial-events-end": "true" } } },
    });
    expect(decode(encoder().error(newBadRequest("no").status))).toMatchObject({ type: "ERROR", object: { kind: "Status", code: 400 } });
  });
});
