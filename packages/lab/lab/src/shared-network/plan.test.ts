import { type ClusterConfig, chooseBlock, findOverlap, isPrivate, planPeerRoutes } from "./plan.js";

const cluster = (name: string, block: number, more: Partial<ClusterConfig> = {}, connectedTo: string[] = []) =>
  ({ nodes: 2, kind: { name, controlPlanes: 1, block, connectedTo }, ...more }) as ClusterConfig;
const own = { podSubnet: "10.20.0.0/16", serviceSubnet: "10.21.0.0/24" };

it("keeps a cluster's block unless a running one has it, and spares those of stopped ones", () => {
  expect(chooseBlock(2, [0], [0, 1])).toBe(2);
  expect(chooseBlock(0, [0], [0, 1])).toBe(2);
  const all = Array.from({ length: 32 }, (_, block) => block);
  expect(chooseBlock(undefined, [0], all)).toBe(1);
  expect(() => chooseBlock(undefined, all, all)).toThrow("more than 32");
});

it("keeps only the addresses private that the lab uses", () => {
  const privateOf = (more: Partial<ClusterConfig>) =>
    ["10.200.0.21", "10.200.2.100", "10.200.130.1", "10.200.200.100"].filter((one) => isPrivate(one, cluster("a", 0, more)));
  expect(privateOf({})).toEqual(["10.200.0.21"]);
  expect(privateOf({ fakeNodes: 1 })).toEqual(["10.200.0.21", "10.200.130.1"]);
});

it("names two ranges that keep clusters from being connected", () => {
  expect(findOverlap([cluster("a", 0), cluster("b", 1, own)])).toBeUndefined();
  expect(findOverlap([cluster("a", 0), cluster("b", 1, { ...own, serviceSubnet: "10.244.9.0/24" })])).toBe(
    "10.244.0.0/16 of the cluster a overlaps 10.244.9.0/24 of the cluster b",
  );
});

it("routes to a peer's pods only if each names the other, and never through a private address", () => {
  const pods = new Map(Object.entries({ "10.20.1.0/24": "10.200.33.2", "10.20.2.0/24": "10.200.4.1", "10.244.0.5": "10.200.33.2" }));
  const entrances = new Map(
    Object.entries({ "10.200.66.0/23": "10.200.33.1", "10.21.0.0/24": "10.200.33.1", "10.200.66.7": "10.200.33.3" }),
  );
  const routesOf = (connectedTo: string[]) =>
    Object.fromEntries(
      planPeerRoutes(
        cluster("a", 0, {}, ["b"]),
        cluster("b", 1, { ...own, hasIPv6: true, nodeGroups: ["a,max=1"] }, connectedTo),
        pods,
        entrances,
      ),
    );
  expect(routesOf([])).toEqual({ "10.200.66.0/23": "10.200.33.1", "10.200.66.7": "10.200.33.3" });
  expect(routesOf(["a"])).toEqual({
    "10.200.66.0/23": "10.200.33.1",
    "10.20.0.0/16": "10.200.33.1",
    "10.21.0.0/24": "10.200.33.1",
    "10.20.1.0/24": "10.200.33.2",
    "10.200.66.7": "10.200.33.3",
  });
});
