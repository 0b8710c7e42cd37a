import type { LabConfig } from "../topology/config.js";
import { chooseNode, planHealthChecks } from "./entrances.js";

it("checks a Service's own port only if it has one, and an address of Lenj's", () => {
  const service = (ip: string, healthCheckNodePort?: number) => ({
    spec: healthCheckNodePort ? { healthCheckNodePort } : {},
    status: { loadBalancer: { ingress: [{ ip }] } },
  });
  const services = [service("10.200.64.1"), service("10.200.64.2", 30_002), service("10.200.255.1", 30_003)];
  expect([...planHealthChecks({} as LabConfig, services)]).toEqual([
    [10_256, ["10.200.64.0/18", "10.96.0.0/16"]],
    [30_002, ["10.200.64.2"]],
  ]);
});

it.each([
  [undefined, "abc", "a"],
  [undefined, "c", "c"],
  ["b", "abc", "b"],
  ["b", "c", "c"],
  ["b", "", "b"],
  ["gone", "", "a"],
])("after the node %s, with the healthy nodes '%s', chooses %s", async (last, healthy, expected) =>
  expect(await chooseNode([..."abc"], last, async (node) => healthy.includes(node))).toBe(expected),
);
