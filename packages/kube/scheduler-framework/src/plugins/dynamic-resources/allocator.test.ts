import type { Emulation } from "@lenj/component-base/emulation";
import type { resourcev1 } from "@lenj/proto/k8s";
import { allocateDevices } from "./allocator.js";
import { isReadyToBind } from "./binding-conditions.js";
import { inventoryOf, usesOf } from "./inventory.js";
import { SharedResources } from "./shared-resources.js";

const driver = "gpu.example.com";
const card = (name: string, model: string, board: number, gibibytes: number): resourcev1.Device => ({
  name,
  attributes: { model: { string: model }, board: { int: board }, "vendor.example.com/firmware": { version: "2.1.0" } },
  capacity: { memory: { value: `${gibibytes}Gi` } },
});
const slice: resourcev1.ResourceSlice = {
  metadata: { name: "s" },
  spec: {
    driver,
    pool: { name: "n1", generation: 2, resourceSliceCount: 1 },
    nodeName: "n1",
    devices: [card("a", "small", 1, 8), card("b", "large", 1, 80), card("c", "large", 2, 80), card("d", "large", 2, 80)],
  },
};
const gpu: resourcev1.DeviceClass = {
  metadata: { name: "gpu" },
  spec: { selectors: [{ cel: { expression: `device.driver == "${driver}"` } }], config: [{ opaque: { driver, parameters: {} } }] },
};
const select = (expression: string): resourcev1.DeviceSelector[] => [{ cel: { expression } }];
const exactly = (fields: Partial<resourcev1.ExactDeviceRequest> = {}, name = "r"): resourcev1.DeviceRequest => ({
  name,
  exactly: { deviceClassName: "gpu", ...fields },
});

function allocate(
  devices: resourcev1.DeviceClaim,
  used: readonly string[] = [],
  slices = [slice],
  others: readonly (resourcev1.AllocationResult | undefined)[] = [],
  release = "1.36",
) {
  const uses = [...used.map((device) => ({ device })), ...others.flatMap(usesOf)];
  const found = allocateDevices({
    nodeName: "n1",
    emulation: { release, gates: {} } as Emulation,
    stepsMax: 1_000,
    shared: new SharedResources(slices, uses),
    claims: [{ metadata: { name: "c", namespace: "shop" }, spec: { devices } }],
    inventory: inventoryOf({ name: "n1", labels: {} }, slices),
    deviceClass: (name) => (name === "gpu" ? gpu : undefined),
    isInUse: (id) => uses.some((use) => use.device === id && !("capacity" in use)),
  });
  return found?.[0];
}
const names = (result: resourcev1.AllocationResult | undefined) => result?.devices?.results?.map(({ device }) => device);

it.each([
  ['device.attributes["gpu.example.com"].model == "large"', ["b"]],
  ['device.capacity["gpu.example.com"].memory.isLessThan(quantity("10Gi"))', ["a"]],
  ['device.attributes["vendor.example.com"].firmware.isGreaterThan(semver("2.0.0")) && device.attributes[device.driver].board == 2', ["c"]],
  ['"colour" in device.attributes["other.example.com"]', undefined],
])("selects by %s", (expression, expected) => {
  expect(names(allocate({ requests: [exactly({ selectors: select(expression) })] }))).toEqual(expected);
});

it("ties a claim to the node of its devices, with the class's settings", () => {
  expect(allocate({ requests: [exactly({ count: 2 })] })).toEqual({
    devices: {
      results: ["a", "b"].map((device) => ({ request: "r", driver, pool: "n1", device })),
      config: [{ source: "FromClass", requests: ["r"], opaque: { driver, parameters: {} } }],
    },
    nodeSelector: { nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] }] },
  });
});

it("looks on until constraints hold, over several requests", () => {
  const constraints = [{ matchAttribute: `${driver}/board` }];
  const large = select(`device.attributes["${driver}"].model == "large"`);
  expect(names(allocate({ requests: [exactly({ selectors: large }), exactly({ selectors: large }, "s")], constraints }))).toEqual([
    "c",
    "d",
  ]);
  expect(names(allocate({ requests: [exactly({ count: 3 })], constraints }))).toBeUndefined();
  expect(names(allocate({ requests: [exactly({ count: 2 })], constraints: [{ distinctAttribute: `${driver}/board` }] }))).toEqual([
    "a",
    "c",
  ]);
});

