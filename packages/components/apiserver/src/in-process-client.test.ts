import { type ApiError, isConflict, isForbidden, isInvalid, isNotFound, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { createInProcessClient } from "./in-process-client.js";
import { startTestAssembly, type TestAssembly, TestFront } from "./testing/index.js";

const configMap = (name: string, data: Record<string, string>): corev1.ConfigMap => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "default" },
  data,
});

describe("a client in the api-server's own process", () => {
  let test: TestAssembly;
  beforeEach(async () => {
    test = await startTestAssembly();
  });
  afterEach(() => test.close());

  const clientOf = (front = new TestFront(test)) =>
    createInProcessClient({ handlerContext: test.handlerContext, pipeline: front.pipeline }, { name: "someone" });

  it("creates, reads, changes, lists and deletes objects of its own", async () => {
    const client = clientOf();
    const created = await client.create(resources.configMaps, configMap("a", { n: "1" }));
    expect(created.metadata?.uid).toMatch(/^[0-9a-f-]{36}$/);
    // What the caller does to its object does not reach the server.
    (created.data as Record<string, string>)["n"] = "changed here";
    const read = await client.get<corev1.ConfigMap>(resources.configMaps, { namespace: "default", name: "a" });
    expect(read.data).toEqual({ n: "1" });
    await client.patch(resources.configMaps, { namespace: "default", name: "a" }, { type: "merge", body: { data: { n: "2" } } });
    await test.caughtUp();
    expect((await client.list<corev1.ConfigMap>(resources.configMaps)).items.map(({ data }) => data)).toEqual([{ n: "2" }]);
    await client.delete(resources.configMaps, { namespace: "default", name: "a" });
    await expect(client.get(resources.configMaps, { namespace: "default", name: "a" })).rejects.toSatisfyError(isNotFound);
  });

  it("gets the server's refusals with their reasons", async () => {
    const client = clientOf();
    const created = await client.create(resources.configMaps, configMap("a", {}));
    const stale = { ...created, metadata: { ...created.metadata, resourceVersion: "1" } };
    await expect(client.update(resources.configMaps, stale)).rejects.toSatisfyError(isConflict);
    await expect(client.create(resources.configMaps, configMap("No Name", {}))).rejects.toSatisfyError(isInvalid);
    const nobody = new TestFront(test, { authorize: () => ({ decision: "deny", reason: "" }) });
    await expect(clientOf(nobody).list(resources.configMaps)).rejects.toSatisfyError(isForbidden);
  });

  it("watches until it leaves", async () => {
    const client = clientOf();
    const seen: string[] = [];
    const abort = new AbortController();
    const watching = (async () => {
      for await (const event of client.watch<corev1.ConfigMap>(resources.configMaps, { sendInitialEvents: true, signal: abort.signal })) {
        if (event.type === "BOOKMARK") continue;
        seen.push(`${event.type} ${(event.object as corev1.ConfigMap).data?.["n"]}`);
        if (event.type === "DELETED") return;
      }
    })();
    await client.create(resources.configMaps, configMap("a", { n: "1" }));
    await client.delete(resources.configMaps, { namespace: "default", name: "a" });
    await watching;
    expect(seen).toEqual(["ADDED 1", "DELETED 1"]);
    const aborted = client.watch(resources.configMaps, { signal: abort.signal })[Symbol.asyncIterator]().next();
    abort.abort(new Error("enough"));
    await expect(aborted).rejects.toThrow("enough");
  });
});

expect.extend({
  toSatisfyError: (error: ApiError, isExpected: (error: unknown) => boolean) => ({
    pass: isExpected(error),
    message: () => `got ${error.reason}: ${error.message}`,
  }),
});

declare global {
  namespace jest {
    interface Matchers<R> {
      toSatisfyError(isExpected: (error: unknown) => boolean): R;
    }
  }
}
