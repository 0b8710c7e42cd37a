import { findFormerNodes } from "./former-nodes.js";

const node = (name: string, labels = {}, address = "192.0.2.1") => ({
  metadata: { name, labels },
  status: { addresses: [{ type: "InternalIP", address }] },
});
const fake = { "lenj.dev/fake": "true" };
const own = [
  node("node-1", {}, "10.200.1.1"),
  node("node-2", {}, "10.200.1.2"),
  node("fake-1", fake),
  node("fake-2", fake),
  node("big-gpu-1", { ...fake, "lenj.dev/node-group": "big-gpu" }),
  node("work-1", { "lenj.dev/node-group": "work" }),
];

it("finds the nodes that the settings no longer have", () => {
  expect(findFormerNodes(own, { nodes: 2, fakeNodes: 2, nodeGroups: ["big-gpu", "work,kind=real"] })).toEqual([]);
  expect(findFormerNodes(own, { nodes: 2, fakeNodes: 1, nodeGroups: ["work,kind=real"] })).toEqual(["fake-2", "big-gpu-1"]);
  expect(findFormerNodes(own, { nodes: 1 })).toEqual(["node-2", "fake-1", "fake-2", "big-gpu-1", "work-1"]);
});

it("spares nodes that the lab did not create", () =>
  expect(findFormerNodes([node("node-7"), node("fake-9"), node("mine-1", { "lenj.dev/node-group": "work" })], { nodes: 1 })).toEqual([]));

it("finds the fake nodes that an earlier release stored", () => {
  const stored = ["pretend-1", "pretend-2"].map((name) => node(name, { "lenj.dev/pretend": "true" }));
  expect(findFormerNodes(stored, { nodes: 1, fakeNodes: 1, fakeNodePrefix: "pretend-" })).toEqual(["pretend-2"]);
});
