import type { resourcev1 } from "@lenj/proto/k8s";
import type { DeviceView, NodeSnapshot } from "../../core/node-snapshot.js";
import { node, pod, reasonsOf, scoresOf, snapshotOf } from "../../testing/cluster.js";
import { parseBalancedAllocation } from "../node-resources-balanced-allocation/node-resources-balanced-allocation.js";
import { parseNodeResourcesFit } from "../node-resources-fit/node-resources-fit.js";
import { parseDynamicResources } from "../waiting-time.js";
import { selectsDevice } from "./device-selector.js";
import { SharedResources } from "./shared-resources.js";

const gpu = "example.com/gpu";
const deviceClass = { metadata: { name: "gpu" }, spec: { selectors: [{ cel: { expression: 'device.driver == "gpu.example.com"' } }] } };
const slice = (nodeName: string, count: number, driver = "gpu.example.com"): resourcev1.ResourceSlice => ({
  metadata: { name: `${nodeName}-${driver}` },
  spec: {
    driver,
    nodeName,
    pool: { name: nodeName, generation: 1, resourceSliceCount: 1 },
    devices: Array.from({ length: count }, (_, at) => ({ name: `d${at}` })),
  },
});

function snapshotWith(
  slices: readonly resourcev1.ResourceSlice[],
  used: readonly string[],
  claim?: resourcev1.ResourceClaim,
): NodeSnapshot {
  const devices: DeviceView = {
    claim: () => claim,
    deviceClass: () => deviceClass,
    classOfResource: (resource) => (resource === gpu ? deviceClass : undefined),
    extendedClaim: () => undefined,
    slices: () => slices,
    isInUse: (device) => used.includes(device),
    uses: () => used.map((device) => ({ device })),
    isPending: () => false,
  };
  return { ...snapshotOf([...new Set(slices.map(({ spec }) => spec?.nodeName ?? ""))].map((name) => node(name))), devices };
}

it("scores an extended resource by the node's devices of its class", () => {
  const snapshot = snapshotWith([slice("a", 4), slice("b", 4), slice("b", 8, "net.example.com")], ["gpu.example.com/b/d0"]);
  const user = pod({ requests: { cpu: "500m", [gpu]: "1" } });
  const fit = parseNodeResourcesFit({ scoringStrategy: { type: "MostAllocated", resources: [{ name: gpu }] } }, "");
  expect(scoresOf(fit, user, snapshot)).toEqual({ a: 25, b: 50 });
  const balanced = parseBalancedAllocation({ resources: [{ name: "cpu" }, { name: gpu }] }, "");
  expect(scoresOf(balanced, user, snapshot)).toEqual({ a: 68, b: 81 });
  expect(scoresOf(balanced, user, { ...snapshot, emulation: { release: "1.35", gates: {} } })).toEqual({ a: 87, b: 100 });
});

it("ends the search for devices at filterTimeout", () => {
  // The search tries each choice of three devices before it finds that too few are left.
  const requests = [3, 8].map((count) => ({ name: `r${count}`, exactly: { deviceClassName: "gpu", count } }));
  const snapshot = snapshotWith([slice("a", 10)], [], { metadata: { namespace: "default", name: "c" }, spec: { devices: { requests } } });
  const user = pod({ spec: { resourceClaims: [{ name: "c", resourceClaimName: "c" }] } });
  const reasonAt = (filterTimeout: string, release = "1.36"): unknown =>
    reasonsOf(parseDynamicResources({ filterTimeout }, "args"), user, { ...snapshot, emulation: { release, gates: {} } })["a"];
  expect(reasonAt("1ms")).toEqual(["node a: timed out trying to allocate devices"]);
  expect(reasonAt("1ms", "1.35")).toEqual(["timed out trying to allocate devices"]);
  for (const enough of ["10s", "0s"]) expect(reasonAt(enough)).toEqual(["cannot allocate all claims"]);
  expect(() => reasonAt("-1s")).toThrow();
});

it("scores the alternatives of a request from 1.35 on", () => {
  const requests = [{ name: "r", firstAvailable: [2, 1].map((count) => ({ name: `n${count}`, deviceClassName: "gpu", count })) }];
  const snapshot = snapshotWith([slice("a", 2), slice("b", 1)], [], {
    metadata: { namespace: "default", name: "c" },
    spec: { devices: { requests } },
  });
  const user = pod({ spec: { resourceClaims: [{ name: "c", resourceClaimName: "c" }] } });
  const scoresAt = (release: string) =>
    scoresOf(parseDynamicResources({}, "args"), user, { ...snapshot, emulation: { release, gates: {} } });
  expect([scoresAt("1.34"), scoresAt("1.35")]).toMatchObject(["skip", { a: 100 }]);
});

it.each([{ string: "large" }, { int: 1 }])("fails a selector whose result is %j", (size) => {
  expect(() => selectsDevice('device.attributes["d"].size', "d", { name: "a", attributes: { size } })).toThrow(
    "could not be converted to bool",
  );
});

it("writes a capacity that it rounds to a step in binary units", () => {
  const memory = { value: "8G", requestPolicy: { default: "1G", validRange: { min: "1G", step: "1G" } } };
  const choice = { id: "d/p/a", device: { name: "a", allowMultipleAllocations: true, capacity: { memory } } };
  const given = new SharedResources([], []).capacityFor(choice as never, { requests: { memory: "1500M" } }, []);
  expect(String(given?.["memory"])).toBe("1953125Ki");
});

it("has only the domains of a device's attributes in its map", () => {
  const has = (domain: string): boolean =>
    selectsDevice(`"${domain}" in device.attributes`, "d", { name: "a", attributes: { size: { int: 1 } } });
  expect([has("d"), has("other")]).toEqual([true, false]);
});

it("fails on a slice whose node selector does not parse, although another slice has a device", () => {
  const nodeSelector = { nodeSelectorTerms: [{ matchExpressions: [{ key: "rack", operator: "Gt" as const, values: ["a"] }] }] };
  const odd = {
    metadata: { name: "odd" },
    spec: { driver: "net", nodeSelector, pool: { name: "p", generation: 1, resourceSliceCount: 1 } },
  };
  const requests = [{ name: "r", exactly: { deviceClassName: "gpu" } }];
  const snapshot = snapshotWith([slice("a", 1), odd], [], {
    metadata: { namespace: "default", name: "c" },
    spec: { devices: { requests } },
  });
  const user = pod({ spec: { resourceClaims: [{ name: "c", resourceClaimName: "c" }] } });
  expect(reasonsOf(parseDynamicResources({}, "args"), user, snapshot)["a"]).toEqual([
    expect.stringContaining("slice odd: failed to parse node selector: nodeSelectorTerms[0].matchExpressions[0].values[0]"),
  ]);
});
