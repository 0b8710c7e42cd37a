import { resources } from "@lenj/client";
import { startTestCluster } from "../../testing/test-cluster.js";
import { planTokenExpiry } from "../token-cleaner/controller.js";
import { createNodeTTLController, planNodeTTL } from "./controller.js";

describe("planNodeTTL()", () => {
  it("is written only when it changed", () => {
    expect(planNodeTTL({ object: { metadata: { name: "n", annotations: { "node.alpha.kubernetes.io/ttl": "0" } } }, seconds: 0 })).toEqual(
      {},
    );
    expect(planNodeTTL({ object: { metadata: { name: "n" } }, seconds: 0 }).actions).toHaveLength(1);
  });
});

describe("planTokenExpiry()", () => {
  const nowMs = Date.parse("2026-01-01T00:00:00Z");
  const token = (expiration: string) => ({ metadata: { name: "t" }, data: { expiration: btoa(expiration) } });

  it("waits for the moment, then deletes the token", () => {
    expect(planTokenExpiry({ object: token("2026-01-01T00:01:00Z"), nowMs })).toEqual({ requeueAfterMs: 60_000 });
    expect(planTokenExpiry({ object: token("2025-12-31T23:59:59Z"), nowMs }).actions).toHaveLength(1);
    expect(planTokenExpiry({ object: token(""), nowMs })).toEqual({});
    expect(planTokenExpiry({ object: token("nonsense"), nowMs }).actions).toHaveLength(1);
    expect(planTokenExpiry({ object: { metadata: { name: "t" }, data: {} }, nowMs })).toEqual({});
  });
});

it("restores a node's annotation", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createNodeTTLController] });
  await client.seed(resources.nodes, { metadata: { name: "n" } });
  await pass(2_000);
  await client.patch(resources.nodes, { name: "n" }, { type: "merge", body: { metadata: { annotations: null } } });
  await pass(2_000);
  expect(client.objects(resources.nodes)[0]?.metadata?.annotations).toEqual({ "node.alpha.kubernetes.io/ttl": "0" });
  await close();
});

it("gives a node the TTL of the cluster's size with the node's next change", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createNodeTTLController] });
  const ttlOf = async (name: string): Promise<unknown> =>
    (await client.get(resources.nodes, { name })).metadata?.annotations?.["node.alpha.kubernetes.io/ttl"];
  const change = async (name: string, label: string): Promise<void> => {
    await client.patch(resources.nodes, { name }, { type: "merge", body: { metadata: { labels: { label } } } });
    await pass(2_000);
  };
  await client.seed(resources.nodes, { metadata: { name: "first" } });
  await pass(2_000);
  await client.seed(resources.nodes, ...Array.from({ length: 100 }, (_, at) => ({ metadata: { name: `n${at}` } })));
  for (let round = 0; round < 10; round++) await pass(2_000);
  expect([await ttlOf("first"), await ttlOf("n99")]).toEqual(["0", "15"]);
  for (let at = 0; at < 11; at++) await client.delete(resources.nodes, { name: `n${at}` });
  await change("first", "90-nodes");
  expect(await ttlOf("first")).toBe("15");
  await client.delete(resources.nodes, { name: "n11" });
  await change("first", "89-nodes");
  expect(await ttlOf("first")).toBe("0");
  await close();
});
