import { resources } from "@lenj/client";
import { startTestCluster } from "../../testing/test-cluster.js";
import { planTokenExpiry } from "../token-cleaner/controller.js";
import { createNodeTTLController, planNodeTTL, ttlSeconds } from "./controller.js";

describe("ttlSeconds()", () => {
  it.each([
    [3, undefined, 0],
    [95, 0, 0],
    [95, 15, 15],
    [101, 0, 15],
    [5_000, 15, 300],
  ])("for %i nodes that had %p it is %i", (count, current, seconds) => {
    expect(ttlSeconds(count, current)).toBe(seconds);
  });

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
