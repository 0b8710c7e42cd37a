import { type Component, healthEndpointOf, isControllerEnabled, isSinceStart, leaseOf } from "./component-flags.js";

const startedAtMs = Date.parse("2026-01-01T00:00:10.500Z");
const component = (kind: string, ...args: string[]): Component => ({
  name: kind,
  kind,
  args,
  address: "10.200.0.31",
  startedAtMs,
});

it("finds the Lease by flags", () => {
  expect(leaseOf(component("controller-manager"))).toEqual({ namespace: "kube-system", name: "kube-controller-manager" });
  expect(leaseOf(component("scheduler", "--leader-elect-resource-namespace=a"))).toEqual({ namespace: "a", name: "kube-scheduler" });
});

it.each([
  ["scheduler", "--v=1", 10_259],
  ["scheduler", "--bind-address=::", 10_259],
  ["scheduler", "--bind-address=127.0.0.1", undefined],
  ["controller-manager", "--secure-port=0", undefined],
  ["controller-manager", "--secure-port=9", 9],
  ["proxy", "--v=1", 10_256],
  ["proxy", "--healthz-bind-address=[::]:9", 9],
  ["proxy", "--healthz-bind-address=", undefined],
])("finds the health port of a %s with %s", (kind, flag, port) => expect(healthEndpointOf(component(kind, flag))?.port).toBe(port));

it("reads --controllers", () => {
  const flags = ["--v=1", "--controllers=*", "--controllers=a", "--controllers=*,-alias", "--controllers=b"];
  expect(flags.map((flag) => isControllerEnabled({ args: [flag] }, ["a", "alias"]))).toEqual([true, true, true, false, false]);
});

it("tells a report of this start from an earlier one, by the component's clock", () => {
  const times = ["2026-01-01T00:00:09Z", "2026-01-01T00:00:10Z", "2026-01-01T00:00:10.400000Z", "2026-01-01T00:11:00Z"];
  expect(times.map((time) => isSinceStart(component("kubelet"), time))).toEqual([false, true, false, true]);
  const fast = component("kubelet", `--clock-speed=x60@${Date.parse("2026-01-01T00:00:00Z")}`);
  expect(times.map((time) => isSinceStart(fast, time))).toEqual([false, false, false, true]);
});
