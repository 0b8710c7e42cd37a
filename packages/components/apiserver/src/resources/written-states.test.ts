import { builtinResources } from "@lenj/api";
import { startTestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";
import { storeOf } from "./served-resources.js";
import { WrittenStates } from "./written-states.js";

const path = "/apis/apps/v1/namespaces/default/deployments";
const template = { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "c", image: "web:1" }] } };

it("gives the cache what a read of the store would give, for creates and updates", async () => {
  await using test = await startTestAssembly({ declarations: builtinResources });
  const front = new TestFront(test);
  const read = async (): Promise<object> => {
    const { record } = await test.storage.get("/registry/deployments/default/web");
    const stored = test.handlerContext.codec.decodeStored(record?.value as Uint8Array);
    return { ...stored, metadata: { ...stored.metadata, resourceVersion: String(record?.revision) } };
  };
  const spec = { selector: { matchLabels: { app: "web" } }, template };
  const created = await front.request("POST", path, { body: { metadata: { name: "web" }, spec } });
  expect(created.document).toEqual(await read());
  await test.caughtUp();
  const cached = (): unknown => storeOf(test.call("deployments").endpoint.resource).cache.get("default/web")?.object;
  expect(cached()).toMatchObject({ ...(created.document as object), status: {} });
  const scaled = await front.request("PATCH", `${path}/web`, {
    headers: { "content-type": "application/merge-patch+json" },
    body: { spec: { replicas: 3 } },
  });
  expect(scaled.document).toEqual(await read());
  await test.caughtUp();
  expect(cached()).toMatchObject(scaled.document as object);
});

it("knows nothing of bytes that somebody else wrote", () => {
  const written = new WrittenStates();
  written.expect("default/a", Buffer.from("ours"), { metadata: { name: "a" } });
  expect(written.take("default/a", Buffer.from("theirs"), 7)).toBeUndefined();
  const state = written.take("default/a", Buffer.from("ours"), 8);
  expect(state?.object.metadata?.resourceVersion).toBe("8");
  expect(written.take("default/a", Buffer.from("ours"), 9)).toBeUndefined();
});

it("gives each revision of a value that is written again a state of its own", () => {
  const written = new WrittenStates();
  const write = written.expect("default/a", Buffer.from("same"), { metadata: { name: "a" } });
  expect(write.stateAt(9).object.metadata?.resourceVersion).toBe("9");
  // Told late of an earlier write with the same bytes.
  const earlier = written.take("default/a", Buffer.from("same"), 5);
  expect([earlier?.revision, earlier?.object.metadata?.resourceVersion]).toEqual([5, "5"]);
  expect([write.stateAt(9).revision, write.stateAt(9).object.metadata?.resourceVersion]).toEqual([9, "9"]);
});
