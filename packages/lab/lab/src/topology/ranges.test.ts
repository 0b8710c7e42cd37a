import { findRangeProblem, parseSubnets, rangesOf } from "./ranges.js";

it("derives the addresses of the lab's own Services from the user's range", () => {
  expect(rangesOf({ serviceSubnet: "10.0.0.0/16" })).toEqual({
    pods: ["10.244.0.0/16"],
    services: ["10.0.0.0/16"],
    kubernetes: "10.0.0.1",
    dns: "10.0.0.10",
  });
});

it("completes a dual-stack lab with the default of the other family", () => {
  expect(rangesOf({ hasIPv6: true, podSubnet: "10.10.0.0/16", serviceSubnet: "10.11.0.0/24,fd01::/112" })).toMatchObject({
    pods: ["10.10.0.0/16", "fd00:10:244::/48"],
    services: ["10.11.0.0/24", "fd01::/112"],
  });
});

it("widens only the default range for many nodes", () => {
  expect(rangesOf({ nodes: 3, fakeNodes: 300 }).pods).toEqual(["10.244.0.0/14"]);
  expect(findRangeProblem({ nodes: 3, fakeNodes: 300 })).toBeUndefined();
  expect(findRangeProblem({ nodes: 3, fakeNodes: 300, podSubnet: "10.10.0.0/16" })).toContain("room for the pods of 256 of 303 nodes");
});

it("clears host bits", () => expect(parseSubnets("10.1.2.3/16, FD00:1::5/56")).toBe("10.1.0.0/16,fd00:1::/56"));

it.each(["10.1.0.0", "fd00::/56", "fd00::/56,10.1.0.0/16", "10.1.0.0/16,10.2.0.0/16", ""])("refuses the subnet %j", (text) =>
  expect(() => parseSubnets(text)).toThrow(/invalid CIDR|must be an IPv4 range/),
);

it.each([
  [{ podSubnet: "10.0.0.0/8" }, "overlaps 10.200.0.0/16"],
  [{ serviceSubnet: "10.244.8.0/24" }, "overlaps 10.244.0.0/16, the pod subnet"],
  [{ podSubnet: "127.1.0.0/16" }, "cannot be routed"],
  [{ podSubnet: "10.1.0.0/25" }, "room for the pods of 0 of 1 nodes"],
  [{ serviceSubnet: "10.1.0.0/29" }, "must have from 16"],
  [{ serviceSubnet: "10.0.0.0/11" }, "must have from 16"],
  [{ podSubnet: "10.1.0.0/16,fd01::/56" }, "the lab has only IPv4"],
])("refuses %j", (config, problem) => expect(findRangeProblem(config)).toContain(problem));
