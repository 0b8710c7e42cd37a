import { ManualClock } from "@lenj/base/testing";
import type { ApiClient } from "./api-client.js";
import { intercept, isWrite } from "./interceptor.js";
import { resources } from "./resources.js";
import type { StoredApiClient } from "./stored.js";
import { FakeApiClient } from "./testing/fake-api-client.js";

const key = { namespace: "default", name: "a" };
const server = (): ApiClient => new FakeApiClient({ clock: new ManualClock() });

it("describes each request to the interceptor and passes it on", async () => {
  const inner = server();
  const seen: string[] = [];
  const client = intercept(inner, {
    unary: (request) => {
      const { verb, resource, namespace, name, subresource } = request;
      seen.push([verb, resource.resource, namespace, name, subresource, isWrite(request) ? "write" : "read"].filter(Boolean).join(" "));
      return request.send(inner);
    },
  });
  const created = await client.create(resources.pods, { metadata: key });
  await client.update(resources.pods, created, { subresource: "status" });
  await client.patch(resources.pods, key, { type: "merge", body: { metadata: { labels: { a: "b" } } } });
  expect(await client.get(resources.pods, key)).toMatchObject({ metadata: { labels: { a: "b" } } });
  expect((await client.list(resources.pods)).items).toHaveLength(1);
  await client.delete(resources.pods, key);
  await client.deleteCollection(resources.pods, { namespace: "default" });
  expect(seen).toEqual([
    "create pods default a write",
    "update pods default a status write",
    "patch pods default a write",
    "get pods default a read",
    "list pods read",
    "delete pods default a write",
    "deletecollection pods default write",
  ]);
});

it("can remove or replace the caller's signal and keeps the other options", async () => {
  const inner = server();
  await inner.create(resources.pods, { metadata: key });
  const aborted = AbortSignal.abort(new Error("stop"));
  const withSignal = (signal?: AbortSignal): ApiClient => intercept(inner, { unary: (request) => request.send(inner, { signal }) });
  expect((await withSignal().list(resources.pods, { namespace: "other", signal: aborted })).items).toEqual([]);
  await expect(withSignal(aborted).list(resources.pods)).rejects.toThrow("stop");
});

it("types what any client reads as stored", async () => {
  const client: StoredApiClient = intercept(server(), {});
  await client.create(resources.pods, { metadata: key });
  const { metadata } = await client.get(resources.pods, key);
  const present: string[] = [metadata.namespace, metadata.name, metadata.uid, metadata.resourceVersion, metadata.creationTimestamp];
  for (const value of present) expect(value).toMatch(/./);
  for await (const event of client.watch(resources.pods, { sendInitialEvents: true })) {
    expect(event.type === "ADDED" && event.object.metadata.uid).toBe(metadata.uid);
    break;
  }
});
