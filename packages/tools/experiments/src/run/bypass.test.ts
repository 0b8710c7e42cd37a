import { ManualClock } from "@lenj/base";
import { findBypass } from "./bypass.js";

const pod = (namespace: string, phase = "Running") => ({ metadata: { namespace }, status: { phase } });

it.each([
  ["no pods", [], "shop", "no pod ran on node-1"],
  ["a completed pod", [pod("shop", "Succeeded")], "shop", "no pod ran on node-1"],
  ["only an unrelated pod", [pod("blog")], "shop", "no pod of the namespace shop ran on node-1"],
  ["a pod of the file's namespace", [pod("blog"), pod("shop")], "shop", undefined],
  ["a pod of a namespace that the load names", [pod("data")], "shop", undefined],
  ["any pod, if the file has no namespace", [pod("blog")], undefined, undefined],
])("tells whether a node with %s is off the load's path", async (_, items, namespace, reason) => {
  const experiment = { namespace, requests: [], probes: [], clients: [{ forward: { DB: "pg.data:5432" }, namespace: "shop" }] };
  const ports = { client: { list: async () => ({ items }), get: async () => ({}) }, clock: new ManualClock() };
  expect(await findBypass([{ type: "partition", target: "node-1" }], experiment as never, ports as never)).toBe(reason);
});

it.each([
  [[], "no pod ran on node-2"],
  [[pod("shop")], undefined],
])("tells whether a partition is off the load's path when its other node has %j", async (others, reason) => {
  const experiment = { namespace: "shop", requests: [{ service: "web", namespace: "shop" }], probes: [], clients: [] };
  const list = async (_: unknown, { fieldSelector }: { fieldSelector: string }) => ({
    items: fieldSelector.includes("node-1") ? [pod("shop")] : others,
  });
  const ports = { client: { list, get: async () => ({}) }, clock: new ManualClock() };
  expect(await findBypass([{ type: "partition", target: "node-1", from: "node-2" }], experiment as never, ports as never)).toBe(reason);
});