it("compares a distinct attribute only with each request's latest device, until 1.37", () => {
  const claim = { requests: [exactly({ count: 2 }), exactly({}, "s")], constraints: [{ distinctAttribute: `${driver}/board` }] };
  expect(["1.36", "1.37"].map((release) => names(allocate(claim, [], [slice], [], release)))).toEqual([["a", "c", "b"], undefined]);
});

it("gives no device twice, but to those who look after it", () => {
  const all = ["a", "b", "c", "d"].map((name) => `${driver}/n1/${name}`);
  expect(names(allocate({ requests: [exactly()] }, all.slice(0, 3)))).toEqual(["d"]);
  expect(names(allocate({ requests: [exactly()] }, all))).toBeUndefined();
  expect(names(allocate({ requests: [exactly({ allocationMode: "All", adminAccess: true })] }, all))).toEqual(["a", "b", "c", "d"]);
});

it("takes the first alternative that can be had", () => {
  const firstAvailable = [8, 2, 1].map((count) => ({ name: `x${count}`, deviceClassName: "gpu", count }));
  const results = allocate({ requests: [{ name: "r", firstAvailable }] })?.devices?.results;
  expect(results?.map(({ request, device }) => `${request} ${device}`)).toEqual(["r/x2 a", "r/x2 b"]);
});

it("waits for a driver that is still publishing, and says what an expression is wrong about", () => {
  const halfWay = { ...slice, spec: { ...slice.spec, driver, pool: { name: "n1", generation: 3, resourceSliceCount: 2 } } };
  expect(names(allocate({ requests: [exactly()] }, [], [slice, halfWay]))).toBeUndefined();
  expect(() => allocate({ requests: [exactly({ allocationMode: "All" })] }, [], [halfWay])).toThrow("is currently being updated");
  expect(() => allocate({ requests: [exactly({ selectors: select("device.colour") })] })).toThrow(
    "claim shop/c: selector #0: CEL runtime error:",
  );
});

describe("pools", () => {
  const part = (name: string, pool: string, devices: resourcev1.Device[], resourceSliceCount = 1): resourcev1.ResourceSlice => ({
    metadata: { name },
    spec: { driver, nodeName: "n1", pool: { name: pool, generation: 1, resourceSliceCount }, devices },
  });

  it("IN2 are tried by name, and last if they have binding conditions", () => {
    const slices = [
      part("s1", "a", [{ name: "slow", bindingConditions: ["Attached"] }]),
      part("s2", "c", [{ name: "third" }]),
      part("s4", "b", [{ name: "second" }], 2),
      part("s3", "b", [{ name: "first" }], 2),
    ];
    expect(names(allocate({ requests: [exactly({ count: 4 })] }, [], slices))).toEqual(["first", "second", "third", "slow"]);
  });

  it("IN3 offer nothing if two devices have one name, or a counter is missing", () => {
    const twice = ["s1", "s2"].map((name) => part(name, "a", [{ name: "d" }], 2));
    const drawing = { name: "e", consumesCounters: [{ counterSet: "absent", counters: { memory: { value: "1" } } }] };
    for (const slices of [twice, [part("s", "a", [{ name: "d" }, drawing])]]) {
      expect(allocate({ requests: [exactly()] }, [], slices)).toBeUndefined();
      expect(() => allocate({ requests: [exactly({ allocationMode: "All" })] }, [], slices)).toThrow("is currently invalid");
    }
  });

  it("cannot give all devices if one has a taint that the request does not tolerate", () => {
    const slices = [part("s", "a", [{ name: "well" }, { name: "ill", taints: [{ key: "k", effect: "NoSchedule" }] }])];
    expect(allocate({ requests: [exactly({ allocationMode: "All" })] }, [], slices)).toBeUndefined();
  });

  it("evaluate a selector only for the devices that the search reaches", () => {
    const slices = [part("s", "a", [card("a", "small", 1, 8), { name: "bare" }])];
    const selectors = select(`device.attributes["${driver}"].model == "small"`);
    expect(names(allocate({ requests: [exactly({ selectors })] }, [], slices))).toEqual(["a"]);
  });
});

it("fails a claim for too many devices, or for all of them against a constraint", () => {
  expect(() => allocate({ requests: [exactly({ count: 33 })] })).toThrow("adding 33 devices exceeds the claim limit of 32");
  const constraints = [{ matchAttribute: `${driver}/board` }];
  expect(() => allocate({ requests: [exactly({ allocationMode: "All" })], constraints })).toThrow(`cannot add device ${driver}/n1/c`);
});

