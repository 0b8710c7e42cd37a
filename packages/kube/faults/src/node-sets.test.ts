import { expandNodeSets, hasNodeSet } from "./node-sets.js";

const nodes = [
  { name: "node-1", zone: "a" },
  { name: "node-2", zone: "a" },
  { name: "node-3", zone: "b" },
];
const lab = { nodes, hosts: ["store-1", ...nodes.map(({ name }) => name)] };
const targetsOf = (target: string) => expandNodeSets({ type: "power-off", target }, lab).map((fault) => fault.target);

it.each([
  ["node/all", "node-1 node-2 node-3"],
  ["zone/a", "node-1 node-2"],
  ["node-3, zone/a,node-1", "node-3 node-1 node-2"],
])("expands %s", (target, members) => {
  expect([hasNodeSet({ type: "power-off", target }), targetsOf(target).join(" ")]).toEqual([true, members]);
});

it("names what it does not know", () => {
  expect(() => targetsOf("zone/c")).toThrow("No node is in zone/c. The zones are a, b.");
  expect(() => targetsOf("node-1,nod-2")).toThrow('Unknown node "nod-2"');
});

it("partitions a zone from the hosts outside it, or from another zone", () => {
  const pairsOf = (more: object) =>
    expandNodeSets({ type: "partition", target: "zone/a", ...more }, lab).map((fault) => Object.values(fault).slice(1).join("|"));
  expect(pairsOf({})).toEqual(["node-1|store-1", "node-1|node-3", "node-2|store-1", "node-2|node-3"]);
  expect(pairsOf({ from: "zone/b" })).toEqual(["node-1|node-3", "node-2|node-3"]);
  expect(() => pairsOf({ from: "node-1" })).toThrow("leaves no other host");
  expect(hasNodeSet({ type: "partition", target: "pod/default/a", from: "pod/default/b,pod/default/c" })).toBe(false);
});