describe("what devices share", () => {
  const pool = { name: "n1", generation: 1, resourceSliceCount: 2 };
  const part = (name: string, memory: string): resourcev1.Device => ({
    name,
    consumesCounters: [{ counterSet: "card", counters: { memory: { value: memory } } }],
  });
  const partitions: resourcev1.ResourceSlice[] = [
    { spec: { driver, pool, nodeName: "n1", sharedCounters: [{ name: "card", counters: { memory: { value: "40Gi" } } }] } },
    { spec: { driver, pool, nodeName: "n1", devices: [part("whole", "40Gi"), part("half", "20Gi"), part("other-half", "20Gi")] } },
  ];

  it("SR1 parts of a card are given away as far as the card goes", () => {
    const of = (count: number, used: readonly string[] = []) =>
      names(
        allocate(
          { requests: [exactly({ count })] },
          used.map((name) => `${driver}/n1/${name}`),
          partitions,
        ),
      );
    expect([of(1), of(2), of(3)]).toEqual([["whole"], ["half", "other-half"], undefined]);
    expect([of(1, ["half"]), of(2, ["half"]), of(1, ["whole"])]).toEqual([["other-half"], undefined, undefined]);
  });

  const requestPolicy = { default: "1Gi", validRange: { min: "1Gi", max: "8Gi", step: "1Gi" } };
  const link: resourcev1.Device = {
    name: "link",
    allowMultipleAllocations: true,
    capacity: { bandwidth: { value: "10Gi", requestPolicy } },
  };
  const links: resourcev1.ResourceSlice[] = [
    { spec: { driver, pool: { ...pool, resourceSliceCount: 1 }, nodeName: "n1", devices: [link] } },
  ];
  const asking = (bandwidth?: string) => exactly(bandwidth === undefined ? {} : { capacity: { requests: { bandwidth } } });

  it("one device serves several claims as far as its capacity goes, in steps of its own", () => {
    const first = allocate({ requests: [asking("6500Mi")] }, [], links);
    expect(first?.devices?.results).toMatchObject([
      { device: "link", shareID: expect.any(String), consumedCapacity: { bandwidth: "7Gi" } },
    ]);
    const second = allocate({ requests: [asking()] }, [], links, [first]);
    expect(second?.devices?.results).toMatchObject([{ consumedCapacity: { bandwidth: "1Gi" } }]);
    expect(allocate({ requests: [asking("3Gi")] }, [], links, [first, second])).toBeUndefined();
    expect(names(allocate({ requests: [asking("2Gi")] }, [], links, [first, second]))).toEqual(["link"]);
    expect(allocate({ requests: [asking("9Gi")] }, [], links)).toBeUndefined();
  });

  it("a device says itself on which nodes it is, where its slice leaves that to it", () => {
    const devices = [
      { name: "far", nodeName: "n2" },
      { name: "near", allNodes: true, bindsToNode: true },
    ];
    const mixed = [{ spec: { driver, pool: { ...pool, resourceSliceCount: 1 }, perDeviceNodeSelection: true, devices } }];
    const result = allocate({ requests: [exactly()] }, [], mixed);
    expect(names(result)).toEqual(["near"]);
    expect(result?.nodeSelector?.nodeSelectorTerms?.[0]?.matchFields?.[0]?.values).toEqual(["n1"]);
  });
});

describe("binding conditions", () => {
  const claim = (...conditions: [type: string, status: "True" | "False"][]): resourcev1.ResourceClaim => ({
    metadata: { name: "c" },
    spec: {},
    status: {
      allocation: {
        devices: {
          results: [
            { request: "r", driver, pool: "p", device: "d", bindingConditions: ["Attached"], bindingFailureConditions: ["Broken"] },
          ],
        },
      },
      devices: [
        {
          driver,
          pool: "p",
          device: "d",
          conditions: conditions.map(([type, status]) => ({ type, status, reason: "Test", message: "", lastTransitionTime: "" })),
        },
      ],
    },
  });

  it("hold a pod back until its driver has the devices ready, or gives up", () => {
    expect([isReadyToBind(undefined), isReadyToBind(claim()), isReadyToBind(claim(["Attached", "True"]))]).toEqual([false, false, true]);
    expect(() => isReadyToBind(claim(["Broken", "True"]))).toThrow("device binding failed: claim=c, reason=Test");
  });
});
